"""The limit on the time without a successful write. Times are seconds of the monotonic clock."""

from collections.abc import Iterable, Sequence

from testbed.partial_failures.probes import RECOVERY_SECONDS
from testbed.periods import Period

ELECTION_SECONDS = 0.5
"""The default of --election-timeout-max."""
ROUND_TRIP_SECONDS = 0.04
"""Of the longest link."""
CLIENT_TIMEOUT_SECONDS = 10.0
CLIENT_SECONDS = (
    CLIENT_TIMEOUT_SECONDS / 3  # The client has just begun an attempt at an unreachable node.
    + 1.0  # The client's longest backoff.
    + 0.3  # The probe's longest pause.
    + 2.0  # A write's longest wait for a congested link.
)
"""From the cluster's recovery until a client of all nodes has written."""
FAILOVER_SECONDS = (
    5 * ELECTION_SECONDS  # A throttled link excuses a leader's silence for this long.
    + 2 * (ELECTION_SECONDS + 4 * ROUND_TRIP_SECONDS)  # A split vote, and then an election.
)


def too_long(
    outages: Iterable[Period], blackouts: list[Period], partial_failures: Sequence[Period] = ()
) -> list[tuple[Period, float]]:
    """The outages that exceed their limits, with those. `blackouts` are the periods in which no majority ran."""

    def limit(outage: Period) -> float:
        recovery = RECOVERY_SECONDS if any(map(outage.overlap, partial_failures)) else FAILOVER_SECONDS
        return recovery + CLIENT_SECONDS + sum(map(outage.overlap, blackouts))

    return [(outage, limit(outage)) for outage in outages if outage.seconds > limit(outage)]
