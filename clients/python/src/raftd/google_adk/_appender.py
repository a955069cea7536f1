"""Stores each event once, and only on top of the events that its writer has seen."""

from collections.abc import Sequence
from dataclasses import replace
from weakref import WeakKeyDictionary

from google.adk.errors import StaleSessionError
from google.adk.errors.session_not_found_error import SessionNotFoundError
from google.adk.events import Event
from google.adk.sessions import Session

from .._adapters.conversations import Conversation, Conversations
from .._base.errors import SessionChanged
from .._core.retries import Retries
from .._logs.views import KnownIds, View
from .._logs.writes import Message, Write, WriteResult
from . import _events, _state
from ._internals import marker_of, set_marker
from ._limits import with_advice


class Appender:
    """Caches the event ids of recently used logs. The usual append is then one write, under the log's revision."""

    def __init__(self) -> None:
        self._known: WeakKeyDictionary[Conversation, KnownIds] = WeakKeyDictionary()

    def note_creation(self, log: Conversation, result: WriteResult) -> None:
        self._known[log] = KnownIds().after_write(Write(), result)

    def note_read(self, log: Conversation, view: View) -> None:
        if len(view.rows) == view.next_index:
            self._known[log] = replace(KnownIds().after_read(view), state={})

    async def append(
        self, logs: Conversations, log: Conversation, session: Session, events: Sequence[Event]
    ) -> list[Event]:
        """Updates the session's marker and time. Returns the events that the session object has yet to get."""
        transport = logs.client._transport
        retries = Retries(transport.cluster, f"append to session {log.name}")
        events = _events.unstored(events, None, session)
        known = self._known.get(log, KnownIds())
        if _events.marker(known) != marker_of(session):
            known = await transport.run(log._log.catch_up(known))
        if _events.marker(known) == marker_of(session) and known.ids.isdisjoint(e.id for e in events):
            try:
                await self._write(logs, log, session, events, known)
                return events
            except SessionChanged:
                pass
        # Another writer, or an earlier attempt with these events, has changed the log.
        while view := await transport.run(log._log.view("index,id,data")):
            new = _events.unstored(events, view, session)
            unseen = _events.unseen(view, session)
            if unseen is None or not unseen <= {event.id for event in events}:
                if new:
                    raise _stale(session.id)
                return []
            try:
                if new:
                    await self._write(logs, log, session, new, KnownIds().after_read(view))
                else:
                    _advance(session, view, _state.update_time(view.state))
            except SessionChanged:
                await transport.execute(retries.pause())
            else:
                unseen |= {event.id for event in new}
                return [event for event in events if event.id in unseen]
        raise not_found(session.id)

    async def _write(
        self, logs: Conversations, log: Conversation, session: Session, events: Sequence[Event], known: KnownIds
    ) -> None:
        """Raises SessionChanged unless the log is still at the known revision."""
        delta = {name: value for event in events for name, value in event.actions.state_delta.items()}
        time = events[-1].timestamp
        own, keys = _state.changes(logs, session.app_name, session.user_id, delta, time)
        messages = [Message(_events.data(event), event.id) for event in events]
        with with_advice():
            result = await log.write(append=messages, set=own, keys=keys, if_revision=known.revision)
        self._known[log] = known.after_write(Write(append=messages), result)
        _advance(session, result, time)


def not_found(session_id: str) -> SessionNotFoundError:
    return SessionNotFoundError(f"Session {session_id} not found: it was never created, was deleted, or has expired.")


def _stale(session_id: str) -> StaleSessionError:
    return StaleSessionError(
        f"Session {session_id} was modified in storage after it was read. Nothing was stored: get the session again, "
        "or run within exclusive(), so that other runs wait."
    )


def _advance(session: Session, head: View | WriteResult, time: float) -> None:
    set_marker(session, _events.marker(head))
    session.last_update_time = time
