"""The connection of a watch or a follower, which is outside the limits on calls."""

from collections.abc import AsyncIterator
from dataclasses import dataclass

import httpcore

from .._attempts import Reply, Send
from .._changes import SILENCE_SECONDS
from .._encodings import encoding_of, unreadable
from .._nodes import Node
from .._pool import Pool
from .._wire import FAILURES, answer_of, failure_of, request_of
from .cancellation import shielded
from .pools import Connection
from .transport import AsyncTransport, give_back


@dataclass
class _Open:
    node: Node
    pool: Pool[Connection]
    connection: Connection
    response: httpcore.Response
    parts: AsyncIterator[bytes]


_elsewhere: list[_Open] = []
"""Responses of another process or event loop: to collect them would close them there."""


class Stream:
    """At most one open response at a time."""

    def __init__(self, transport: AsyncTransport):
        self._transport = transport
        self._open: _Open | None = None

    @property
    def is_open(self) -> bool:
        return self._own() is not None

    async def open(self, step: Send) -> Reply:
        """Returns only the head of a response with status 200."""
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
            self._open = _Open(step.node, pool, connection, response, response.aiter_stream())
            return head
        except FAILURES as error:
            return failure_of(error)
        finally:
            if self._open is None:
                await give_back(pool, connection)

    async def receive(self) -> bytes:
        """Empty if the response has ended, broken or fallen silent. Other nodes are then preferred."""
        if (current := self._own()) is None:
            return b""
        try:
            received = await anext(current.parts, b"")
        except FAILURES:
            received = b""
        if not received:
            await self.close()
            self._transport.cluster.failed(current.node)
        return received

    async def close(self) -> None:
        if (current := self._own()) is not None:
            self._open = None
            with shielded():
                await current.response.aclose()
                await give_back(current.pool, current.connection)

    def _own(self) -> _Open | None:
        if self._open is not None and self._open.pool is not self._transport.pools.get():
            _elsewhere.append(self._open)
            self._open = None
        return self._open
