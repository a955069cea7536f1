"""The end of an attempt. With a timeout for each read instead, a response that trickles in could take forever."""

import time


class Deadline:
    def __init__(self, seconds: float):
        self._seconds = seconds
        self._start = time.monotonic()
        self.moving_seconds = 0.0
        """From the start until the bytes of a transfer last moved."""

    def extend(self) -> None:
        """Restarts the timer, because a transfer has made progress."""
        self.moving_seconds = time.monotonic() - self._start

    def remaining(self) -> float:
        """In seconds. Negative once it has passed."""
        return self._start + self.moving_seconds + self._seconds - time.monotonic()

    def timeout(self) -> float:
        """The seconds that the next wait may take. Raises TimeoutError if there are none."""
        if (seconds := self.remaining()) <= 0.0:
            raise TimeoutError
        return seconds
