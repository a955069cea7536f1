"""Counts or prevents the snapshots of a run, and places a run on a large state relative to raftd's next snapshot."""

from contextlib import suppress
from math import ceil

from testbed.cluster import Cluster
from testbed.forked_conversations import append, send
from testbed.node import Node, NodeFailure
from testbed.purging import purge

from benchmarks.loadgen.driver import Generator

DEFAULT_SNAPSHOT_ENTRIES = 100_000
DEFAULT_SEGMENT_MIB = 64
MAX_SEGMENT_MIB = 1024
SEGMENTS_PER_SNAPSHOT = 4
"""A larger log makes a snapshot due, whatever the number of its entries."""
LOG_MARGIN = 1.1
ENTRY_OVERHEAD_BYTES = 80
"""An estimate of what a put adds to the log beside its value."""
LEAD_SECONDS = 10
WAIT_SECONDS = 600


class SnapshotCounter:
    """Counts the changes of each node's newest snapshot, except those to an index up to `after`."""

    def __init__(self, indexes: list[int], after: int):
        self._newest = [max(index, after) for index in indexes]
        self.counts = [0] * len(indexes)

    def update(self, indexes: list[int]) -> None:
        for node, index in enumerate(indexes):
            if index > self._newest[node]:
                self._newest[node] = index
                self.counts[node] += 1


def flags_without_snapshots(puts: int, value_bytes: int) -> tuple[str, ...]:
    """Enlarges the log segments only as far as `puts` require."""
    log_mib = LOG_MARGIN * puts * (value_bytes + ENTRY_OVERHEAD_BYTES) / (1 << 20)
    segment_mib = min(max(ceil(log_mib / SEGMENTS_PER_SNAPSHOT), DEFAULT_SEGMENT_MIB), MAX_SEGMENT_MIB)
    return "--snapshot-entries=100000000", f"--segment-size={segment_mib}MiB"


def last_applied(node: Node) -> int:
    return node.get("/raft/status").json()["last_applied"]


def approach_snapshot(cluster: Cluster, generator: Generator, rate: int, value_bytes: int) -> None:
    """Writes at full speed until the next snapshot is about LEAD_SECONDS away at `rate`."""
    for _ in range(WAIT_SECONDS):
        # A node whose snapshot is already due is still writing it.
        if upcoming := [puts for node in cluster.nodes if (puts := _puts_until_snapshot(node, value_bytes)) > 0]:
            generator.send(max(1, min(upcoming) - LEAD_SECONDS * rate)).check()
            return
        generator.run_at(rate, 1).check()
    raise NodeFailure(f"no node finished its snapshot within {WAIT_SECONDS} s")


def force_snapshot(cluster: Cluster) -> None:
    """On every node, by a purge. The next is due when the log has grown by the size of this one."""
    leader = cluster.wait_leader()
    append(leader, "deleted", ["."])
    send(leader, "DELETE", "/v1/sessions/deleted")
    purge(cluster)


def _puts_until_snapshot(node: Node, value_bytes: int) -> int:
    """A snapshot is due when the log after the last one has enough entries, and is larger than it."""
    status = node.get("/raft/status").json()
    size = 0
    for file in (node.directory / "data").glob(f"{status['snapshot_index']:020}-*"):
        with suppress(FileNotFoundError):
            size = file.stat().st_size
    interval = max(DEFAULT_SNAPSHOT_ENTRIES, size // (value_bytes + ENTRY_OVERHEAD_BYTES))
    return status["snapshot_index"] + interval - status["last_applied"]
