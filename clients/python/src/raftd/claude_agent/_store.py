"""A transcript is the log PREFIX + `PROJECT/SESSION/`, and that of a subagent has its subpath after the last slash."""

from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress
from copy import copy
from math import inf
from typing import Self
from weakref import WeakKeyDictionary

from claude_agent_sdk import (
    SessionKey,
    SessionListSubkeysKey,
    SessionStoreEntry,
    SessionStoreListEntry,
    SessionSummaryEntry,
)

from .. import AsyncClient, AsyncReplies, Forbidden, Lease, SessionInfo
from .._adapters.conversations import Conversation, Conversations, GuardedAdapter, Layout, LeaseSource, UserData
from .._adapters.conversations.history import History
from .._logs.views import KnownIds
from .._logs.writes import Write
from . import _summaries as summaries
from . import _transcript as transcript
from ._branches import Branches
from ._ids import Identifier
from ._questions import question


class RaftdSessionStore(GuardedAdapter):
    """A `claude_agent_sdk.SessionStore`. Each transcript expires `ttl` seconds after its last write.

    With `lease`, a write succeeds only while that lease is held. Pass a Lease, its `claim` string, or a function that
    returns one for a session id. The SDK does not stop when a write fails, but yields a MirrorErrorMessage."""

    def __init__(
        self, client: AsyncClient, *, prefix: str = "claude/", ttl: float | None = None, lease: LeaseSource = None
    ):
        self._conversations = Conversations(client, prefix, ttl, lease)
        self._identifier = Identifier()
        self._branches: WeakKeyDictionary[Conversation, Branches] = WeakKeyDictionary()

    @property
    def lease(self) -> Lease | None:
        """The lease of `exclusive`, in the store that it yields."""
        return self._conversations.held

    def user(self, project_key: str) -> UserData:
        """Lists, searches and deletes the conversations with this project key. Give each user a different key."""
        logs = self._conversations
        return UserData(logs.client, Layout(logs.name(project_key, ""), suffix="/", default_title=summaries.title))

    def replies(self, key: SessionKey) -> AsyncReplies:
        """The streamed replies of a conversation, which need not exist yet."""
        name = self._main(key)

        async def is_settled(call_id: str) -> bool:
            # The token may be for the replies alone.
            with suppress(Forbidden):
                if view := await History(self._conversations.client._transport, name).load():
                    return transcript.is_settled(call_id, view.data())
            return False

        return self._conversations.replies(name, question, is_settled=is_settled)

    @asynccontextmanager
    async def exclusive(
        self,
        key: SessionKey,
        *,
        wait: float = inf,
        lease_ttl: float = 15.0,
        owner: str | None = None,
        on_lost: Callable[[Lease], object] | None = None,
    ) -> AsyncIterator[Self]:
        """Holds the conversation with its subagents, and yields the store to run with. Raises LeaseHeld if another run
        still holds it after `wait` seconds. If the lease is lost, writes fail, the body is cancelled, and LeaseLost is
        raised."""
        async with self._conversations.exclusive(
            self._main(key), wait=wait, lease_ttl=lease_ttl, owner=owner, on_lost=on_lost, is_prefix=True
        ) as held:
            store = copy(self)
            store._conversations = held
            yield store

    async def append(self, key: SessionKey, entries: list[SessionStoreEntry]) -> None:
        """Skips entries whose `uuid` is stored. Raises SessionChanged if the log has vanished since it was loaded, or
        if the entries would hide a turn that another run has stored since."""
        if not entries:
            return
        name = self._name(key)
        async with self._conversations.turn(name):
            log = self._conversations.log(name, key["session_id"])
            if key.get("subpath") and not log.exists:
                await self._conversations.log(self._main(key), key["session_id"]).check_not_vanished()
            branches = None if key.get("subpath") else self._branches_of(log)

            async def complete(known: KnownIds, write: Write) -> Write:
                if branches:
                    await branches.check(log, known, [message.data for message in write.append])
                return await summaries.with_summary(log, key, known, write)

            with self._identifier.identified(name, entries) as messages:
                await log.append_new(messages, complete)

    async def load(self, key: SessionKey) -> list[SessionStoreEntry] | None:
        """Returns the transcript, or None if it does not exist."""
        name = self._name(key)
        async with self._conversations.turn(name):
            log = self._conversations.log(name, key["session_id"])
            view = await log.load(cache_ids=True)
            entries = None if view is None else view.data()
            if not key.get("subpath"):
                self._branches_of(log).note_load(entries or [], view.next_index if view else 0)
        return entries

    async def list_sessions(self, project_key: str) -> list[SessionStoreListEntry]:
        """The main transcripts of the project."""
        found = await self._transcripts(project_key, state=False)
        return [{"session_id": session_id, "mtime": _mtime(info)} for session_id, info in found.items()]

    async def list_session_summaries(self, project_key: str) -> list[SessionSummaryEntry]:
        """The summaries of the main transcripts, except those that TypeScript wrote last."""
        found = await self._transcripts(project_key, state=True)
        return [
            {"session_id": session_id, "mtime": _mtime(info), "data": data}
            for session_id, info in found.items()
            if (data := summaries.stored(info.state)) is not None
        ]

    async def list_subkeys(self, key: SessionListSubkeysKey) -> list[str]:
        """The subpaths of the conversation's subagents."""
        main = self._main(key)
        names = self._conversations.client.sessions(main)
        return [self._conversations.ids(name)[-1] async for name in names if name != main]

    async def delete(self, key: SessionKey) -> None:
        """Without a `subpath` it deletes the subagents' transcripts too."""
        name = self._name(key)
        async with self._conversations.turn(name):
            if key.get("subpath") is None:
                await self._conversations.delete_all(name, key["session_id"])
            else:
                await self._conversations.log(name, key["session_id"]).delete()

    async def _truncate(self, key: SessionKey, count: int) -> None:
        """Keeps so many entries of the main transcript."""
        log = self._conversations.log(self._main(key), key["session_id"])
        if view := await log.load():
            await log.replace([], lambda: None, view.rows[count]["index"])
        await self.load(key)

    def _branches_of(self, log: Conversation) -> Branches:
        return self._branches.setdefault(log, Branches(is_held=self.lease is not None))

    def _main(self, key: SessionKey | SessionListSubkeysKey) -> str:
        return self._conversations.name(key["project_key"], key["session_id"], "")

    def _name(self, key: SessionKey) -> str:
        if key.get("subpath") == "":
            raise ValueError(f"session {key['session_id']}: the subpath is empty. Omit it for the main transcript.")
        return self._conversations.name(key["project_key"], key["session_id"], key.get("subpath") or "")

    async def _transcripts(self, project_key: str, state: bool) -> dict[str, SessionInfo]:
        found = {}
        conversations = self._conversations
        async for info in conversations.client.session_details(conversations.name(project_key, ""), state=state):
            match conversations.ids(info.name):
                case [_, session_id, ""]:
                    found[session_id] = info
        return found


def _mtime(info: SessionInfo) -> int:
    return 0 if info.changed_at is None else round(info.changed_at.timestamp() * 1000)
