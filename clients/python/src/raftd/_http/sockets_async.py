"""A TCP socket on asyncio. Its methods raise OSError, which includes TimeoutError."""

import asyncio
import select
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from os import getpid
from threading import local
from typing import Self, cast

from .connecting_async import connect
from .deadlines import Deadline
from .network import Origin

MAX_BUFFERED_BYTES = 256 * 1024
"""Beyond this, a slow consumer makes the server wait."""
LARGE_WRITE_BYTES = 32 * 1024


class Socket:
    """The event loop refers only to the protocol, so an abandoned socket is collected, and closes its connection."""

    def __init__(self, protocol: "_Protocol"):
        self._protocol = protocol
        self._process = getpid()

    def __del__(self) -> None:
        # A forked process shares the selector with its parent. RuntimeError: the loop is closed.
        if not self._protocol.has_ended and self._process == getpid():
            with suppress(RuntimeError):
                self._protocol.loop.call_soon_threadsafe(self._protocol.abort)

    @classmethod
    async def connect(cls, origin: Origin, deadline: Deadline) -> Self:
        async def attempt(address: str) -> Self:
            _, protocol = await asyncio.get_running_loop().create_connection(_Protocol, address, origin.port)
            return cls(protocol)

        return await connect(origin, attempt, deadline)

    def has_input(self) -> bool:
        """It also asks the kernel, since the loop may not have run for a while."""
        protocol = self._protocol
        return bool(protocol.received or protocol.has_ended or protocol.transport.is_closing() or protocol.poll())

    async def write(self, data: bytes, deadline: Deadline) -> None:
        protocol = self._protocol
        if len(data) >= LARGE_WRITE_BYTES:
            # Lets the loop read an early response, which asyncio would discard after a failed write.
            await asyncio.sleep(0)
            if self.has_input():
                await asyncio.sleep(0)
        if protocol.has_ended or protocol.transport.is_closing():
            raise BrokenPipeError
        protocol.transport.write(data)
        while protocol.is_congested and not protocol.has_ended:
            await protocol.change(deadline.timeout())

    async def read(self, deadline: Deadline) -> bytes:
        """Empty at the EOF."""
        protocol = self._protocol
        while not protocol.received:
            if protocol.error is not None:
                raise protocol.error
            if protocol.has_ended:
                return b""
            await protocol.change(deadline.timeout())
        data = protocol.received
        protocol.received = b""
        if len(data) > MAX_BUFFERED_BYTES and not protocol.has_ended:
            protocol.transport.resume_reading()
        return data

    def close(self) -> None:
        # The garbage collector may end a suspended call in a forked process, or after its loop.
        if self._process == getpid() and not self._protocol.loop.is_closed():
            self._protocol.abort()


class _ReadBuffer(local):
    """Shared by the sockets of a thread. Otherwise asyncio allocates 256 KiB for each read, which can take an mmap."""

    def __init__(self) -> None:
        self.view = memoryview(bytearray(MAX_BUFFERED_BYTES))


_read_buffer = _ReadBuffer()


class _Protocol(asyncio.BufferedProtocol):
    def __init__(self) -> None:
        self.loop = asyncio.get_running_loop()
        self.received = b""
        self.is_congested = False
        self.has_ended = False
        self.error: Exception | None = None
        self._waiter: asyncio.Future[None] = self.loop.create_future()
        self._waiter.set_result(None)
        self._timer: asyncio.TimerHandle | None = None
        self._timer_end = 0.0

    def change(self, timeout: float) -> asyncio.Future[None]:
        """Completes with the next event, or after the timeout.

        It may complete early: the timer of an earlier wait is kept, which is cheaper than one for each request."""
        if not self._waiter.done():
            raise RuntimeError("another task is already reading from this stream")
        end = self.loop.time() + timeout
        if self._timer is None or end < self._timer_end:
            self._cancel_timer()
            self._timer = self.loop.call_at(end, self._on_timer)
            self._timer_end = end
        self._waiter = self.loop.create_future()
        return self._waiter

    def abort(self) -> None:
        if not self.has_ended:
            self.connection_lost(ConnectionAbortedError("the connection was closed"))
            self.transport.abort()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.Transport, transport)
        self.poll = _input_check(transport.get_extra_info("socket").fileno())

    def get_buffer(self, size_hint: int) -> memoryview:
        return _read_buffer.view

    def buffer_updated(self, size: int) -> None:
        self.received += _read_buffer.view[:size]
        if len(self.received) > MAX_BUFFERED_BYTES:
            self.transport.pause_reading()
        self._wake()

    def eof_received(self) -> None:
        # A graceful close would wait until the server has read all that is buffered.
        self.connection_lost(None)
        self.loop.call_soon(self.transport.abort)

    def connection_lost(self, error: Exception | None) -> None:
        if not self.has_ended:
            self.has_ended = True
            self.error = error
            self._cancel_timer()
            self._wake()

    def pause_writing(self) -> None:
        self.is_congested = True

    def resume_writing(self) -> None:
        self.is_congested = False
        self._wake()

    def _on_timer(self) -> None:
        self._timer = None
        self._wake()

    def _cancel_timer(self) -> None:
        if self._timer is not None:
            self._timer.cancel()

    def _wake(self) -> None:
        if not self._waiter.done():
            self._waiter.set_result(None)


def _input_check(descriptor: int) -> Callable[[], object]:
    """A function whose result is true if the kernel has data or an EOF."""
    # Only a fallback, since select() rejects descriptors from 1024 on.
    if not hasattr(select, "poll"):
        return lambda: select.select([descriptor], [], [], 0)[0]
    poller = select.poll()
    poller.register(descriptor, select.POLLIN)
    return partial(poller.poll, 0)
