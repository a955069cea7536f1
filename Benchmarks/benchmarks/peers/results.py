"""The figures of runs, and what follows from them."""

from dataclasses import dataclass
from statistics import median

from .rows import PEER_PROTOCOLS, Row


@dataclass(frozen=True)
class Run:
    """Rates, latencies and CPU times refer to the requests that succeeded. CPU time includes the kernel's part."""

    requests: int
    failed: int
    first_error: str
    rate: int
    """Requests per second."""
    p50_ms: float
    p99_ms: float
    max_ms: float
    nodes_cpu_us: float
    """Per request, of the three nodes together."""
    loop_cpu_us: float | None
    """Per request, of the event loop of raftd's leader. The peers have no single thread that compares."""
    generator_cpu_us: float
    memory_mib: int
    """Resident in the largest node, at the end."""
    snapshot_advance: int
    """The log entries by which the newest snapshot advanced, on the node where it advanced least."""
    leader_changed: bool


Runs = dict[str, list[Run]]
"""The rounds of one row, by system. No list is empty."""


def middle(runs: list[Run], figure: str) -> float:
    return median(getattr(run, figure) for run in runs)


def ratio(runs: Runs) -> float | None:
    """raftd's median rate over that of the fastest peer; None unless both were measured."""
    peers = [middle(rounds, "rate") for system, rounds in runs.items() if system in PEER_PROTOCOLS]
    return middle(runs["raftd"], "rate") / max(peers) if peers and "raftd" in runs else None


def peer_wins(runs: Runs) -> list[str]:
    """The figures in which a peer is ahead of raftd."""
    if "raftd" not in runs:
        return []
    wins = []
    for system, rounds in runs.items():
        if system not in PEER_PROTOCOLS:
            continue
        if middle(rounds, "rate") > middle(runs["raftd"], "rate"):
            wins.append(f"{system} has a higher rate")
        if middle(rounds, "p99_ms") < middle(runs["raftd"], "p99_ms"):
            wins.append(f"{system} has a lower p99")
        if max(run.max_ms for run in rounds) < max(run.max_ms for run in runs["raftd"]):
            wins.append(f"{system} has a lower maximum")
    return wins


def problems(row: Row, run: Run) -> list[str]:
    """The reasons why a run did not measure what its row describes."""
    found = []
    if run.failed:
        found.append(f"{run.failed:,} requests failed: {run.first_error}")
    if run.leader_changed:
        found.append("the leader changed; repeat the row on a quiet machine")
    if row.crosses_snapshots and run.snapshot_advance <= 0:
        found.append("a node took no snapshot; raise --long-requests")
    return found
