"""Clients that each send one write after another, and the outcome of every write."""

import threading
import time
from collections.abc import Callable
from dataclasses import dataclass

from .client import Answer, Client, NoAnswer, NotSent

MAX_SECONDS = 900.0
FAILURE_PAUSE_SECONDS = 0.05


@dataclass(frozen=True)
class Write:
    name: str
    """Unique among the writes of its `Writers`."""
    status: int | None
    """None without a response."""
    began: float
    ended: float
    """By time.monotonic()."""

    @property
    def is_acknowledged(self) -> bool:
        return self.status in (200, 201)

    @property
    def seconds(self) -> float:
        return self.ended - self.began


class Writers:
    """Threads that write during a `with`, each on its own connection. The exit waits for the writes in flight."""

    def __init__(
        self,
        count: int,
        connect: Callable[[], Client],
        send: Callable[[Client, str], Answer],
        pause: Callable[[], float] = lambda: 0,
    ):
        """`send` gets the write's name. `pause` returns the seconds between two writes of a thread."""
        self.writes: list[Write] = []
        """In the order of their ends."""
        self._connect = connect
        self._send = send
        self._pause = pause
        self._stopping = threading.Event()
        self._threads = [threading.Thread(target=self._run, args=(number,), daemon=True) for number in range(count)]

    def __enter__(self) -> "Writers":
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.ask_to_stop()
        for thread in self._threads:
            thread.join()

    def ask_to_stop(self) -> None:
        """No further write begins."""
        self._stopping.set()

    @property
    def acknowledged(self) -> list[Write]:
        return [write for write in self.writes if write.is_acknowledged]

    def _run(self, number: int) -> None:
        deadline = time.monotonic() + MAX_SECONDS
        count = 0
        with self._connect() as client:
            while not self._stopping.is_set() and time.monotonic() < deadline:
                write = self._write(client, f"{number}-{count}")
                self.writes.append(write)
                count += 1
                self._stopping.wait(max(self._pause(), 0 if write.is_acknowledged else FAILURE_PAUSE_SECONDS))

    def _write(self, client: Client, name: str) -> Write:
        began = time.monotonic()
        try:
            status = self._send(client, name).status
        except (NotSent, NoAnswer):
            status = None
        return Write(name, status, began, time.monotonic())
