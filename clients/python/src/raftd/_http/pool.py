"""The connections and queues of one process and event loop."""

import _thread
from collections.abc import Callable
from typing import Generic, Protocol, TypeVar
from weakref import WeakSet

from .._base.clock import now
from .lanes import LIMITS, Queue
from .network import Origin

IDLE_SECONDS = 30.0
"""The time after which an idle connection is no longer used."""
MOST_IDLE = 64


class Reusable(Protocol):
    origin: Origin

    def is_reusable(self) -> bool: ...

    def is_stale(self) -> bool: ...

    def close(self) -> None: ...


C = TypeVar("C", bound=Reusable)


class Pool(Generic[C]):
    def __init__(self, connect: Callable[[Origin], C]):
        self.queues = {lane: Queue(limit, now) for lane, limit in LIMITS.items()}
        self._connect = connect
        # Never green: no green thread yields while it holds this, and native threads may share the client.
        self._lock = _thread.RLock()
        self._all: WeakSet[C] = WeakSet()
        self._idle: list[tuple[C, float]] = []
        """Each with the time at which it expires. The most recently used one is last."""
        self._is_closed = False

    def take(self, origin: Origin) -> C:
        """An idle connection, or a new one that connects with its first request."""
        with self._lock:
            for idle in self._idle[::-1]:
                connection, expiry = idle
                if connection.origin == origin:
                    self._idle.remove(idle)
                    if now() < expiry and not connection.is_stale():
                        return connection
                    connection.close()
            connection = self._connect(origin)
            self._all.add(connection)
            return connection

    def give_back(self, connection: C) -> None:
        time = now()
        with self._lock:
            if connection.is_reusable() and not self._is_closed:
                self._idle.append((connection, time + IDLE_SECONDS))
            else:
                connection.close()
            while self._idle and (len(self._idle) > MOST_IDLE or self._idle[0][1] <= time):
                self._idle.pop(0)[0].close()

    def discard(self, origin: Origin) -> None:
        """Closes its idle connections after a failure. If a proxy has dropped them, each would cost an attempt."""
        with self._lock:
            for idle in [each for each in self._idle if each[0].origin == origin]:
                self._idle.remove(idle)
                idle[0].close()

    def close(self) -> None:
        """Closes all connections, including those in use."""
        with self._lock:
            self._is_closed = True
            for connection in list(self._all):
                connection.close()
            # Last, since nothing else keeps an idle connection in the weak set.
            self._idle.clear()
