"""Counts or prevents the snapshots of a run."""

from math import ceil

from testbed.node import Node

DEFAULT_SEGMENT_MIB = 64
MAX_SEGMENT_MIB = 1024
SEGMENTS_PER_SNAPSHOT = 4
"""A larger log makes a snapshot due, whatever the number of its entries."""
LOG_MARGIN = 1.1
ENTRY_OVERHEAD_BYTES = 80
"""An estimate of what a put adds to the log beside its value."""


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
