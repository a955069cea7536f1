"""The kill of the leader, and the gap in the load that it caused."""

from dataclasses import dataclass


@dataclass(frozen=True)
class Kill:
    """Times are in milliseconds since the load began. The names are those in the JSON results."""

    killed: str
    """The ID of the leader."""
    killed_at_ms: float
    restarted_at_ms: float
    kill_gap_at_ms: float
    kill_gap_ms: float

    @classmethod
    def locate(cls, node: str, killed_ns: int, restarted_ns: int, gaps_ns: list[list[int]]) -> "Kill":
        """Selects the longest gap that overlaps the time from the kill to the restart, which follows the election.

        It may begin after the kill, since the followers still acknowledge the puts that were committed before."""
        overlapping = [(end - start, start) for start, end in gaps_ns if end > killed_ns and start < restarted_ns]
        length, start = max(overlapping, default=(0, killed_ns))
        return cls(node, killed_ns / 1e6, restarted_ns / 1e6, start / 1e6, length / 1e6)
