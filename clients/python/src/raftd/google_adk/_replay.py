"""The events of an earlier attempt, which a rerun uses instead of calling models and tools.

ADK cannot continue every agent after a crash: a SequentialAgent, for one, does not store its position by default. So a
rerun starts the turn again, on a Session object without these events, and adds each when the run gets there."""

import asyncio
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from copy import deepcopy
from typing import Any

from google.adk.events import Event
from google.adk.sessions import Session

from .._base import json as _json
from ._calls import Calls, Source, is_below, is_on_branch_of, parts_of

ABORTED = "INVOCATION_ABORTED"
CONTINUED = "raftd:continued"
"""In the `custom_metadata` of a text that was not the last response of its model call."""
KEPT = "raftd:kept"
"""In the `custom_metadata` of the results that ADK 2.18 keeps of cancelled parallel calls. A rerun stores them again,
in one event with the results of the other calls. It lists the calls with `skip_summarization`, which ADK clears."""
MAX_SNAPSHOT_BYTES = 16 * 1024
STALL_SECONDS = 5.0
"""A branch that replays nothing for so long has taken another course."""

Snapshot = dict[str, str | None]
"""The state before a turn, as JSON texts. None stands for a value that did not fit."""


def snapshot_of(state: Mapping[str, Any]) -> Snapshot | None:
    snapshot: Snapshot = dict.fromkeys(state)
    if (free := MAX_SNAPSHOT_BYTES - len(_json.dumps(snapshot))) < 0:
        return None
    texts = {name: _json.dumps(value) for name, value in state.items()}
    for name, text in sorted(texts.items(), key=lambda item: len(item[1])):
        if (free := free - len(_json.dumps(text))) < 0:
            break
        snapshot[name] = text
    return snapshot


def is_interruption(event: Event) -> bool:
    """Whether an attempt's last event only records its cancellation or failure."""
    return event.error_code == ABORTED or bool(event.error_code and not event.content) or _is_continued(event)


def is_kept(event: Event) -> bool:
    return KEPT in (event.custom_metadata or {})


class Replay:
    def __init__(self, session: Session, events: Sequence[Event], kept: Sequence[Event], snapshot: Snapshot | None):
        """`session` lacks the events, but has their changes to the state. The first event is the turn's input.
        `kept` has the results of calls that had finished when the others of their step were cancelled."""
        answered = {response.id for event in events for response in event.get_function_responses()}
        self._kept = {
            each.id: event for event in kept for each in event.get_function_responses() if each.id not in answered
        }
        self.input = events[0] if events else None
        self.remaining = list(events)
        self._session = session
        self._finished = _of_finished_nodes(events, session.events) if events else []
        self._progress = asyncio.Event()
        changed = {name for event in (*events, *kept) for name in event.actions.state_delta}
        self._final_state = {name: deepcopy(session.state[name]) for name in changed & session.state.keys()}
        if snapshot is not None:
            for name in self._final_state:
                if name not in snapshot:
                    del session.state[name]
                elif (text := snapshot[name]) is not None:
                    session.state[name] = _json.loads(text)

    def model_response(self, source: Source) -> Event | None:
        """The last event of the source's next model call."""
        events = [event for event in self._of(source) if event.content or event.error_code]
        while len(events) > 1 and (_is_continued(events[0]) or _is_code_result(events[1])):
            self._restore([events.pop(0)])
        return events[0] if events and not events[0].get_function_responses() else None

    def kept_result(self, call_id: str | None) -> Event | None:
        return self._kept.get(call_id)

    def tool_results(self, source: Source) -> Event | None:
        """The event with the results of the source's open calls. Requests to the user can precede it."""
        event = next((each for each in self._of(source) if each.content and not _is_request(each)), None)
        return event if event and event.get_function_responses() else None

    def has_events_of(self, tool: str, call_id: str | None) -> bool:
        return any(is_on_branch_of(event, tool, call_id) for event in self.remaining)

    def skip_failed_attempts(self, path: str) -> None:
        """For a node that ADK retries."""
        events = [event for event in self.remaining if event.node_info.path == path]
        while events and not (events[-1].error_code and not events[-1].content):
            events.pop()
        self._restore(events)

    def take(self, new: Event) -> bool:
        """If a stored event corresponds to the new one, adds the stored one to the session."""
        events = self._of(Source.of(new))
        for count, event in enumerate(events, start=1):
            if _shape(event) == _shape(new):
                if event.get_function_responses():
                    self._skip_nodes_of_tools(event)
                self._restore(events[:count])
                if event is self.input:
                    self._restore(self._finished)
                return True
            if event.content:
                break
        # A resumable workflow repeats the output of each node that it skips.
        return new.output is not None and any(
            _has_result(event) and event.node_info.path == new.node_info.path for event in self._finished
        )

    async def catch_up(self, source: Source) -> None:
        """Call it before any new work, which must see the state that parallel branches have stored."""
        with suppress(TimeoutError):
            while self._final_state and any(
                event.actions.state_delta and _is_parallel(Source.of(event), source) for event in self.remaining
            ):
                self._progress.clear()
                async with asyncio.timeout(STALL_SECONDS):
                    await self._progress.wait()
        self._restore_state()

    def _restore_state(self) -> None:
        self._session.state.update(self._final_state)
        self._final_state = {}

    def _of(self, source: Source) -> list[Event]:
        return [event for event in self.remaining if Source.of(event) == source]

    def _restore(self, events: Sequence[Event]) -> None:
        self._session.events += events
        self._remove(events)

    def _skip_nodes_of_tools(self, results: Event) -> None:
        """They stay out of the session, since ADK gives their run ids to the next nodes."""
        earlier = self.remaining[: self.remaining.index(results)]
        path, branch, _ = Source.of(results)
        self._remove([e for e in earlier if is_below(e.node_info.path, path) and _is_within(e.branch, branch)])

    def _remove(self, events: Iterable[Event]) -> None:
        for event in events:
            self.remaining = [each for each in self.remaining if each is not event]
            if self._final_state:
                self._session.state.update(deepcopy(event.actions.state_delta))
        if not self.remaining:
            self._restore_state()
        self._progress.set()


def _shape(event: Event) -> tuple[object, ...]:
    """What two attempts have in common, even if a callback or a node is not deterministic."""
    calls = [call.name for call in event.get_function_calls()]
    responses = [response.name for response in event.get_function_responses()]
    actions = event.actions
    kinds = [each is None for each in (event.content, event.output, event.error_code, actions.route)]
    return calls, responses, kinds, actions.agent_state, actions.end_of_agent


def _of_finished_nodes(events: Sequence[Event], history: Sequence[Event]) -> list[Event]:
    """ADK skips a workflow's node if the session has its events."""
    callers = {e.node_info.path for e in events if e.get_function_calls() and not _is_request(e)}
    # A call from before a pause continues in this turn.
    paused = [e for _, e in Calls(e for e in history if e.invocation_id == events[0].invocation_id).open.values()]
    agents = callers | {e.node_info.path for e in paused if not _is_request(e)}
    tools = [f"@{call.id}/" for event in (*paused, *events) for call in event.get_function_calls()]
    last = {event.node_info.path: index for index, event in enumerate(events) if "/" in event.node_info.path}
    with_result = {event.node_info.path for event in events if _has_result(event)}
    # After one of several confirmations, ADK runs a node's successors before the node has finished. It cannot skip
    # nodes that have finished out of order.
    overtaken = {
        call.node_info.path
        for call in paused
        for later in history[history.index(call) :]
        if _has_result(later) and not _is_parallel(Source.of(later), Source.of(call))
    }
    finished = [
        path
        for path, index in last.items()
        if path not in overtaken
        if path in with_result or (path not in callers and _has_successor(events[index], events[index + 1 :]))
        # Within an agent, only the nodes of a workflow that is a tool have the same path in every attempt.
        if all(any(tool in path[len(caller) :] for tool in tools) for caller in agents if is_below(path, caller))
    ]
    return [event for event in events if any(is_below(event.node_info.path + "/", path) for path in finished)]


def _has_result(event: Event) -> bool:
    return event.output is not None or bool(event.node_info.message_as_output) or event.actions.route is not None


def _has_successor(event: Event, later: Iterable[Event]) -> bool:
    """Whether another node has run after this one, rather than within, around or parallel to it."""
    path = event.node_info.path
    if event.error_code or event.get_function_calls() or event.get_function_responses():
        return False
    return any(
        not _is_parallel(other, Source.of(event))
        for other in map(Source.of, later)
        if other.path and not is_below(other.path, path) and not is_below(path, other.path)
    )


def _is_parallel(one: Source, other: Source) -> bool:
    return not _is_within(one.branch, other.branch) and not _is_within(other.branch, one.branch)


def _is_within(branch: str | None, ancestor: str) -> bool:
    return not ancestor or f"{branch}.".startswith(ancestor + ".")


def _is_request(event: Event) -> bool:
    return any((call.name or "").startswith("adk_request_") for call in event.get_function_calls())


def _is_continued(event: Event) -> bool:
    return CONTINUED in (event.custom_metadata or {})


def _is_code_result(event: Event) -> bool:
    return len(parts_of(event)) == 1 and event.has_trailing_code_execution_result()
