"""The OpenAI Agents SDK on raftd: RaftdSession keeps the history of one conversation."""

from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from copy import copy
from math import inf
from typing import Any, Self, TypeVar

try:
    from agents import TResponseInputItem
    from agents.memory import SessionSettings, await_session_mutation, coerce_session_settings, resolve_session_limit
except ImportError as error:
    raise ImportError("raftd.openai_agents needs the OpenAI Agents SDK: pip install 'raftd[openai-agents]'") from error

from . import AsyncClient, Lease
from ._conversations import Conversation, Conversations, LeaseSource

__all__ = ["RaftdSession"]

T = TypeVar("T")


class RaftdSession:
    """An `agents.memory.Session` in one session log, which expires `ttl` seconds after its last write.

    With `lease` every write depends on a lease: give a Lease, its claim, or a function of the session id. A write that
    has begun is completed before its caller is cancelled."""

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

    def __repr__(self) -> str:
        return f"RaftdSession({self.session_id!r})"

    @property
    def name(self) -> str:
        """The name of the log, and of the lease that `exclusive` acquires."""
        return self._conversations.name(self.session_id)

    @property
    def lease(self) -> Lease | None:
        """The lease of `exclusive`, in the session that it yields."""
        return self._conversations.held

    @asynccontextmanager
    async def exclusive(
        self,
        *,
        wait: float = inf,
        lease_ttl: float = 15.0,
        owner: str | None = None,
        on_lost: Callable[[Lease], object] | None = None,
    ) -> AsyncIterator[Self]:
        """Holds the conversation, and yields the session to run with. Raises LeaseHeld if another run still holds it
        after `wait` seconds. If the lease is lost, writes fail, the body is cancelled, and LeaseLost is raised."""
        holding = self._conversations.exclusive(self.name, wait=wait, lease_ttl=lease_ttl, owner=owner, on_lost=on_lost)
        async with holding as held:
            session = copy(self)
            session._conversations = held
            yield session

    async def get_items(self, limit: int | None = None) -> list[TResponseInputItem]:
        """All items, or the last `limit`, oldest first."""
        limit = resolve_session_limit(limit, self.session_settings)
        view = await self._in_turn(lambda log: log.load(None if limit is None else max(limit, 0)))
        return [] if view is None else view.data()

    async def add_items(self, items: list[TResponseInputItem]) -> None:
        """Appends all of them or none. Raises SessionChanged if the log has vanished since it was read."""
        if items:
            await await_session_mutation(self._in_turn(lambda log: log.write(append=items)))

    async def replace_items(self, items: list[TResponseInputItem]) -> None:
        """Replaces the history in one write, so that no crash leaves it empty."""
        await await_session_mutation(self._in_turn(lambda log: log.write(truncate=0, append=items)))

    async def pop_item(self) -> TResponseInputItem | None:
        """Removes and returns the newest item."""
        entry = await await_session_mutation(self._in_turn(Conversation.pop))
        return None if entry is None else entry.data

    async def clear_session(self) -> None:
        """Deletes the log."""
        await await_session_mutation(self._in_turn(Conversation.delete))

    async def _in_turn(self, operation: Callable[[Conversation], Awaitable[T]]) -> T:
        name = self.name
        async with self._conversations.turn(name):
            return await operation(self._conversations.log(name, self.session_id))
