"""Limits the calls in flight. Each kind of call has its own queue, so a slow kind cannot hold up another."""

from collections import OrderedDict
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from enum import Enum, auto
from math import inf
from threading import RLock
from typing import Protocol

from ._errors import RaftdError, Unavailable


class Lane(Enum):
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
        self._clock = clock
        # Reentrant, since finalizers and signal handlers may use the client.
        self._lock = RLock()
        self._admitted: set[Ticket] = set()
        self._waiting: OrderedDict[Ticket, None] = OrderedDict()
        self._last_response = -inf
        self._is_failing = False

    @contextmanager
    def joined(self, ticket: Ticket) -> Iterator[Callable[[], float]]:
        """Holds a place during the body, which waits for the ticket and then makes its call.

        Yields a function that returns, on admission, the seconds of the timeout that are used up."""
        arrival = self._clock()
        try:
            with self._lock:
                self._waiting[ticket] = None
                self._admit()
                has_queued = ticket in self._waiting
            yield lambda: self._stalled_since(arrival) if has_queued else 0.0
        except Unavailable:
            self._is_failing = True
            raise
        except RaftdError:
            self._note_response()
            raise
        else:
            self._note_response()
        finally:
            with self._lock:
                self._admitted.discard(ticket)
                self._waiting.pop(ticket, None)
                self._admit()

    def _admit(self) -> None:
        while self._waiting and len(self._admitted) < self._limit:
            ticket, _ = self._waiting.popitem(last=False)
            self._admitted.add(ticket)
            ticket.set()

    def _note_response(self) -> None:
        self._last_response = self._clock()
        self._is_failing = False

    def _stalled_since(self, arrival: float) -> float:
        return self._clock() - max(arrival, self._last_response) if self._is_failing else 0.0
