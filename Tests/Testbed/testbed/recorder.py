"""Clients that run in the background, and the record of their writes. Every write load builds on these."""

import math
import threading
import time
from collections.abc import Callable
from functools import partial
from itertools import count
from typing import Any, NamedTuple, Self

from .client import Answer, Client, NoAnswer, NotSent

MAX_SECONDS = 900.0
FAILURE_PAUSE_SECONDS = 0.05


class Background:
    """Runs each of its `jobs` on a thread, inside a `with` or from `start` to `stop`. It can be restarted."""

    stop_seconds = MAX_SECONDS

    def __init__(self, *jobs: Callable[[], object]):
        self.jobs = list(jobs)
        self.stopping = threading.Event()
        """Once it is set, the jobs must return."""
        self.errors: list[Exception] = []
        self._threads: list[threading.Thread] = []

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        self.stopping.set()
        if kind not in (KeyboardInterrupt, SystemExit):
            self.stop()

    def repeating(self, *steps: Callable[[], object], pause: float) -> Self:
        """Adds a job for each step, which repeats it."""

        def repeat(step: Callable[[], object]) -> None:
            while not self.stopping.wait(pause):
                step()

        self.jobs += [partial(repeat, step) for step in steps]
        return self

    def start(self) -> None:
        self.stopping.clear()
        self._threads = [threading.Thread(target=self._run_job, args=(job,), daemon=True) for job in self.jobs]
        for thread in self._threads:
            thread.start()

    def stop(self) -> None:
        """Waits for the requests in flight, and then calls `check`."""
        self.stopping.set()
        for job, thread in zip(self.jobs, self._threads, strict=False):
            # A job may be waiting for one that has failed.
            thread.join(1 if self.errors else self.stop_seconds)
            if thread.is_alive() and not self.errors:
                self.errors.append(TimeoutError(f"{job} did not finish"))
        self.check()

    def check(self) -> None:
        """Raises the first error of a job."""
        if self.errors:
            raise self.errors[0]

    def _run_job(self, job: Callable[[], object]) -> None:
        try:
            job()
        except Exception as error:
            self.errors.append(error)


class Write(NamedTuple):
    name: str
    began: float
    ended: float
    """By the recorder's clock."""
    status: int | None
    """None without a response."""
    value: Any
    """What a read of the name returns afterwards; None after a delete."""
    revision: int

    @property
    def is_acknowledged(self) -> bool:
        return self.status in (200, 201)

    @property
    def seconds(self) -> float:
        return self.ended - self.began


class Recorder(Background):
    """Its jobs record their writes. Both lists are in the order of completion."""

    clock = staticmethod(time.monotonic)

    def __init__(self, *jobs: Callable[[], object]):
        super().__init__(*jobs)
        self.acknowledged: list[Write] = []
        self.failed: list[Write] = []
        """Rejected, or with an unknown outcome."""

    @property
    def writes(self) -> list[Write]:
        return self.acknowledged + self.failed

    def record(self, name: str, began: float, status: int | None = 200, value: Any = None, revision: int = 0) -> Write:
        """Adds a write that has just ended."""
        write = Write(name, began, self.clock(), status, value, revision)
        (self.acknowledged if write.is_acknowledged else self.failed).append(write)
        return write

    def attempt(self, name: str, send: Callable[[], Answer], value: Any = None) -> Write:
        """Sends a write once, and records it."""
        began = self.clock()
        try:
            return self.record(name, began, send().status, value)
        except (NotSent, NoAnswer):
            return self.record(name, began, None, value)

    def state(self, revision: float = math.inf) -> dict[str, Any]:
        """The last acknowledged value of each name, up to a revision."""
        writes = sorted(self.acknowledged, key=lambda write: write.revision)
        return {write.name: write.value for write in writes if write.revision <= revision}

    def lost(self, read: Callable[[str], object], revision: float = math.inf) -> list[str]:
        """The names for which `read` contradicts `state`."""
        return [name for name, value in self.state(revision).items() if read(name) != value]


class Writers(Recorder):
    """Clients that each send one write after another, on their own connection."""

    def __init__(
        self, clients: int, connect: Callable[[], Client], send: Callable[[Client, str], Answer], pause: float = 0
    ):
        """`send` gets a unique name for the write. `pause` is the seconds between two writes of a client."""

        def run(number: int) -> None:
            deadline = time.monotonic() + MAX_SECONDS
            with connect() as client:
                for name in (f"{number}-{index}" for index in count()):
                    write = self.attempt(name, partial(send, client, name))
                    seconds = max(pause, 0 if write.is_acknowledged else FAILURE_PAUSE_SECONDS)
                    if self.stopping.wait(seconds) or time.monotonic() > deadline:
                        return

        super().__init__(*(partial(run, number) for number in range(clients)))
