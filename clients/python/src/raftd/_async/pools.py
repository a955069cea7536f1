"""The connections of a client for programs with asyncio."""

import asyncio
import ssl
from os import getpid

import httpcore

from .connections import TimedBackend

IDLE_SECONDS = 30.0
"""The time after which a connection without work is closed."""


class Pools:
    """A pool for each event loop of each process: connections work in no other."""

    def __init__(self, certificates: ssl.SSLContext):
        self._certificates = certificates
        self._pools: dict[asyncio.AbstractEventLoop, httpcore.AsyncConnectionPool] = {}
        self._process = getpid()
        self.is_closed = False

    def get(self) -> httpcore.AsyncConnectionPool:
        """The pool of the running loop."""
        if self.is_closed:
            raise RuntimeError("the client is closed: make a new one")
        if self._process != getpid():
            self._process, self._pools = getpid(), {}
        loop = asyncio.get_running_loop()
        if loop not in self._pools:
            for other in list(self._pools):
                if other.is_closed():
                    self._pools.pop(other, None)
            self._pools[loop] = httpcore.AsyncConnectionPool(
                self._certificates,
                max_connections=None,
                keepalive_expiry=IDLE_SECONDS,
                network_backend=TimedBackend(httpcore.AnyIOBackend()),
            )
        return self._pools[loop]

    async def aclose(self) -> None:
        """Closes the pool of the running loop. Those of others end with their loops."""
        self.is_closed = True
        pool = self._pools.pop(asyncio.get_running_loop(), None)
        self._pools.clear()
        if pool is not None and self._process == getpid():
            await pool.aclose()
