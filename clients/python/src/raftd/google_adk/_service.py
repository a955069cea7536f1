"""ADK's session service on session logs."""

import asyncio
from collections import defaultdict
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress
from copy import copy, deepcopy
from math import inf
from typing import Any, Self

from google.adk.errors.already_exists_error import AlreadyExistsError
from google.adk.events import Event
from google.adk.platform.time import get_time
from google.adk.platform.uuid import new_uuid
from google.adk.sessions import BaseSessionService, Session
from google.adk.sessions.base_session_service import GetSessionConfig, ListSessionsResponse

from .._adapters.conversations import Conversation, Conversations, GuardedAdapter, LeaseSource, UserData
from .._adapters.conversations.history import History
from .._adapters.fence import fencing
from .._adapters.replies import AsyncReplies
from .._base.errors import Forbidden, SessionChanged
from .._client.api_async import AsyncClient
from .._core.claims import Lease
from . import _events, _input, _state
from ._appender import Appender, not_found
from ._internals import set_marker
from ._limits import with_advice
from ._replay import is_interruption


class RaftdSessionService(GuardedAdapter, BaseSessionService):
    """Each session is the log `PREFIX` + `APP/USER/SESSION`, which expires `ttl` seconds after its last write. Each
    `app:` and `user:` name is a key, which is written together with its event and never expires.

    Every write depends on `lease`: a Lease, its claim, or a function of the session id that returns one."""

    def __init__(
        self, client: AsyncClient, *, prefix: str = "adk/", ttl: float | None = None, lease: LeaseSource = None
    ):
        self._conversations = Conversations(client, prefix, ttl, lease)
        self._appender = Appender()
        self._has_answered: dict[str | None, bool] = {}
        """Within `exclusive`, by branch: whether the agents' last stored event is a final response."""

    @property
    def lease(self) -> Lease | None:
        """The lease that `exclusive` holds, in the service that it yields."""
        return self._conversations.held

    def user(self, *, app_name: str, user_id: str) -> UserData:
        """Lists and searches the user's sessions, and deletes them with the `user:` state, artifacts and memories."""
        return UserData(self._conversations.client, _state.layout(self._conversations, app_name, user_id))

    def replies(self, *, app_name: str, user_id: str, session_id: str) -> AsyncReplies:
        """The streamed replies of a session, which need not exist yet."""
        name = self._conversations.name(app_name, user_id, session_id.strip())

        async def is_settled(call_id: str) -> bool:
            # The token may be for the replies alone.
            with suppress(Forbidden):
                if view := await History(self._conversations.client._transport, name).load():
                    return _input.is_settled(call_id, _events.selected(view, GetSessionConfig()))
            return False

        return self._conversations.replies(name, _input.question, is_settled=is_settled)

    @asynccontextmanager
    async def exclusive(
        self,
        *,
        app_name: str,
        user_id: str,
        session_id: str,
        wait: float = inf,
        lease_ttl: float = 15.0,
        owner: str | None = None,
        on_lost: Callable[[Lease], object] | None = None,
    ) -> AsyncIterator[Self]:
        """Holds the session, which need not exist yet, and renews its TTL. Give the yielded service to the Runner: its
        writes depend on the lease, and so do the body's changes to artifacts and memories.

        Raises LeaseHeld if another run holds the session for more than `wait` seconds. If the lease is lost, the body
        is cancelled and LeaseLost is raised."""
        name = self._conversations.name(app_name, user_id, session_id.strip())
        holding = self._conversations.exclusive(name, wait=wait, lease_ttl=lease_ttl, owner=owner, on_lost=on_lost)
        async with holding as held:
            service = copy(self)
            service._conversations = held
            service._has_answered = {}
            with fencing(held.held, held.client._transport.cluster, follows_holder=True):
                try:
                    yield service
                finally:
                    # An exception after the agents' answer does not cancel their background work.
                    if held.held and service._has_answered and all(service._has_answered.values()):
                        held.held._has_finished = True

    async def create_session(
        self, *, app_name: str, user_id: str, state: dict[str, Any] | None = None, session_id: str | None = None
    ) -> Session:
        """Raises AlreadyExistsError if the id is taken."""
        session_id = (session_id or "").strip() or new_uuid()
        log = self._log(app_name, user_id, session_id)
        own, keys = _state.changes(self._conversations, app_name, user_id, state or {}, get_time())
        try:
            with with_advice():
                result = await log.write(set=own, keys=keys, if_revision=0)
        except SessionChanged as error:
            raise AlreadyExistsError(f"Session with id {session_id} already exists.") from error
        self._appender.note_creation(log, result)
        app, users = await self._shared_state(app_name, user_id)
        return _session(app_name, user_id, session_id, own, _state.shared(app, users[user_id]), _events.marker(result))

    async def get_session(
        self, *, app_name: str, user_id: str, session_id: str, config: GetSessionConfig | None = None
    ) -> Session | None:
        """Within `exclusive`, a session that has vanished since it was read raises SessionNotFoundError."""
        session_id = session_id.strip()
        config = config or GetSessionConfig()
        log = self._log(app_name, user_id, session_id)
        try:
            view = await log.load(config.num_recent_events if config.after_timestamp is None else None)
        except SessionChanged as error:
            raise not_found(session_id) from error
        if view is None:
            return None
        self._appender.note_read(log, view)
        # The keys are read after the log, so they include what its events have written.
        app, users = await self._shared_state(app_name, user_id)
        shared = _state.shared(app, users[user_id])
        session = _session(app_name, user_id, session_id, view.state, shared, _events.marker(view))
        session.events = _events.selected(view, config)
        return session

    async def list_sessions(self, *, app_name: str, user_id: str | None = None) -> ListSessionsResponse:
        """Returns the sessions with their state and without events, least recently updated first."""
        logs = self._conversations
        prefix = logs.name(app_name, "") if user_id is None else logs.name(app_name, user_id, "")
        infos = [info async for info in logs.client.session_details(prefix, state=True)]
        app, users = await self._shared_state(app_name, user_id)
        sessions = []
        for info in infos:
            match logs.ids(info.name):
                case [_, user, session_id]:
                    shared = deepcopy(_state.shared(app, users[user]))
                    marker = _events.marker(info)
                    sessions.append(_session(app_name, user, session_id, info.state or {}, shared, marker))
        sessions.sort(key=lambda session: (session.last_update_time, session.user_id, session.id))
        return ListSessionsResponse(sessions=sessions)

    async def delete_session(self, *, app_name: str, user_id: str, session_id: str) -> None:
        """Deletes the session, and keeps the `app:` and `user:` state."""
        await self._log(app_name, user_id, session_id.strip()).delete()

    async def get_user_state(self, *, app_name: str, user_id: str) -> dict[str, Any]:
        """Returns the user's state, with names that lack the `user:` prefix."""
        return (await _state.of_users(self._conversations, app_name, user_id))[user_id]

    async def append_event(self, session: Session, event: Event) -> Event:
        """See `append_events`."""
        return (await self._append(session, [event]))[0]

    async def append_events(self, session: Session, events: list[Event]) -> list[Event]:
        """Stores the events with their state, all or none. An event that is stored already is skipped.

        Raises StaleSessionError if others have appended since the session was read, SessionNotFoundError if it was
        deleted or has expired, and AlreadyExistsError if a different event has the same id."""
        return await self._append(session, events)

    async def _append(self, session: Session, events: list[Event]) -> list[Event]:
        if complete := [event for event in events if not event.partial]:
            log = self._log(session.app_name, session.user_id, session.id)
            async with self._conversations.turn(log.name):
                for event in await self._appender.append(self._conversations, log, session, complete):
                    await super().append_event(session, event)
                    if self._conversations.held and event.author != "user" and event.content:
                        self._has_answered[event.branch] = event.is_final_response() and not is_interruption(event)
        return list(events)

    def _log(self, app_name: str, user_id: str, session_id: str) -> Conversation:
        return self._conversations.log(self._conversations.name(app_name, user_id, session_id), session_id)

    async def _shared_state(
        self, app_name: str, user_id: str | None
    ) -> tuple[dict[str, Any], defaultdict[str, dict[str, Any]]]:
        logs = self._conversations
        app, users = await asyncio.gather(_state.of_app(logs, app_name), _state.of_users(logs, app_name, user_id))
        return app, users


def _session(
    app_name: str, user_id: str, session_id: str, stored: dict[str, Any], shared: dict[str, Any], marker: str
) -> Session:
    """`stored` is the state of its log."""
    session = Session(
        app_name=app_name,
        user_id=user_id,
        id=session_id,
        state=_state.of_session(stored) | shared,
        last_update_time=_state.update_time(stored),
    )
    set_marker(session, marker)
    return session
