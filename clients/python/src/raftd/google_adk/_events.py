"""Events as entries of a log, and which of them a Session object has seen."""

from collections.abc import Sequence
from typing import Any

from google.adk.errors.already_exists_error import AlreadyExistsError
from google.adk.events import Event
from google.adk.sessions import Session, State
from google.adk.sessions.base_session_service import GetSessionConfig

from .._logs.sessions import SessionInfo, data_of
from .._logs.views import KnownIds, View
from .._logs.writes import WriteResult
from . import _state
from ._internals import marker_of


def data(event: Event) -> dict[str, Any]:
    """The event as JSON, without `temp:` state."""
    delta = {name: value for name, value in event.actions.state_delta.items() if not name.startswith(State.TEMP_PREFIX)}
    trimmed = event.model_copy(update={"actions": event.actions.model_copy(update={"state_delta": delta})})
    return trimmed.model_dump(mode="json", exclude_none=True)


def selected(view: View, config: GetSessionConfig) -> list[Event]:
    """In the order of appending: the clocks of two workers may disagree."""
    stored = view.data()
    if config.after_timestamp is not None:
        stored = [each for each in stored if each["timestamp"] >= config.after_timestamp]
    if config.num_recent_events is not None:
        stored = stored[max(0, len(stored) - config.num_recent_events) :]
    return list(map(Event.model_validate, stored))


def marker(head: View | WriteResult | KnownIds | SessionInfo) -> str:
    """Identifies the entries of a log. Unlike the revision, it survives a change of the TTL."""
    return f"{head.epoch}:{head.next_index}"


def unseen(view: View, session: Session) -> set[str | None] | None:
    """The ids of the entries that were appended after the session was read. None if the log has been truncated or
    recreated since. The view must have all entries."""
    if (seen := marker_of(session)) is not None:
        epoch, _, index = seen.partition(":")
        if epoch != str(view.epoch):
            return None
        return {row.get("id") for row in view.rows if row["index"] >= int(index)}
    # A session that was serialized, or built by hand, has no marker.
    ids = [row.get("id") for row in view.rows]
    if not session.events:
        return set() if session.last_update_time >= _state.update_time(view.state) else set(ids)
    if session.events[-1].id not in ids:
        return None
    return set(ids[ids.index(session.events[-1].id) + 1 :])


def unstored(events: Sequence[Event], view: View | None, session: Session) -> list[Event]:
    """Those that neither the view has nor an earlier one of `events`. Raises AlreadyExistsError if one of these has
    the same id but other contents."""
    wanted = {event.id for event in events}
    stored = {row["id"]: data_of(row) for row in (view.rows if view else []) if row.get("id") in wanted}
    new: dict[str, Event] = {}
    for event in events:
        if event.id not in stored and event.id not in new:
            new[event.id] = event
        elif data(event) != (data(new[event.id]) if event.id in new else stored[event.id]):
            raise AlreadyExistsError(
                f"Session {session.id} has another event with the id {event.id}. Nothing was stored: give each event "
                "its own id, and retry an event unchanged."
            )
    return list(new.values())
