"""The connections of a client for programs without asyncio."""

import ssl
from functools import partial
from os import getpid
from threading import Lock

from .._pool import Pool
from .connections import Connection


class Ticket:
    """An event that is set and awaited once. It is much cheaper than `threading.Event`."""

    def __init__(self) -> None:
        lock = Lock()
        lock.acquire()
        self.set = lock.release
        self.wait = lock.acquire


class Pools:
    """A pool for each process: a forked one would take the answers of the other."""

    def __init__(self, certificates: ssl.SSLContext):
        self._connection = partial(Connection, certificates)
        self._own = (getpid(), Pool(self._connection))
        self.is_closed = False

    def get(self) -> Pool[Connection]:
        """The pool of this process."""
        if self.is_closed:
            raise RuntimeError("the client is closed: create a new one")
        process, pool = self._own
        if process != getpid():
            pool = Pool(self._connection)
            self._own = (getpid(), pool)
        return pool

    def close(self) -> None:
        self.is_closed = True
        process, pool = self._own
        if process == getpid():
            pool.close()
