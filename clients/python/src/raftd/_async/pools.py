"""The connections of a client for programs with asyncio."""

import asyncio
import ssl
from os import getpid

import httpcore

from .._pool import IDLE_SECONDS, Pool
from .connections import TimedBackend

Connection = httpcore.AsyncHTTPConnection
Ticket = asyncio.Event


class Pools:
    """A pool for each event loop of each process: connections work in no other."""

    def __init__(self, certificates: ssl.SSLContext):
        self._certificates = certificates
        self._pools: dict[asyncio.AbstractEventLoop, Pool[Connection]] = {}
        self._process = getpid()
        self.is_closed = False

    def get(self) -> Pool[Connection]:
        """The pool of the running loop."""
        if self.is_closed:
            raise RuntimeError("the client is closed: create a new one")
        if self._process != getpid():
            self._process, self._pools = getpid(), {}
        loop = asyncio.get_running_loop()
        if loop not in self._pools:
            for other in list(self._pools):
                if other.is_closed():
                    self._pools.pop(other, None)
            self._pools[loop] = Pool(self._connection)
        return self._pools[loop]

    async def aclose(self) -> None:
        """Closes the pool of the running loop. Those of others end with their loops."""
        self.is_closed = True
        pool = self._pools.pop(asyncio.get_running_loop(), None)
        self._pools.clear()
        if pool is not None and self._process == getpid():
            for connection in pool.close():
                await connection.aclose()

    def _connection(self, origin: httpcore.Origin) -> Connection:
        backend = TimedBackend(httpcore.AnyIOBackend())
        return Connection(origin, self._certificates, keepalive_expiry=IDLE_SECONDS, network_backend=backend)
