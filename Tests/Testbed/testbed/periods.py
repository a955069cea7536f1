"""Periods of time, in seconds of the monotonic clock."""

from collections.abc import Iterable
from itertools import pairwise
from typing import NamedTuple


class Period(NamedTuple):
    start: float
    end: float

    @property
    def seconds(self) -> float:
        return self.end - self.start

    def overlap(self, other: "Period") -> float:
        return max(0.0, min(self.end, other.end) - max(self.start, other.start))


def gaps(successes: Iterable[float], run: Period) -> list[Period]:
    """The periods of the run between successful requests."""
    times = sorted(time for time in successes if run.start < time < run.end)
    return [Period(*pair) for pair in pairwise([run.start, *times, run.end])]
