"""The session service of a run in a reply."""

from collections.abc import Awaitable, Callable, Sequence

from google.adk.events import Event, EventActions
from google.adk.sessions import BaseSessionService, Session
from google.adk.sessions.base_session_service import GetSessionConfig

from ._calls import Source
from ._replay import ABORTED, CONTINUED, Replay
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
        self._stored = session.model_copy(update={"events": [], "state": {}})
        """Tracks the end of the log, which the run's session may be ahead of or behind."""
        self._replay = replay
        self._is_loaded = False
        self._input: tuple[str, Callable[[], Awaitable[None]]] | None = None
        self._model_calls: dict[Source, EventActions] = {}
        self._deferred: list[Event] = []
        """The texts of unfinished model calls. A rerun would take a stored one for the agent's final answer."""

    def expect_input(self, preamble: list[Event], id: str, on_stored: Callable[[], Awaitable[None]]) -> None:
        self.preamble = preamble
        self._session.events += preamble
        self._input = (id, on_stored)

    def begin_model_call(self, source: Source, actions: EventActions) -> None:
        """All events of a model call share this object."""
        self._model_calls[source] = actions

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
        if self._replay.take(event):
            self.replayed.add(event.id)
            self._apply_temp_state(self._session, event)
            return
        source = Source.of(event)
        earlier = self._deferred_at(source)
        for each in earlier:
            if each.actions is event.actions or event.error_code:
                each.custom_metadata = (each.custom_metadata or {}) | {CONTINUED: True}
        if self._input:
            await self._store_input(event, *self._input)
        elif event.actions is self._model_calls.get(source) and _is_plain_text(event):
            self._deferred.append(event)
        else:
            await self._store([*earlier, event])
        await BaseSessionService.append_event(self, self._session, event)

    async def _store_input(self, event: Event, id: str, on_stored: Callable[[], Awaitable[None]]) -> None:
        event.id = id
        for each in self.preamble:
            if event.isolation_scope and not each.get_function_responses():
                each.isolation_scope = event.isolation_scope
                each.invocation_id = event.invocation_id
        await self._store([*self.preamble, event])
        self._input = None
        await on_stored()

    async def _store(self, events: Sequence[Event]) -> None:
        # The copies keep `temp:` state in the originals. A subclass may override either method.
        copies = [event.model_copy(update={"actions": event.actions.model_copy()}) for event in events]
        if len(copies) == 1:
            await self._held.append_event(self._stored, copies[0])
        elif copies:
            await self._held.append_events(self._stored, copies)
        self._session._storage_update_marker = self._stored._storage_update_marker
        self._session.last_update_time = self._stored.last_update_time
        self._deferred = [each for each in self._deferred if each not in events]

    def _deferred_at(self, source: Source | None) -> list[Event]:
        """Of any author in the source's node and branch."""
        return [each for each in self._deferred if source is None or Source.of(each)[:2] == source[:2]]


def _is_plain_text(event: Event) -> bool:
    ends_agent = event.output is not None or event.node_info.message_as_output or event.actions.transfer_to_agent
    return event.is_final_response() and not (ends_agent or event.error_code or event.get_function_calls())
