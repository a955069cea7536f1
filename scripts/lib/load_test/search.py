"""Chooses the rate of each step, and finds the limits in the steps so far (docs/internals/health.md#load-test)."""

import math
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property

from .steps import Step

RESERVE = 0.1
"""The share of the capacity that a sustained rate leaves free, so that the cluster recovers from stalls."""
RESOLUTION = 0.1
"""A bisection ends when its bounds differ by this share of the upper one."""
CLOSE_TO_CEILING = 0.97
"""It also ends at this share of the highest rate that leaves the reserve."""


@dataclass(frozen=True)
class Search:
    steps: Sequence[Step]
    """In the order in which they ran."""
    max_p99: float | None = None
    """The latency objective, in milliseconds."""

    def next_rate(self, start: int, highest: int) -> int | None:
        """The rate of the next step, from 1 to `highest`; None at the end."""
        if not self.steps:
            return start
        last = self.steps[-1]
        if self.is_inconclusive(last):
            return last.offered
        is_doubling = last.offered == max(step.offered for step in self.steps)
        if is_doubling and len(self.overloaded) < 2 and 2 * last.offered <= highest:
            return 2 * last.offered
        bounds = self.open_bounds
        return min(_rounded(sum(bounds) / 2), self._ceiling or highest) if bounds else None

    def is_inconclusive(self, step: Step) -> bool:
        """True if one stall took most of the first step at its rate. Such a step is repeated."""
        first = next(each for each in self.steps if each.offered == step.offered)
        return step is first and step.backlog.grows and step.backlog.is_mostly_stalled

    def is_sustained(self, step: Step) -> bool:
        return not step.backlog.grows and (self._ceiling is None or step.offered <= self._ceiling)

    def is_fast_enough(self, step: Step) -> bool:
        return self.max_p99 is not None and self.is_sustained(step) and step.p99 <= self.max_p99

    def meets_objective(self, step: Step) -> bool:
        """A failed operation has no latency, so the step must have none."""
        return self.is_fast_enough(step) and not step.errors

    @cached_property
    def overloaded(self) -> list[Step]:
        """The steps that fell behind, unless the cluster later kept up with at least their rate."""
        return [
            step
            for place, step in enumerate(self.steps)
            if not self.is_inconclusive(step)
            and all(each.backlog.grows for each in self.steps[place:] if each.offered >= step.offered)
        ]

    @property
    def sustained(self) -> Step | None:
        """The sustained step with the highest rate."""
        return max(filter(self.is_sustained, self.steps), key=_rate, default=None)

    @property
    def within_objective(self) -> Step | None:
        """The step with the highest rate that meets the latency objective."""
        return max(filter(self.meets_objective, self.steps), key=_rate, default=None)

    @property
    def open_bounds(self) -> tuple[int, int] | None:
        """The rates around a limit that is not yet known to `RESOLUTION`: the sustained rate, then the objective's."""
        candidates = []
        low = self.sustained.offered if self.sustained else 0
        if self._ceiling is not None and low < CLOSE_TO_CEILING * self._ceiling:
            candidates.append((low, int(self.capacity)))
        if (met := self.within_objective) and met is not self.sustained:
            higher = [step.offered for step in self.steps if step.offered > met.offered]
            candidates.append((met.offered, min(higher, default=met.offered)))
        return next(((low, high) for low, high in candidates if high - low > max(1, RESOLUTION * high)), None)

    @property
    def untested(self) -> tuple[int, int] | None:
        """`open_bounds`, up to the lowest rate between them that a step has offered."""
        if not self.open_bounds:
            return None
        low, high = self.open_bounds
        return low, min([high, *(step.offered for step in self.steps if step.offered > low)])

    @property
    def without_reserve(self) -> list[Step]:
        """The steps that kept up, but are too close to `capacity` to be sustained."""
        return [step for step in self.steps if not step.backlog.grows and not self.is_sustained(step)]

    @property
    def slowest(self) -> Step:
        """The overloaded step that sets `capacity`. There must be one."""
        return min(self.overloaded, key=_lowest_throughput)

    @property
    def capacity(self) -> float:
        """The lowest throughput of an overloaded step, since a long run meets the machine's slow phases too."""
        return _lowest_throughput(self.slowest)

    @cached_property
    def _ceiling(self) -> int | None:
        """The highest rate that leaves the reserve; None until a step has overloaded the cluster."""
        return _rounded((1 - RESERVE) * self.capacity) if self.overloaded else None


def _rate(step: Step) -> int:
    return step.offered


def _lowest_throughput(step: Step) -> float:
    return min(step.backlog.lowest_throughput, step.offered)


def _rounded(rate: float) -> int:
    """Down to three significant digits."""
    unit = 10 ** max(0, len(str(math.floor(rate))) - 3)
    return math.floor(rate / unit) * unit
