"""The connections of a client for programs without asyncio."""

import ssl
import threading
from functools import partial
from os import getpid

from .._base.patching import green_sleep, has_green_sockets
from .connections import Connection
from .pool import Pool

POLL_SECONDS = 0.005


class Ticket:
    """An event that is set and awaited once. It is much cheaper than `threading.Event`."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._lock.acquire()
        self.set = self._lock.release

    def wait(self) -> None:
        while not self._lock.acquire(False):
            if not (has_green_sockets() and type(self._lock).__module__ == "_thread"):
                self._lock.acquire()
                return
            # Sockets are patched but locks are not, so the lock would block the calls that can release it.
            green_sleep(POLL_SECONDS)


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
