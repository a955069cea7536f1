"""Chooses the rate of each step, and finds the limits in the steps so far (docs/decisions/0060-load-test.md)."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from statistics import median

from .steps import Step

RESERVE = 0.05
"""The share of the capacity that a sustained rate leaves free, so that the cluster recovers from a stall."""
RESOLUTION = 0.09
"""A bisection ends when its bounds differ by this share of the upper one. With the reserve, that stays under 15 %."""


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
        return _midpoint(*bounds) if bounds else None

    def is_inconclusive(self, step: Step) -> bool:
        """True if one stall took most of the first step at its rate. Such a step is repeated."""
        first = next(each for each in self.steps if each.offered == step.offered)
        return step is first and step.backlog.grows and step.backlog.is_mostly_stalled

    def is_sustained(self, step: Step) -> bool:
        return not step.backlog.grows and step.offered <= self._ceiling

    def meets_objective(self, step: Step) -> bool:
        """A failed operation has no latency, so the step must have none."""
        return self.max_p99 is not None and self.is_sustained(step) and step.p99 <= self.max_p99 and not step.errors

    @cached_property
    def overloaded(self) -> list[Step]:
        """The steps that fell behind, above the highest rate at which the cluster kept up."""
        kept_up = max((step.offered for step in self.steps if not step.backlog.grows), default=0)
        return [step for step in self.steps if step.offered > kept_up and not self.is_inconclusive(step)]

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
        if self.overloaded:
            low = self.sustained.offered if self.sustained else 0
            candidates.append((low, int(min(self._ceiling, *map(_rate, self.overloaded)))))
        if (met := self.within_objective) and met is not self.sustained:
            higher = [step.offered for step in self.steps if step.offered > met.offered]
            candidates.append((met.offered, min(higher, default=met.offered)))
        return next(((low, high) for low, high in candidates if high - low > max(1, RESOLUTION * high)), None)

    @cached_property
    def _ceiling(self) -> float:
        """The highest rate that leaves the reserve. An overloaded step shows the capacity."""
        if not self.overloaded:
            return float("inf")
        return (1 - RESERVE) * median(step.backlog.throughput for step in self.overloaded)


def _rate(step: Step) -> int:
    return step.offered


def _midpoint(low: int, high: int) -> int:
    """With three significant digits."""
    return int(float(f"{(low + high) // 2:.3g}"))
