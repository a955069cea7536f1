"""Changes as they happen."""

from collections.abc import AsyncIterator
from dataclasses import dataclass, replace
from typing import Generic, Self

import httpcore

from .._attempts import Reply, Send
from .._changes import READINESS, SILENCE_SECONDS, Changes
from .._encodings import encoding_of, unreadable
from .._events import E
from .._messages import Answer
from .._nodes import Node
from .._pool import Pool
from .._queues import Lane
from .._wire import FAILURES, answer_of, failure_of, request_of
from .pools import Connection
from .transport import AsyncTransport, give_back


@dataclass
class _Stream:
    node: Node
    pool: Pool[Connection]
    connection: Connection
    response: httpcore.Response
    parts: AsyncIterator[bytes]


_elsewhere: list[_Stream] = []
"""Streams of another process or event loop: to collect them would close them there."""


class AsyncWatch(Generic[E]):
    """An ordered stream of changes, each delivered once. It fails over to another node when its node fails.

    Without `from_revision`, it starts when its `with` block is entered or its first event is requested. After
    Unavailable, you can continue iterating without losing a change. A forked process continues independently of its
    parent."""

    def __init__(self, transport: AsyncTransport, changes: Changes[E]):
        self._transport = transport
        self._changes = changes
        self._stream: _Stream | None = None

    async def __aenter__(self) -> Self:
        while not self._changes.has_begun:
            await self._receive()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Closes the watch. Leaving a `with` block also does."""
        stream = self._own_stream()
        if stream is not None:
            self._stream = None
            await stream.response.aclose()
            await give_back(stream.pool, stream.connection)

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> E:
        while not self._changes.events:
            await self._receive()
        return self._changes.events.popleft()

    def _own_stream(self) -> _Stream | None:
        if self._stream is not None and self._stream.pool is not self._transport.pools.get():
            _elsewhere.append(self._stream)
            self._stream = None
        return self._stream

    async def _receive(self) -> None:
        """Takes what comes next, or finds another node."""
        while (stream := self._own_stream()) is None:
            await self._transport.carry_out(self._transport.cluster.attempts(self._changes.call()), self._open)
        try:
            received = await anext(stream.parts, b"")
        except FAILURES:
            received = b""
        if received:
            self._changes.take(received)
        else:
            await self.close()
            self._transport.cluster.failed(stream.node)

    async def _open(self, step: Send) -> Reply:
        if step.request.lane is not Lane.WATCH:
            return await self._transport.send(step)
        # A silent node would take too long, and one without a majority would have nothing to tell.
        readiness = await self._transport.send(replace(step, request=READINESS))
        if not isinstance(readiness, Answer) or readiness.status != 200:
            return readiness
        pool = self._transport.pools.get()
        request = request_of(step, self._transport.cluster.access.headers, SILENCE_SECONDS)
        connection = pool.take(request.url.origin)
        try:
            response = await connection.handle_async_request(request)
            if response.status != 200:
                return answer_of(response, await response.aread())
            head = answer_of(response, b"")
            if encoding := encoding_of(head.headers):
                raise unreadable(encoding)
            self._stream = _Stream(step.node, pool, connection, response, response.aiter_stream())
            return head
        except FAILURES as error:
            return failure_of(error)
        finally:
            if self._stream is None:
                await give_back(pool, connection)
