"""Connections whose waits end with the attempt that they are for."""

import ssl
from collections.abc import Iterable
from typing import Any

import httpcore

from .._deadlines import time_left

PIECE_SIZE = 64 * 1024
"""The bytes written between two looks at the time. A blocking socket begins its time-out anew whenever it gets on."""


class TimedStream(httpcore.AsyncNetworkStream):
    """A connection."""

    def __init__(self, stream: httpcore.AsyncNetworkStream):
        self._stream = stream

    async def read(self, max_bytes: int, timeout: float | None = None) -> bytes:
        return await self._stream.read(max_bytes, time_left(timeout, httpcore.ReadTimeout))

    async def write(self, buffer: bytes, timeout: float | None = None) -> None:
        for start in range(0, len(buffer), PIECE_SIZE):
            await self._stream.write(buffer[start : start + PIECE_SIZE], time_left(timeout, httpcore.WriteTimeout))

    async def aclose(self) -> None:
        await self._stream.aclose()

    async def start_tls(
        self, ssl_context: ssl.SSLContext, server_hostname: str | None = None, timeout: float | None = None
    ) -> httpcore.AsyncNetworkStream:
        time = time_left(timeout, httpcore.ConnectTimeout)
        return TimedStream(await self._stream.start_tls(ssl_context, server_hostname, time))

    def get_extra_info(self, info: str) -> Any:
        return self._stream.get_extra_info(info)


class TimedBackend(httpcore.AsyncNetworkBackend):
    """Makes such connections."""

    def __init__(self, backend: httpcore.AsyncNetworkBackend):
        self._backend = backend

    async def connect_tcp(
        self,
        host: str,
        port: int,
        timeout: float | None = None,
        local_address: str | None = None,
        socket_options: Iterable[httpcore.SOCKET_OPTION] | None = None,
    ) -> httpcore.AsyncNetworkStream:
        time = time_left(timeout, httpcore.ConnectTimeout)
        return TimedStream(await self._backend.connect_tcp(host, port, time, local_address, socket_options))
