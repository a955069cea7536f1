"""Sessions of the OpenAI Agents SDK in a copy. A store is a function that returns the session for an id."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any, NoReturn

from .._adapters.conversations import Conversation
from .._adapters.copying.parts import Part, Parts
from .._adapters.copying.stores import Stores
from .._adapters.digests import digest
from ._basis import ALL_ITEMS
from ._session import RaftdSession


class OpenAISessions(Stores):
    async def all_ids(self) -> NoReturn:
        raise TypeError("sessions of the OpenAI Agents SDK cannot be listed: pass their ids")

    async def read_source(self, name: Any) -> Parts:
        return await self.read(self.source(name), name)

    @asynccontextmanager
    async def open_target(self, name: Any) -> AsyncIterator[Any]:
        """The function may give two conversations the same id. The second then has a conflict."""
        session = self.target(name)
        async with self.lock(session.session_id):
            yield session

    async def read(self, session: Any, name: Any) -> Parts:
        items = await session.get_items(ALL_ITEMS)
        return {digest(index, item): Part(None, item) for index, item in enumerate(items)}

    async def write(self, session: Any, name: Any, parts: Parts, present: Parts, replaces: bool) -> None:
        items = [part.value for part in parts.values()]

        async def write_unless_changed(log: Conversation) -> None:
            if replaces:
                await log.compact(items, lambda: None)
            else:
                await log.write(append=items, if_revision=log._head[0] if log._head else 0)

        if isinstance(session, RaftdSession) and not session._is_customized:
            return await session._in_turn(write_unless_changed)
        if replaces:
            await session.clear_session()
        await session.add_items(items)
