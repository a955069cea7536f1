"""The changes of membership during a step, and what each cost the clients."""

import math
from collections import Counter
from dataclasses import asdict, dataclass
from itertools import accumulate, pairwise
from typing import Any

from .backlog import INTERVALS_PER_SECOND
from .steps import Step, Trace

INTERVAL_NS = 10**9 // INTERVALS_PER_SECOND
COLUMNS = ("duration ms", "longest gap ms", "p99 ms", "max ms", "failed", "retried")
ROW = "{:<22}  {:>11}  {:>14}  {:>9}  {:>9}  {:>7}  {:>7}"


@dataclass(frozen=True)
class Change:
    """Times are of `time.monotonic_ns`, which raftctl shares."""

    action: str
    """`join` or `leave`."""
    node: str
    was_leader: bool
    requested_at_ns: int
    completed_at_ns: int

    @property
    def duration_ms(self) -> float:
        return (self.completed_at_ns - self.requested_at_ns) / 1e6

    @property
    def name(self) -> str:
        return f"{self.action} {self.node}{' (leader)' if self.was_leader else ''}"


@dataclass(frozen=True)
class Cost:
    """What the clients saw during a part of the step. The names are those in the JSON results."""

    longest_gap_ms: float
    """The longest time without an acknowledged write; 0 if none reached 1 ms."""
    longest_gap_at_ms: float
    p99_ms: float | None
    max_ms: float | None
    """Of the operations' latency; None if none completed."""
    failed: int
    """The operations that failed despite their retries."""
    retried: int
    """The attempts that failed, and were retried."""

    @classmethod
    def between(cls, start_ns: int, end_ns: int, trace: Trace) -> "Cost":
        """Times count from the start of the load.

        A gap belongs to the part that has its middle, and an interval to the part in which it ends."""
        gaps = [(end - start, start) for start, end in trace.gaps_ns if start_ns <= (start + end) // 2 < end_ns]
        length, start = max(gaps, default=(0, start_ns))
        intervals = trace.intervals[start_ns // INTERVAL_NS : end_ns // INTERVAL_NS]
        return cls(
            longest_gap_ms=length / 1e6,
            longest_gap_at_ms=start / 1e6,
            p99_ms=percentile_ms(99, intervals),
            max_ms=percentile_ms(100, intervals),
            failed=sum(interval["failed"] for interval in intervals),
            retried=sum(interval["retried"] for interval in intervals),
        )

    @property
    def gap_text(self) -> str:
        return f"{self.longest_gap_ms:.0f}" if self.longest_gap_ms else "<1"

    @property
    def cells(self) -> list[str]:
        """The values for COLUMNS, from the second."""
        latencies = ["-" if latency is None else f"{latency:.1f}" for latency in (self.p99_ms, self.max_ms)]
        return [self.gap_text, *latencies, str(self.failed), str(self.retried)]


@dataclass(frozen=True)
class Resize:
    step: Step
    changes: list[Change]

    def span_ms(self, change: Change) -> tuple[float, float]:
        """Its request and its completion, since the load began."""
        began = self.step.trace.started_at_ns
        return (change.requested_at_ns - began) / 1e6, (change.completed_at_ns - began) / 1e6

    @property
    def costs(self) -> list[Cost]:
        """Of the time before the first change, and then of each change until the next one, as its effects may last."""
        trace = self.step.trace
        requests = [change.requested_at_ns - trace.started_at_ns for change in self.changes]
        bounds = [0, *requests, (len(trace.intervals) + 1) * INTERVAL_NS]
        return [Cost.between(start, end, trace) for start, end in pairwise(bounds)]

    @property
    def rows(self) -> list[list[str]]:
        """Each has a name, and the values for COLUMNS."""
        heads = [["none (baseline)", "-"], *([each.name, f"{each.duration_ms:.0f}"] for each in self.changes)]
        return [head + cost.cells for head, cost in zip(heads, self.costs, strict=True)]

    def __str__(self) -> str:
        return "\n".join(ROW.format(*cells) for cells in [["change", *COLUMNS], *self.rows])

    @property
    def json(self) -> dict[str, Any]:
        baseline, *costs = self.costs
        changes = [
            {
                "action": change.action,
                "node": change.node,
                "was_leader": change.was_leader,
                "requested_at_ms": self.span_ms(change)[0],
                "duration_ms": change.duration_ms,
                **asdict(cost),
            }
            for change, cost in zip(self.changes, costs, strict=True)
        ]
        return {"baseline": asdict(baseline), "changes": changes} | self.step.result


def percentile_ms(percent: int, intervals: list[dict[str, Any]]) -> float | None:
    """The latency of the operations that completed in these intervals of a `Trace`; None without any."""
    counts: Counter[int] = Counter()
    for interval in intervals:
        for latency, count in interval["latencies_ns"]:
            counts[latency] += count
    rank = math.ceil(counts.total() * percent / 100)
    latencies = sorted(counts)
    totals = accumulate(counts[latency] for latency in latencies)
    return next((latency / 1e6 for latency, total in zip(latencies, totals, strict=True) if total >= rank), None)
