"""Decides from a step's backlog whether the cluster kept up (docs/internals/health.md#load-test)."""

import math
from dataclasses import dataclass
from functools import cached_property
from itertools import accumulate, pairwise
from statistics import median

INTERVALS_PER_SECOND = 10
"""Of `raftctl bench --timeline`."""
TOLERANCE_SECONDS = 0.01
"""The backlog may grow by the load of this time, since the number of operations in flight varies."""
TOLERANCE_OPERATIONS = 2
"""For the rounding at low rates."""


@dataclass(frozen=True)
class Backlog:
    rate: int
    """The offered operations per second."""
    connections: int
    samples: list[int]
    """After each interval, the operations that were due but had not succeeded."""

    @cached_property
    def grows(self) -> bool:
        """True if it grows, and would also have grown without the worst stall."""
        without_stall = accumulate(self._changes_outside_stall, lambda level, change: max(0, level + change), initial=0)
        return self._rises(self.samples) and (self.is_mostly_stalled or self._rises(list(without_stall)[1:]))

    @property
    def is_mostly_stalled(self) -> bool:
        """True if too little of the step lies outside its worst stall to show a trend."""
        return len(self._stall) > len(self.samples) / 2

    @cached_property
    def lowest_throughput(self) -> float:
        """The successful operations per second in the slowest fifth of the step, outside the worst stall.

        It is at least half of the mean, since a second stall could make it zero."""
        changes = self._changes if self.is_mostly_stalled else self._changes_outside_stall
        fifth = max(1, len(changes) // 5)
        levels = [0, *accumulate(changes)]
        fastest_growth = max(after - before for before, after in zip(levels, levels[fifth:], strict=False)) / fifth
        mean = self.rate - levels[-1] / len(changes) * INTERVALS_PER_SECOND
        return max(self.rate - fastest_growth * INTERVALS_PER_SECOND, mean / 2)

    def _rises(self, levels: list[int]) -> bool:
        """Compares the lowest levels of the second and the last fifth; in the first, the connections fill. A queue
        for the connections that lasts to the end, or for most of the step, is growth too."""
        fifth = max(1, len(levels) // 5)
        growth = min(levels[-fifth:]) - min(self.connections, *levels[fifth : 2 * fifth])
        queue = median(levels) - self.connections
        return max(growth, queue) > self.rate * TOLERANCE_SECONDS + TOLERANCE_OPERATIONS

    @cached_property
    def _changes(self) -> list[int]:
        return [after - before for before, after in pairwise([0, *self.samples])]

    @property
    def _changes_outside_stall(self) -> list[int]:
        return self._changes[: self._stall.start] + self._changes[self._stall.stop :]

    @cached_property
    def _stall(self) -> range:
        """The consecutive intervals that fall furthest short of half the mean throughput, or else the slowest one.

        It includes both neighbours, in which the stall begins and ends."""
        due = [math.ceil(self.rate * index / INTERVALS_PER_SECOND) for index in range(len(self.samples) + 1)]
        successes = [end - start - change for (start, end), change in zip(pairwise(due), self._changes, strict=True)]
        # An interval without a success always falls short.
        threshold = max(1, sum(successes) / len(successes)) / 2
        runs = []
        shortfall = 0.0
        start = 0
        for index, count in enumerate(successes):
            if shortfall < 0:
                shortfall = 0.0
                start = index
            shortfall += threshold - count
            runs.append((shortfall, start, index))
        _, first, last = max(runs)
        return range(max(0, first - 1), min(len(successes), last + 2))
