"""The connections of a client for programs with asyncio."""

import asyncio
import ssl
from functools import partial
from os import getpid

from .._base.tasks_async import shielded
from .connections_async import Connection
from .pool import Pool


class Ticket:
    """An event that is set and awaited once. It is cheaper than `asyncio.Event`."""

    def __init__(self) -> None:
        self._admission: asyncio.Future[None] = asyncio.Future()

    def set(self) -> None:
        if not self._admission.done():
            self._admission.set_result(None)

    def wait(self) -> asyncio.Future[None]:
        return self._admission


class Pools:
    """A pool for each event loop of each process: connections work in no other."""

    def __init__(self, certificates: ssl.SSLContext):
        self._connection = partial(Connection, certificates)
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
            pool.close()
            # The loop closes the sockets in its next iteration.
            with shielded():
                await asyncio.sleep(0)
