"""The connections and queues of one process and event loop. It does no I/O: its callers close what it discards.

It replaces httpcore's pool, whose work for each request grows with the number of connections and waiting requests."""

from collections.abc import Callable
from threading import RLock
from typing import Generic, Protocol, TypeVar
from weakref import WeakSet

import httpcore

from ._clock import now
from ._queues import LIMITS, Queue

IDLE_SECONDS = 30.0
"""The time after which an idle connection is no longer used."""
MOST_IDLE = 64


class Reusable(Protocol):
    def can_handle_request(self, origin: httpcore.Origin) -> bool: ...

    def is_available(self) -> bool: ...

    def has_expired(self) -> bool: ...


C = TypeVar("C", bound=Reusable)


class Pool(Generic[C]):
    def __init__(self, connect: Callable[[httpcore.Origin], C]):
        self.queues = {lane: Queue(limit, now) for lane, limit in LIMITS.items()}
        self._connect = connect
        self._lock = RLock()
        self._all: WeakSet[C] = WeakSet()
        self._idle: list[C] = []
        """The most recently used one is last."""
        self._expired: list[C] = []
        self._is_closed = False

    def take(self, origin: httpcore.Origin) -> C:
        """An idle connection, or a new one that connects with its first request."""
        with self._lock:
            for connection in self._idle[::-1]:
                if connection.can_handle_request(origin):
                    self._idle.remove(connection)
                    if not connection.has_expired():
                        return connection
                    self._expired.append(connection)
            connection = self._connect(origin)
            self._all.add(connection)
            return connection

    def give_back(self, connection: C) -> list[C]:
        """Returns the connections to close."""
        with self._lock:
            discarded, self._expired = self._expired, []
            if connection.is_available() and not self._is_closed:
                self._idle.append(connection)
            else:
                discarded.append(connection)
            while self._idle and (len(self._idle) > MOST_IDLE or self._idle[0].has_expired()):
                discarded.append(self._idle.pop(0))
            return discarded

    def close(self) -> list[C]:
        """Returns the connections to close, including those in use."""
        with self._lock:
            self._is_closed = True
            self._idle.clear()
            return list(self._all)
