"""The SDK's session protocol on one session log."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Generator
from contextlib import asynccontextmanager
from copy import copy, deepcopy
from itertools import dropwhile
from math import inf
from typing import Any, Self, TypeVar

from agents import TResponseInputItem
from agents.memory import (
    SessionABC,
    SessionSettings,
    await_session_mutation,
    coerce_session_settings,
    resolve_session_limit,
)

from .. import AsyncClient, AsyncReplies, Lease, Message, SessionChanged
from .._adapters.conversations import (
    Conversation,
    Conversations,
    GuardedAdapter,
    Layout,
    LeaseSource,
    UserData,
    escaped,
)
from .._adapters.conversations.conversation import Checkpoint
from .._core.claims import Claim
from .._logs.sessions import Entry, data_of, is_message
from .._logs.writes import changed
from .._replies.ciphers import Cipher
from . import _internals as internals
from ._basis import Basis
from ._items import is_encrypted, orphans, question

T = TypeVar("T")


class _Closed:
    def __await__(self) -> Generator[Any, None, None]:
        yield from ()


class RaftdSession(GuardedAdapter, SessionABC):
    """An `agents.memory.Session` in one session log, which expires `ttl` seconds after its last write.

    With `lease`, a write succeeds only while that lease is held. Pass a Lease, its `claim` string, or a function that
    returns one for a session id. A write that has begun is completed before its caller is cancelled, but a replacement
    that is still being staged is abandoned."""

    def __init__(
        self,
        client: AsyncClient,
        session_id: str,
        *,
        prefix: str = "openai/",
        ttl: float | None = None,
        lease: LeaseSource = None,
        session_settings: SessionSettings | dict[str, Any] | None = None,
    ):
        self._conversations = Conversations(client, prefix, ttl, lease)
        self.session_id = session_id
        self.session_settings: SessionSettings | None = coerce_session_settings(session_settings or {})
        self._compaction: object = None
        """The compaction that has called `clear_session`, and whose `add_items` will replace the history."""
        self._holder: asyncio.Task[Any] | None = None
        """The task that has entered `exclusive`."""
        self._basis = Basis()
        self._job_append: Callable[[list[Any]], Awaitable[None]] | None = None
        """Set while a reply's job runs an agent."""
        self._buffered: list[Any] = []
        """A pausing turn, until the job has recorded the run's state. Reads include it, and any write flushes it."""

    def __repr__(self) -> str:
        return f"RaftdSession({self.session_id!r})"

    @staticmethod
    def user(client: AsyncClient, user_id: str, *, prefix: str = "openai/") -> UserData:
        """Lists, searches and deletes the conversations whose session id begins with `user_id` and a slash."""
        logs = Conversations(client, prefix, None, None)
        return UserData(client, Layout(logs.name(user_id) + escaped("/"), id_prefix=f"{user_id}/"))

    @property
    def name(self) -> str:
        """The name of the log, and of the lease that `exclusive` acquires."""
        return self._conversations.name(self.session_id)

    @property
    def lease(self) -> Lease | None:
        """The lease of `exclusive`, in the session that it yields."""
        return self._conversations.held

    def replies(self, *, cipher: Cipher | None = None) -> AsyncReplies:
        """The streamed replies of this conversation. `cipher`, such as a Fernet, encrypts them and the pending
        messages. A conversation in an EncryptedSession needs one."""
        return self._conversations.replies(self.name, question, cipher=cipher, is_encrypted=is_encrypted)

    @asynccontextmanager
    async def exclusive(
        self,
        *,
        wait: float = inf,
        lease_ttl: float = 15.0,
        owner: str | None = None,
        on_lost: Callable[[Lease], object] | None = None,
        if_exists: bool = False,
    ) -> AsyncIterator[Self]:
        """Holds the conversation, and yields the session to run with. Raises LeaseHeld if another run still holds it
        after `wait` seconds. If the lease is lost, writes fail, the body is cancelled, and LeaseLost is raised.

        With `if_exists`, a conversation that was deleted or has expired raises SessionChanged before the body runs."""
        holding = self._conversations.exclusive(self.name, wait=wait, lease_ttl=lease_ttl, owner=owner, on_lost=on_lost)
        async with holding as held:
            session = copy(self)
            session._conversations = held
            session._holder = asyncio.current_task()
            if if_exists and await session._in_turn(lambda log: log.load(0)) is None:
                raise changed(f"hold session {self.name}", None)
            yield session

    async def get_items(self, limit: int | None = None) -> list[TResponseInputItem]:
        """All items, or the last `limit`, oldest first."""
        last = resolve_session_limit(limit, self.session_settings)
        is_reported = internals.report_window(self, last)

        async def read(log: Conversation) -> list[Any]:
            self._basis = self._basis.before_read(
                log._head, None if self._job_append else internals.compaction(), limit
            )
            view = await log.load(None if last is None else max(last, 0))
            items = (view.data() if view else []) + deepcopy(self._buffered)
            return items if last is None else items[max(len(items) - last, 0) :]

        items = await self._in_turn(read)
        dropped = [] if is_reported or last == limit else orphans(items)
        return [each for each in items if each not in dropped] if dropped else items

    async def add_items(self, items: list[TResponseInputItem]) -> None:
        """Appends all of them or none. Raises SessionChanged if the log has vanished since it was read, or since the
        run paused."""
        if self._compaction is not None and self._compaction is internals.compaction():
            self._compaction = None
            await self._compact(items)
        elif items and self._job_append:
            await self._job_append(items)
        elif items and internals.is_resumed_run():
            await self._mutate(lambda log: _append_resumed(log, items))
        elif items:
            await self._mutate(lambda log: log.write(append=items))

    async def replace_items(self, items: list[TResponseInputItem]) -> None:
        """Replaces the history atomically at any size, and keeps its state and TTL. A failure leaves it intact."""
        await self._replace(lambda log, checkpoint: log.replace(items, checkpoint))

    async def pop_item(self) -> TResponseInputItem | None:
        """Removes and returns the newest item. Under an EncryptedSession with a wrong key, raises InvalidToken."""
        cipher = internals.calling_cipher()

        def check(entry: Entry) -> None:
            match entry.data:
                case {"__enc__": 1, "payload": str(token)} if cipher:
                    cipher.extract_timestamp(token.encode(errors="replace"))

        entry = await self._mutate(lambda log: log.pop(check))
        return None if entry is None else entry.data

    async def clear_session(self) -> None:
        """Deletes the log, with its replies and its paused run."""
        if not internals.is_replacing():
            await self._mutate(self._delete_log)
        elif internals.is_result_empty():
            await self._compact([])
        else:
            # A compaction that cannot use the hooks clears and then adds. That becomes one write.
            self._compaction = internals.compaction()

    def close(self) -> Awaitable[None]:
        """Does nothing, since the client owns the connections. Awaiting it is optional, as the SDK's stores differ."""
        return _Closed()

    async def _delete_log(self, log: Conversation) -> None:
        if self._basis.may_hide_items(log._head):
            raise changed(f"clear session {log.name}", log._head and log._head[0])
        await log.delete()

    async def _compact(self, items: list[TResponseInputItem]) -> None:
        basis = None if self._buffered else self._basis.head
        await self._replace(lambda log, checkpoint: log.compact(items, checkpoint, basis))

    async def _compact_directly(self, items: list[TResponseInputItem]) -> bool:
        """False makes the SDK use the public methods."""
        if not self._is_customized:
            await self._compact(items)
        return not self._is_customized

    async def _suffix_to_compact(
        self, limit: int, *, prune_prefix: Callable[[TResponseInputItem], bool] | None = None, **unknown: object
    ) -> Any:
        """The last `limit` items, and a function that replaces those from a position on unless the log has changed.
        It also drops the oldest items while `prune_prefix` is true of them."""
        if unknown or self._is_customized or self._buffered or not internals.is_compacted_directly(self):
            return None
        view = await self._in_turn(lambda log: log.load(limit + 1))
        if view is None:
            return None
        run = asyncio.current_task()
        is_complete = len(view.rows) <= limit
        rows = list(filter(is_message, view.rows if is_complete else view.rows[1:]))

        async def replace(
            log: Conversation, index: int, items: list[TResponseInputItem], checkpoint: Checkpoint
        ) -> bool:
            if prune_prefix is not None and index > 0 and (whole := await log.load()):
                older = [row for row in whole.rows if row["index"] < index]
                kept = list(dropwhile(lambda row: is_message(row) and prune_prefix(data_of(row)), older))
                if len(kept) < len(older) and all(map(is_message, kept)):
                    pruned = [*(Message(data_of(row), row.get("id")) for row in kept), *items]
                    return await log.replace_if_unchanged(view, 0, pruned, checkpoint)
            return await log.replace_if_unchanged(view, index, items, checkpoint)

        async def replace_suffix(start: int, items: list[TResponseInputItem]) -> bool:
            if not 0 <= start < len(rows):
                return False
            index = rows[start]["index"]
            return await self._replace(lambda log, checkpoint: replace(log, index, items, checkpoint), run)

        return internals.snapshot(items=list(map(data_of, rows)), complete=is_complete, replace_suffix=replace_suffix)

    @property
    def _claim(self) -> Claim | str | None:
        return self._conversations.lease_of(self.session_id)

    @property
    def _is_customized(self) -> bool:
        """True if a subclass or a patch may transform the items, which the hooks would bypass."""
        methods = ("get_items", "add_items", "clear_session")
        return any(
            name in vars(self) or getattr(type(self), name) is not getattr(RaftdSession, name) for name in methods
        )

    async def _replace(
        self, operation: Callable[[Conversation, Checkpoint], Awaitable[T]], run: asyncio.Task[Any] | None = None
    ) -> T:
        """The SDK shields a replacement from cancellation. Staging can take seconds, so it polls the waiting tasks."""
        requests = {task: task.cancelling() for task in (asyncio.current_task(), self._holder, run) if task}

        def checkpoint() -> None:
            if any(task.cancelling() > count for task, count in requests.items()):
                raise asyncio.CancelledError

        return await self._mutate(lambda log: operation(log, checkpoint))

    async def _mutate(self, operation: Callable[[Conversation], Awaitable[T]]) -> T:
        async def flush_and_run(log: Conversation) -> T:
            if self._buffered:
                await log.write(append=self._buffered)
                self._buffered = []
            try:
                return await operation(log)
            finally:
                self._basis = Basis()

        return await await_session_mutation(self._in_turn(flush_and_run))

    async def _in_turn(self, operation: Callable[[Conversation], Awaitable[T]]) -> T:
        name = self.name
        async with self._conversations.turn(name):
            return await operation(self._conversations.log(name, self.session_id))


internals.install_hooks(RaftdSession)


async def _append_resumed(log: Conversation, items: list[Any]) -> None:
    """Raises SessionChanged if the log is gone, or lacks a tool call whose output is among the items."""
    view = await log.load(None if orphans(items) else 0)
    if view is None or any(each in items for each in orphans([*view.data(), *items])):
        raise SessionChanged(
            f"write to session {log.name}: the conversation in which this run paused was deleted, has expired or was "
            "replaced. Nothing was changed: discard the run's state, and start a new run.",
            revision=None if view is None else view.revision,
        )
    await log.write(append=items)
