"""The entries of one session log as they are appended."""

import asyncio
from typing import Self

from .._core.nodes import FIRST_PAUSE_SECONDS
from .._core.steps import Send, Step
from .._core.streams_async import Stream
from .._core.transport_async import AsyncTransport
from .._http.lanes import Lane
from .following import FollowedEntry, Following
from .sessions import Closure


class AsyncFollower:
    """The entries of one log, in order and each once. It fails over to another node when its node fails.

    It starts when its `with` block is entered or its first entry is requested. After Unavailable or WriterLost, you can
    continue iterating without losing an entry."""

    def __init__(self, transport: AsyncTransport, following: Following):
        self._transport = transport
        self._following = following
        self._stream = Stream(transport)

    async def __aenter__(self) -> Self:
        while not self._following.has_begun:
            self._following.check()
            await self._receive()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    @property
    def closed(self) -> Closure | None:
        """How the log was closed. None until its end is reached."""
        return None if self._following.entries else self._following.closure

    async def close(self) -> None:
        """Closes the connection, not the log. Leaving a `with` block or reaching the end also does."""
        self._stream.close()

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> FollowedEntry:
        while not self._following.entries:
            self._following.check()
            if self._following.closure is not None:
                raise StopAsyncIteration
            await self._receive()
        return self._following.entries.popleft()

    async def _take(self) -> list[FollowedEntry] | None:
        """All entries that have arrived, after at most one read. None at the end of a complete log."""
        following = self._following
        if not following.entries:
            following.check()
            if following.closure is not None:
                return None
            await self._receive()
        entries = list(following.entries)
        following.entries.clear()
        return entries

    async def _receive(self) -> None:
        if not self._stream.is_open:
            await self._transport.run(self._transport.cluster.attempts(self._following.call()), self._open)
        elif received := await self._stream.receive():
            self._following.take(received)
        if self._following.has_ended:
            await self.close()
        elif not self._stream.is_open:
            await asyncio.sleep(FIRST_PAUSE_SECONDS)

    async def _open(self, step: Step) -> object:
        if not isinstance(step, Send) or step.request.lane is not Lane.WATCH:
            return await self._transport.execute(step)
        return await self._stream.open(step)
