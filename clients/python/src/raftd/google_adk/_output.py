"""What readers get of a turn's events."""

import json
from collections.abc import Iterable, Iterator

from google.adk.agents.invocation_context import InvocationContext
from google.adk.events import Event
from google.adk.plugins.base_plugin import BasePlugin
from google.genai.types import FunctionCall

from .._adapters.conversations.output import Activity, Item
from .._adapters.conversations.run import Run, Structured
from .._replies.layout import approval, tool_call, tool_result
from ._calls import CONFIRMATION, Calls, Source, confirmed_call, parts_of

ERROR_KEYS = ("error", "isError", "is_error")
"""By which ADK recognizes the response of a failed function or MCP tool."""


class Transcript:
    """The public messages and activities of the events after `history`."""

    def __init__(self, history: Iterable[Event], events: Iterable[Event], inner: bool):
        self.items: list[Item] = []
        self.error: str | None = None
        """The code of an error from which the run has not recovered."""
        self._calls = Calls(history)
        self._inner = inner
        self._result = ""
        for event in events:
            self.add(event)

    def add(self, event: Event) -> list[Item]:
        """Returns the event's items. Those of a partial event are not kept."""
        self._calls.note(event)
        if event.author == "user":
            return []
        is_public = self._inner or not self._calls.is_inner(event)
        items: list[Item] = [*self._texts(event)] if is_public else []
        if event.error_code or event.content or event.output is not None:
            self.error = event.error_code
            self._result = _result(event) if is_public and not items else ""
        if not event.partial:
            items += _tool_activities(event) if is_public else []
            items += _pauses(event)
            self.items += items
        return items

    @property
    def result(self) -> str:
        """That of a tool or a workflow, if the run has ended with it."""
        return "" if self._result in self.items else self._result

    def add_pauses(self, stored: Iterable[Event]) -> None:
        """Those that the session has, but the runner has not yielded."""
        self.items += [each for event in stored for each in _pauses(event) if each not in self.items]

    def _texts(self, event: Event) -> list[str]:
        texts = [part.text for part in parts_of(event) if part.text and not part.thought]
        if event.get_function_responses():
            # Each is the answer of an inner agent with `skip_summarization`.
            return [text for text in texts if not (self._inner and text in self.items)]
        return ["".join(texts)] if texts else []


class Stream(BasePlugin):
    """Writes events to a reply. As a plugin, it also gets those of an AgentTool, which has a session of its own."""

    def __init__(self, run: Run, transcript: Transcript, session_id: str):
        super().__init__("raftd")
        self._run = run
        self._transcript = transcript
        self._session_id = session_id
        self._streaming: dict[Source, object] = {}

    async def write(self, event: Event, is_replayed: bool = False) -> None:
        source = Source.of(event)
        for item in [] if is_replayed else self._transcript.add(event):
            if not isinstance(item, str):
                await self._run.add(item)
            elif event.partial:
                await self._run.extend(self._streaming.setdefault(source, object()), item)
            else:
                await self._run.complete(self._streaming.pop(source, object()), item)
        if not event.partial and (event.content or event.error_code) and source in self._streaming:
            await self._run.withdraw(self._streaming.pop(source))

    async def on_event_callback(self, *, invocation_context: InvocationContext, event: Event) -> None:
        # An AgentTool cannot pause.
        if invocation_context.session.id != self._session_id and not event.long_running_tool_ids:
            await self.write(event)


def _tool_activities(event: Event) -> Iterator[Activity]:
    yield from (tool_call(call.name, call.id) | _confirms(call) for call in event.get_function_calls())
    for each in event.get_function_responses():
        # A call that waits for the user gets a placeholder.
        if each.id not in (*event.actions.requested_tool_confirmations, *event.actions.requested_auth_configs):
            yield tool_result(each.id, any(map((each.response or {}).get, ERROR_KEYS)))


def _confirms(call: FunctionCall) -> Activity:
    return {"confirms": id} if (id := confirmed_call(call).get("id")) else {}


def _pauses(event: Event) -> Iterator[Activity]:
    for call in event.get_function_calls():
        if call.name == CONFIRMATION:
            yield approval(confirmed_call(call).get("name"), call.id) | _confirms(call)
        elif call.id in (event.long_running_tool_ids or ()):
            yield {"type": "interrupt", "name": call.name, "call_id": call.id}


def _result(event: Event) -> str:
    """The text of an event that can be a run's answer without being a message."""
    if event.output is not None:
        is_root_output = any("/" not in path for path in event.node_info.output_for or [])
        return event.output if is_root_output and isinstance(event.output, str) else ""
    actions, responses = event.actions, event.get_function_responses()
    is_control = actions.escalate or actions.requested_tool_confirmations or actions.requested_auth_configs
    # ADK does not record which of several calls has set `skip_summarization`.
    if not actions.skip_summarization or is_control or len(responses) != 1:
        return ""
    response = responses[0].model_dump(mode="json")["response"] or {}
    value = response["result"] if response.keys() == {"result"} else response
    if value in (None, {}) or "error" in response:
        return ""
    return value if isinstance(value, str) else Structured(json.dumps(value, ensure_ascii=False))
