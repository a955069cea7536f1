"""The measurements of a load test, and the conclusions from them."""

from dataclasses import asdict, dataclass, field
from datetime import datetime
from itertools import takewhile
from typing import Any

from .failover import Kill
from .steps import Step


@dataclass
class Results:
    endpoints: str | None
    """None for the test's own nodes."""
    connections: int
    value_size: int
    duration: int
    started: datetime = field(default_factory=lambda: datetime.now().astimezone())
    steps: list[Step] = field(default_factory=list)
    """The steps that passed, in order of their rates."""
    failover: Step | None = None
    kill: Kill | None = None
    failed: Step | None = None
    """The step that failed or was interrupted. No conclusion uses it."""
    problems: list[str] = field(default_factory=list)

    @property
    def saturated(self) -> list[Step]:
        """The steps after the last sustained one."""
        return list(takewhile(lambda step: not step.is_sustained, reversed(self.steps)))

    @property
    def sustained(self) -> Step | None:
        """The sustained step with the highest rate."""
        return next((step for step in reversed(self.steps) if step.is_sustained), None)

    @property
    def saturation(self) -> float | None:
        """The highest throughput in puts per second, if the load has exceeded it."""
        return max(step.achieved for step in self.steps) if self.saturated else None

    @property
    def passed(self) -> list[Step]:
        return [*self.steps, self.failover] if self.failover else self.steps

    @property
    def verified_writes(self) -> int:
        return sum(step.result["acknowledged"] for step in self.passed)

    @property
    def findings(self) -> list[str]:
        """Sentences for the terminal and the report."""
        lines = []
        if self.saturation is not None:
            lines.append(f"Saturates at {self.saturation:,.0f} puts/s with {self.connections} connections.")
        elif not self.problems:
            lines.append("Not saturated. Raise --from or --steps.")
        if step := self.sustained:
            lines.append(f"Sustains {step.achieved:,.0f} puts/s with p50 {step.p50:.2f} ms and p99 {step.p99:.2f} ms.")
        if (step := self.failover) and (kill := self.kill):
            lines += [
                f"Killed the leader, {kill.killed}, after {kill.killed_at_ms / 1000:.1f} s at {step.offered:,} puts/s. "
                f"Failover: {kill.kill_gap_ms:,.0f} ms without an acknowledged put. Failed puts: {step.errors:,}.",
                f"Longest gap in that step, from any cause: {step.result['longest_gap_ms']:,.0f} ms, "
                f"after {step.result['longest_gap_at_ms'] / 1000:.1f} s.",
            ]
        if not self.problems:
            nodes = set.intersection(*(set(step.result["checked"]) for step in self.passed))
            lines.append(
                f"Verified all {self.verified_writes:,} acknowledged writes on {', '.join(sorted(nodes))}, "
                "and deleted their keys."
            )
        return lines

    @property
    def json(self) -> dict[str, Any]:
        return {
            "started": self.started.isoformat(timespec="seconds"),
            "endpoints": self.endpoints,
            "connections": self.connections,
            "value_size": self.value_size,
            "duration": self.duration,
            "problems": self.problems,
            "saturation_per_second": self.saturation,
            "sustained_per_second": self.sustained and self.sustained.offered,
            "verified_writes": self.verified_writes,
            "steps": [step.result for step in self.steps],
            "failover": self.failover and self.kill and asdict(self.kill) | self.failover.result,
            "failed_step": self.failed and self.failed.result,
        }
