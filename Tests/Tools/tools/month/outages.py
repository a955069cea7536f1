"""The limit on the time without a successful write. Times are seconds of the monotonic clock."""

from collections.abc import Iterable
from itertools import pairwise
from typing import NamedTuple

ELECTION_SECONDS = 0.5
"""The default of --election-timeout-max."""
ROUND_TRIP_SECONDS = 0.04
"""Of the longest link."""
CLIENT_TIMEOUT_SECONDS = 10.0
MAX_RECOVERY_SECONDS = (
    5 * ELECTION_SECONDS  # A throttled link excuses a leader's silence for this long (decision 0050).
    + 2 * (ELECTION_SECONDS + 4 * ROUND_TRIP_SECONDS)  # A split vote, and then an election.
    + CLIENT_TIMEOUT_SECONDS / 3  # The client has just begun an attempt at an unreachable node.
    + 1.0  # The client's longest backoff.
    + 0.3  # The probe's longest pause.
    + 2.0  # A write's longest wait for a congested link.
)
"""For a client of all nodes, while a majority runs."""


class Period(NamedTuple):
    start: float
    end: float

    @property
    def seconds(self) -> float:
        return self.end - self.start

    def overlap(self, other: "Period") -> float:
        return max(0.0, min(self.end, other.end) - max(self.start, other.start))


def gaps(write_times: Iterable[float], run: Period) -> list[Period]:
    """The periods of the run between acknowledged writes."""
    times = sorted(time for time in write_times if run.start < time < run.end)
    return [Period(*pair) for pair in pairwise([run.start, *times, run.end])]


def too_long(outages: Iterable[Period], blackouts: list[Period]) -> list[tuple[Period, float]]:
    """The outages that exceed their limits, with those. `blackouts` are the periods in which no majority ran."""
    limits = ((outage, MAX_RECOVERY_SECONDS + sum(map(outage.overlap, blackouts))) for outage in outages)
    return [(outage, limit) for outage, limit in limits if outage.seconds > limit]
