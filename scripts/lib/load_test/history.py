"""The course of a test of a running cluster: its steps, the cluster's events and the errors, on one time axis."""

from dataclasses import asdict, dataclass, replace
from functools import cached_property
from typing import Any

from .steps import Step

VERBS = {
    "added": "joins",
    "removed": "leaves",
    "replaced": "replaced",
    "elected": "elected",
    "failed": "fails",
    "stopped": "stops",
    "returned": "returns",
}
"""For the kinds of marks that the charts show. A promotion only completes a join."""
INFERRED_KINDS = ("failed", "returned")
"""The time of such a mark is part of its ID, and can change between two responses."""
SAME_EVENT_MS = 2000


@dataclass(frozen=True)
class Event:
    """A mark of `GET /v1/cluster/timeline`. The names are those in the JSON results."""

    at_ms: float
    id: str
    kind: str
    member: str
    message: str

    @property
    def label(self) -> str | None:
        """None if the charts omit it."""
        return f"{self.member} {VERBS[self.kind]}" if self.kind in VERBS else None

    def is_same(self, other: "Event") -> bool:
        if self.kind in INFERRED_KINDS and (self.kind, self.member) == (other.kind, other.member):
            return abs(self.at_ms - other.at_ms) < SAME_EVENT_MS
        return self.id == other.id


@dataclass(frozen=True)
class Failure:
    """Failed operations of one kind at one node, each less than a second after the previous one."""

    at_ms: float
    until_ms: float
    count: int
    node: str
    kind: str
    cause: str
    """Of the first one."""


@dataclass(frozen=True)
class History:
    """Times are in milliseconds since the first load began."""

    steps: list[Step]
    """In the order in which they ran. At least one, and each with `Trace.history`."""

    def start_ms(self, step: Step) -> float:
        return (step.trace.started_at_ns - self.steps[0].trace.started_at_ns) / 1e6

    @property
    def end_ms(self) -> float:
        """Of the last load, or the last event if that is later."""
        last = self.steps[-1]
        return max([self.start_ms(last) + 1000 * last.result["seconds"], *(event.at_ms for event in self.events)])

    @cached_property
    def events(self) -> list[Event]:
        """Each step has read the whole timeline, but that loses the marks of members that leave or restart."""
        events: list[Event] = []
        for step in self.steps:
            marks = [Event(**mark) for mark in step.trace.history["marks"]]
            shifted = [replace(mark, at_ms=mark.at_ms + self.start_ms(step)) for mark in marks]
            events += [mark for mark in shifted if not any(map(mark.is_same, events))]
        return sorted((event for event in events if event.at_ms >= 0), key=lambda event: event.at_ms)

    @property
    def events_error(self) -> str | None:
        """The reason why the last step could not read the timeline, which also covers the earlier ones."""
        return self.steps[-1].trace.history["marks_error"]

    @cached_property
    def failures(self) -> list[Failure]:
        return [
            Failure(**each | {name: each[name] + self.start_ms(step) for name in ("at_ms", "until_ms")})
            for step in self.steps
            for each in step.trace.history["failures"]
        ]

    @property
    def findings(self) -> list[str]:
        """Sentences for the terminal and the report."""
        lines = []
        kinds = [event.kind for event in self.events]
        counts = [kinds.count(kind) for kind in ("added", "removed", "elected")]
        if any(counts):
            lines.append("Joins during the test: {}. Leaves: {}. Elections: {}.".format(*counts))
        if self.events_error:
            lines.append(f"Joins, leaves and elections may be missing from the report: {self.events_error}")
        if self.failures:
            first = self.failures[0]
            lines.append(
                f"Failed requests: {sum(failure.count for failure in self.failures):,}, the first after "
                f"{first.at_ms / 1000:.1f} s. The report lists their times and causes."
            )
        return lines

    @property
    def json(self) -> dict[str, Any]:
        return {
            "steps": [{"rate": step.offered, "at_ms": self.start_ms(step)} for step in self.steps],
            "events": [asdict(event) for event in self.events],
            "events_error": self.events_error,
            "errors": [asdict(failure) for failure in self.failures],
        }
