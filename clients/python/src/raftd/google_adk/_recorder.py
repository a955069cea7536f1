"""The session service of a run in a reply."""

import asyncio
import sys
from collections.abc import Awaitable, Callable, Sequence
from typing import Any

from google.adk.events import Event, EventActions
from google.adk.sessions import BaseSessionService, Session, State
from google.adk.sessions.base_session_service import GetSessionConfig

from ._calls import Source
from ._internals import marker_of, set_marker
from ._replay import ABORTED, CONTINUED, KEPT, Replay
from ._service import RaftdSessionService


class Recorder(RaftdSessionService):
    """Stores only the events that no earlier attempt has stored, and only at points from which a rerun can continue."""

    def __init__(self, held: RaftdSessionService, session: Session, replay: Replay):
        vars(self).update(vars(held))
        self.preamble: list[Event] = []
        """Stored in one write with the input."""
        self.replayed: set[str] = set()
        """The ids of the run's events for which the session got a stored one."""
        self._held = held
        self._session = session
        self._storing = asyncio.Lock()
        self._replay = replay
        self._is_loaded = False
        self._input: tuple[str, Callable[[], Awaitable[None]]] | None = None
        self._model_calls: dict[Source, EventActions] = {}
        self._tool_calls: dict[str | None, EventActions] = {}
        self._deferred: list[Event] = []
        """The texts of unfinished model calls. A rerun would take a stored one for the agent's final answer."""

    def __getattr__(self, name: str) -> Any:
        """The methods of a subclass."""
        return getattr(object.__getattribute__(self, "_held"), name)

    def expect_input(self, preamble: list[Event], id: str, on_stored: Callable[[], Awaitable[None]]) -> None:
        self.preamble = preamble
        self._session.events += preamble
        self._input = (id, on_stored)

    def begin_model_call(self, source: Source, actions: EventActions) -> None:
        """All events of a model call share this object."""
        self._model_calls[source] = actions

    def begin_tool_call(self, id: str | None, actions: EventActions) -> None:
        self._tool_calls[id] = actions

    async def store_deferred(self, source: Source | None = None) -> None:
        await self._store(self._deferred_at(source))

    async def get_session(
        self, *, app_name: str, user_id: str, session_id: str, config: GetSessionConfig | None = None
    ) -> Session | None:
        own = self._session
        if self._is_loaded or (app_name, user_id, session_id.strip()) != (own.app_name, own.user_id, own.id):
            return await self._held.get_session(
                app_name=app_name, user_id=user_id, session_id=session_id, config=config
            )
        self._is_loaded = True
        return own

    async def _append(self, session: Session, events: list[Event]) -> list[Event]:
        if session is not self._session:
            return await self._held.append_events(session, events)
        for event in events:
            if not event.partial:
                await self._record(event)
        return list(events)

    async def _record(self, event: Event) -> None:
        if event.error_code == ABORTED:
            self._deferred.clear()
            if self._replay.remaining or self._input:
                return
        elif event.get_function_responses() and is_handling_cancellation():
            skipping = {id for id, actions in self._tool_calls.items() if actions.skip_summarization}
            ids = [response.id for response in event.get_function_responses() if response.id in skipping]
            event.custom_metadata = (event.custom_metadata or {}) | {KEPT: ids}
        if self._replay.take(event):
            self.replayed.add(event.id)
            delta = event.actions.state_delta
            self._session.state.update({name: delta[name] for name in delta if name.startswith(State.TEMP_PREFIX)})
            return
        source = Source.of(event)
        earlier = self._deferred_at(source)
        for each in earlier:
            if each.actions is event.actions or event.error_code:
                each.custom_metadata = (each.custom_metadata or {}) | {CONTINUED: True}
        if self._input:
            event = await self._store_input(event, *self._input)
        elif event.actions is self._model_calls.get(source) and _is_plain_text(event):
            self._deferred.append(event)
        else:
            event = (await self._store([*earlier, event]))[-1]
        await BaseSessionService.append_event(self, self._session, event)

    async def _store_input(self, event: Event, id: str, on_stored: Callable[[], Awaitable[None]]) -> Event:
        event.id = id
        for each in self.preamble:
            if event.isolation_scope and not each.get_function_responses():
                each.isolation_scope = event.isolation_scope
                each.invocation_id = event.invocation_id
        stored = await self._store([*self.preamble, event])
        self._input = None
        await on_stored()
        return stored[-1]

    async def _store(self, events: Sequence[Event]) -> list[Event]:
        """Returns the events with the contents that were stored, which a subclass may have changed."""
        if not events:
            return []
        session = self._session
        ids = {event.id for event in events}
        # The copies keep `temp:` state in the originals.
        copies = [event.model_copy(update={"actions": event.actions.model_copy()}) for event in events]
        async with self._storing:
            # The run's session may have these events already, and the job may have appended to it.
            earlier = [event for event in session.events if event.id not in ids]
            before = session.model_copy(update={"events": list(earlier), "state": dict(session.state)})
            await self._write(before, copies)
            set_marker(session, marker_of(before))
            session.last_update_time = before.last_update_time
        self._deferred = [each for each in self._deferred if each.id not in ids]
        contents = {event.id: event.content for event in before.events[len(earlier) :]}

        def as_stored(event: Event) -> Event:
            content = contents.get(event.id, event.content)
            return event if content is event.content else event.model_copy(update={"content": content})

        session.events[:] = map(as_stored, session.events)
        return list(map(as_stored, events))

    async def _write(self, session: Session, events: list[Event]) -> None:
        """One write, unless that would bypass a subclass's `append_event`."""
        kind, base = type(self._held), RaftdSessionService
        if len(events) > 1 and (kind.append_event is base.append_event or kind.append_events is not base.append_events):
            await self._held.append_events(session, events)
        else:
            for event in events:
                await self._held.append_event(session, event)

    def _deferred_at(self, source: Source | None) -> list[Event]:
        """Of any author in the source's node and branch."""
        return [each for each in self._deferred if source is None or Source.of(each)[:2] == source[:2]]


def is_handling_cancellation() -> bool:
    """Whether ADK calls from its cleanup of a cancelled run."""
    return isinstance(sys.exception(), asyncio.CancelledError)


def _is_plain_text(event: Event) -> bool:
    ends_agent = event.output is not None or event.node_info.message_as_output or event.actions.transfer_to_agent
    return event.is_final_response() and not (ends_agent or event.error_code or event.get_function_calls())
