"""Where an event comes from, and which tool calls are open at that point."""

from collections.abc import Iterable
from typing import Any, NamedTuple, Self

from google.adk.agents.context import Context
from google.adk.events import Event
from google.genai.types import FunctionCall, Part

CONFIRMATION = "adk_request_confirmation"
CREDENTIAL = "adk_request_credential"


class Source(NamedTuple):
    """The events of one source never overlap, and have the same order in every attempt."""

    path: str
    branch: str
    author: str

    @classmethod
    def of(cls, event: Event) -> Self:
        return cls(event.node_info.path, event.branch or "", event.author)

    @classmethod
    def at(cls, context: Context) -> Self:
        return cls(context.node_path, context.branch or "", context.agent_name)


class Calls:
    def __init__(self, events: Iterable[Event]):
        self.open: dict[str | None, tuple[FunctionCall, Event]] = {}
        """The calls without a result, by id."""
        self.tasks: set[str] = set()
        """The ids of the calls that have started an agent in task mode, which talks to the user."""
        self.ended_tasks: set[str] = set()
        self._transfer_targets: set[str | None] = set()
        self._authors: set[tuple[str, str]] = set()
        """With their paths. After a pause, a member of a composite agent continues below its earlier path."""
        for event in events:
            self.note(event)

    def note(self, event: Event) -> None:
        if event.isolation_scope:
            self.tasks.add(event.isolation_scope)
            has_ended = event.output is not None or (event.error_code and not event.content and not event.finish_reason)
            (self.ended_tasks.add if has_ended else self.ended_tasks.discard)(event.isolation_scope)
        if not event.partial:
            self._transfer_targets.add(event.actions.transfer_to_agent)
            self._authors.add((event.node_info.path, event.author))
            self.open |= {call.id: (call, event) for call in event.get_function_calls()}
            for response in event.get_function_responses():
                if response.id not in event.actions.requested_tool_confirmations:
                    self.open.pop(response.id, None)

    def is_inner(self, event: Event) -> bool:
        """Whether it comes from an agent or a node that a tool runs."""
        for call, caller in self.open.values():
            if call.id in self.tasks or caller.invocation_id != event.invocation_id:
                continue
            if is_on_branch_of(event, call.name, call.id):
                return True
            path, parent = event.node_info.path, caller.node_info.path
            if is_below(path, parent) and call.id not in (caller.long_running_tool_ids or ()):
                child = path[len(parent) + 1 :].partition("@")[0]
                is_peer = child in self._transfer_targets or (parent, child) in self._authors
                if not is_peer and event.isolation_scope == caller.isolation_scope:
                    return True
        return False


def is_below(path: str, ancestor: str) -> bool:
    return path.startswith(ancestor + "/")


def is_on_branch_of(event: Event, tool: str | None, call_id: str | None) -> bool:
    return f".{tool}@{call_id}." in f".{event.branch}."


def parts_of(event: Event) -> list[Part]:
    return (event.content.parts or []) if event.content else []


def confirmed_call(call: FunctionCall) -> dict[str, Any]:
    """The call that a request for a confirmation is about. Empty for any other call."""
    return (call.args or {}).get("originalFunctionCall", {}) if call.name == CONFIRMATION else {}
