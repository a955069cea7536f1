"""The end of an attempt. With a timeout for each read instead, a response that trickles in could take forever."""

import time
from dataclasses import dataclass
from math import inf

MIN_PAUSE_SECONDS = 0.01
"""Shorter delays are ordinary scheduling."""
WAITS_PER_TIMEOUT = 16


@dataclass(slots=True)
class Pauses:
    """The time during which a call could not run, which does not count against its timeout."""

    seconds: float = 0.0
    max_seconds: float = inf

    def add(self, seconds: float) -> None:
        if seconds > MIN_PAUSE_SECONDS:
            self.seconds = min(self.seconds + seconds, self.max_seconds)

    def limit(self, seconds: float) -> None:
        self.max_seconds = seconds
        self.seconds = min(self.seconds, seconds)


class Deadline:
    def __init__(self, seconds: float, pauses: Pauses):
        self._seconds = seconds
        self._pauses = pauses
        self._checked = time.monotonic()
        self._start = self._checked - pauses.seconds
        self.moving_seconds = 0.0
        """From the start until the bytes of a transfer last moved."""

    def extend(self) -> None:
        """Restarts the timer, because a transfer has made progress."""
        self.moving_seconds = self._elapsed()

    def remaining(self) -> float:
        """In seconds. Negative once it has passed."""
        return self.moving_seconds + self._seconds - self._elapsed()

    def timeout(self) -> float:
        """The seconds that the next wait may take. Raises TimeoutError if there are none."""
        if (seconds := self.remaining()) <= 0.0:
            raise TimeoutError
        return seconds

    def end(self) -> None:
        """The attempt is over."""

    def _elapsed(self) -> float:
        return time.monotonic() - self._pauses.seconds - self._start


class LoopDeadline(Deadline):
    """For an event loop, which other tasks may block. Waits are short, and one that ends late reveals a pause."""

    def timeout(self) -> float:
        seconds = min(Deadline.timeout(self), self._seconds / WAITS_PER_TIMEOUT)
        self._checked += seconds
        return seconds

    def end(self) -> None:
        """Counts a pause during the last wait, since the call may continue with another request."""
        self._elapsed()

    def _elapsed(self) -> float:
        now = time.monotonic()
        self._pauses.add(now - self._checked)
        self._checked = now
        return now - self._pauses.seconds - self._start
