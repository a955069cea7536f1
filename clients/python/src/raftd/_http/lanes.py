"""Limits the calls in flight. Each kind of call has its own queue, so a slow kind cannot hold up another."""

import _thread
from collections import OrderedDict
from collections.abc import Callable
from enum import IntEnum, auto
from functools import partial
from math import inf
from typing import Protocol

from .._base.errors import RaftdError, Unavailable


class Lane(IntEnum):
    """A kind of call."""

    CALL = auto()
    SMALL_UPLOAD = auto()
    UPLOAD = auto()
    DOWNLOAD = auto()
    RELEASE = auto()
    RENEWAL = auto()
    WATCH = auto()


LIMITS: dict[Lane, float] = {
    Lane.CALL: 32,
    Lane.SMALL_UPLOAD: 16,
    Lane.UPLOAD: 8,
    Lane.DOWNLOAD: 16,
    Lane.RELEASE: 8,
    # These never queue. A program has at most one in flight for each of its leases and watches.
    Lane.RENEWAL: inf,
    Lane.WATCH: inf,
}


class Ticket(Protocol):
    """An event of `threading` or `asyncio`, which is set when its call is admitted."""

    def set(self) -> None: ...


class Queue:
    """Admits calls in order of arrival.

    Queueing is free while the calls ahead get responses. Once they fail as Unavailable, the time since the last
    response counts against the timeout of those that wait. So a dead cluster fails the whole queue within one timeout,
    and no waiting call needs a timer."""

    def __init__(self, limit: float, clock: Callable[[], float]):
        self._limit = limit
        self.clock = clock
        # Reentrant, since finalizers and signal handlers may use the client. Never green, as in Pool.
        self._lock = _thread.RLock()
        self._admitted: set[Ticket] = set()
        self._waiting: OrderedDict[Ticket, None] = OrderedDict()
        self._last_response = -inf
        self._is_failing = False

    def joined(self, ticket: Ticket) -> "Place":
        return Place(self, ticket)

    def enter(self, ticket: Ticket) -> bool:
        """True if the call is admitted without queueing."""
        with self._lock:
            if self._waiting or len(self._admitted) >= self._limit:
                self._waiting[ticket] = None
                return False
            self._admitted.add(ticket)
        ticket.set()
        return True

    def leave(self, ticket: Ticket, error: BaseException | None) -> None:
        with self._lock:
            self._admitted.discard(ticket)
            if isinstance(error, Unavailable):
                self._is_failing = True
            elif error is None or isinstance(error, RaftdError):
                self._last_response = self.clock()
                self._is_failing = False
            self._waiting.pop(ticket, None)
            while self._waiting and len(self._admitted) < self._limit:
                following, _ = self._waiting.popitem(last=False)
                self._admitted.add(following)
                following.set()

    def stalled_since(self, arrival: float) -> float:
        return self.clock() - max(arrival, self._last_response) if self._is_failing else 0.0


class Place:
    """Holds a place during a `with` block, which waits for the ticket and then makes its call."""

    def __init__(self, queue: Queue, ticket: Ticket):
        self._queue = queue
        self._ticket = ticket

    def __enter__(self) -> Callable[[], float]:
        """Returns a function that returns, on admission, the seconds of the timeout that are used up."""
        try:
            if self._queue.enter(self._ticket):
                return lambda: 0.0
            return partial(self._queue.stalled_since, self._queue.clock())
        except BaseException as error:
            self._queue.leave(self._ticket, error)
            raise

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        self._queue.leave(self._ticket, error)
