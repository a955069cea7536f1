"""Measures stalls of the machine, independently of the nodes."""

import time
from threading import Event, Thread

TICK_SECONDS = 0.02


class StallMeter:
    """Within a `with`, a thread records its longest delay in waking up."""

    def __enter__(self):
        self.longest_seconds = 0.0
        self._is_over = Event()
        self._thread = Thread(target=self._run, daemon=True)
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._is_over.set()
        self._thread.join()

    def _run(self):
        before = time.monotonic()
        while not self._is_over.wait(TICK_SECONDS):
            now = time.monotonic()
            self.longest_seconds = max(self.longest_seconds, now - before - TICK_SECONDS)
            before = now
