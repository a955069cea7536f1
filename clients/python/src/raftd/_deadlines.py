"""The end of the attempt under way. Without it an answer that drips in would make each wait for the next bytes anew."""

import time
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from math import inf

import httpcore

_deadline: ContextVar[float] = ContextVar("deadline", default=inf)


@contextmanager
def within(seconds: float) -> Iterator[None]:
    """Ends all waits of this thread or task for the network after so many seconds."""
    before = _deadline.set(time.monotonic() + seconds)
    try:
        yield
    finally:
        _deadline.reset(before)


class Progress:
    """Keeps the attempt under way alive while its bytes move."""

    def __init__(self, silence: float):
        self._silence = silence
        self._start = time.monotonic()
        self.seconds = 0.0
        """From the start until bytes last moved."""

    def note(self) -> None:
        now = time.monotonic()
        self.seconds = now - self._start
        _deadline.set(now + self._silence)


def time_left(timeout: float | None, error: type[httpcore.TimeoutException]) -> float | None:
    """The seconds that a wait may take which could take `timeout`. Raises `error` if there are none."""
    left = _deadline.get() - time.monotonic()
    if left <= 0.0:
        raise error
    return timeout if left == inf else left if timeout is None else min(timeout, left)
