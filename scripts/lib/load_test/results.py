"""The measurements of a load test, and the conclusions from them."""

import time
from dataclasses import asdict, dataclass, field
from datetime import datetime, timedelta
from typing import Any

from .changes import Resize
from .failover import Kill
from .history import History
from .search import RESERVE, Search
from .steps import Step
from .workload import Workload


@dataclass
class Results:
    endpoints: str | None
    """None for the test's own nodes."""
    connections: int
    value_size: int
    duration: int
    workload: Workload
    max_p99: float | None
    """The latency objective, in milliseconds."""
    started: datetime = field(default_factory=lambda: datetime.now().astimezone())
    started_at_ns: int = field(default_factory=time.monotonic_ns)
    steps: list[Step] = field(default_factory=list)
    """The steps that passed, in the order in which they ran."""
    failover: Step | None = None
    kill: Kill | None = None
    resize: Resize | None = None
    failed: Step | None = None
    """The step that failed or was interrupted. No conclusion uses it."""
    problems: list[str] = field(default_factory=list)

    @property
    def search(self) -> Search:
        return Search(self.steps, self.max_p99)

    @property
    def history(self) -> History | None:
        """Only a test of a running cluster has one."""
        steps = [step for step in [*self.steps, self.failed] if step and step.trace.history]
        return History(steps) if steps else None

    def clock(self, step: Step) -> datetime:
        """The time at which the load of a step with a trace began."""
        return self.started + timedelta(microseconds=(step.trace.started_at_ns - self.started_at_ns) / 1000)

    @property
    def saturation(self) -> float | None:
        """The highest throughput in operations per second, if the load has exceeded it."""
        return max(step.achieved for step in self.steps) if self.search.overloaded else None

    @property
    def passed(self) -> list[Step]:
        return [step for step in [*self.steps, self.failover, self.resize and self.resize.step] if step]

    @property
    def verified_writes(self) -> int:
        return sum(step.result["acknowledged"] for step in self.passed)

    @property
    def findings(self) -> list[str]:
        """Sentences for the terminal and the report."""
        lines = self._limits + self._rejections
        if (step := self.failover) and (kill := self.kill):
            lines += [
                f"Killed the leader, {kill.killed}, after {kill.killed_at_ms / 1000:.1f} s at {step.offered:,} "
                f"{self.workload.unit}. Failover: {kill.kill_gap_ms:,.0f} ms without an acknowledged "
                f"{self.workload.write}. Failed requests: {step.errors:,}.",
                f"Longest gap in that step, from any cause: {step.result['longest_gap_ms']:,.0f} ms, "
                f"after {step.result['longest_gap_at_ms'] / 1000:.1f} s.",
            ]
        if resize := self.resize:
            baseline, *costs = resize.costs
            cost, change = max(zip(costs, resize.changes, strict=True), key=lambda pair: pair[0].longest_gap_ms)
            lines.append(
                f"Grew to five nodes and shrank to three at {resize.step.offered:,} {self.workload.unit}. Longest "
                f"time without an acknowledged {self.workload.write}: {cost.gap_text} ms, at {change.name}; "
                f"{baseline.gap_text} ms before the changes. Failed requests: {resize.step.errors:,}. "
                f"Retries: {sum(resize.step.result['retries'].values()):,}."
            )
        if history := self.history:
            lines += history.findings
        return lines if self.problems else lines + self._verification

    @property
    def _verification(self) -> list[str]:
        """Each step verifies its writes on the nodes that are members at its end."""
        memberships = dict.fromkeys(step.verified_nodes for step in self.passed)
        lines = [
            f"Verified all {self.verified_writes:,} acknowledged writes on {', then on '.join(memberships)}, "
            f"and deleted their {self.workload.data}."
        ]
        if hashed := sorted({node for step in self.passed for node in step.result.get("checked_by_hash", [])}):
            loaded = sorted({node for step in self.passed for node in step.result["loaded"]})
            lines.append(
                f"Sent the load to {', '.join(loaded)}. Verified {', '.join(hashed)} by comparing state hashes, for "
                "lack of a client port that this machine can reach."
            )
        if skipped := dict.fromkeys(node for step in self.passed for node in step.result.get("skipped", [])):
            lines.append(f"Skipped: {', '.join(skipped)}.")
        return lines

    @property
    def _limits(self) -> list[str]:
        search = self.search
        unit = self.workload.unit
        lines = []
        if step := search.sustained:
            lines.append(f"Sustains {step.offered:,} {unit} with p50 {step.p50:.2f} ms and p99 {step.p99:.2f} ms.")
        elif not self.problems:
            lines.append("No step was sustained. Lower --from.")
        if step := search.within_objective:
            lines.append(
                f"Meets the objective, a p99 of {self.max_p99:g} ms, at {step.offered:,} {unit}, with p50 "
                f"{step.p50:.2f} ms and p99 {step.p99:.2f} ms."
            )
        elif self.max_p99 and not self.problems:
            advice = "" if any(map(search.is_fast_enough, self.steps)) else " Lower --from, or raise --max-p99."
            lines.append(f"No step met the objective, a p99 of {self.max_p99:g} ms.{advice}")
        if self.saturation is not None:
            lines.append(f"Saturates at {self.saturation:,.0f} {unit} with {self.connections} connections.")
        elif not self.problems:
            lines.append("Not saturated. Raise --from or --steps.")
        if (bounds := search.untested) and not self.problems:
            lines.append(f"The rates between {bounds[0]:,} and {bounds[1]:,} {unit} are untested. Raise --steps.")
        return lines

    @property
    def _rejections(self) -> list[str]:
        """The reasons against steps whose rate and latency would qualify them for a limit."""
        search = self.search
        unit = self.workload.unit
        lines = []
        if steps := search.without_reserve:
            lines.append(
                f"Steady but not sustained: {_rates(steps)} {unit}. A sustained rate is at least {RESERVE * 100:g} % "
                f"below {int(search.capacity):,} {unit}, the throughput in the slowest fifth of the step at "
                f"{search.slowest.offered:,}."
            )
        met = search.within_objective.offered if search.within_objective else 0
        if steps := [step for step in self.steps if step.offered > met and search.is_fast_enough(step)]:
            lines.append(f"Within the p99, but missed the objective because requests failed: {_rates(steps)} {unit}.")
        return lines

    @property
    def json(self) -> dict[str, Any]:
        search = self.search
        history = self.history
        by_rate = sorted(self.steps, key=lambda step: step.offered)
        return {
            "started": self.started.isoformat(timespec="seconds"),
            "endpoints": self.endpoints,
            "connections": self.connections,
            "value_size": self.value_size,
            "duration": self.duration,
            "workload": self.workload.name,
            "reads": self.workload.reads,
            "sessions": self.workload.sessions,
            "max_p99_ms": self.max_p99,
            "problems": self.problems,
            "saturation_per_second": self.saturation,
            "sustained_per_second": search.sustained and search.sustained.offered,
            "objective_per_second": search.within_objective and search.within_objective.offered,
            "verified_writes": self.verified_writes,
            "steps": [step.result | {"sustained": search.is_sustained(step)} for step in by_rate],
            "failover": self.failover and self.kill and asdict(self.kill) | self.failover.result,
            "resize": self.resize and self.resize.json,
            "history": history and {"began": self.clock(history.steps[0]).isoformat()} | history.json,
            "failed_step": self.failed and self.failed.result,
        }


def _rates(steps: list[Step]) -> str:
    return " and ".join(f"{rate:,}" for rate in sorted({step.offered for step in steps}))
