"""The counterparts of `tasks_async` for threads."""

import operator
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext

run_blocking = operator.call
shielded = nullcontext
"""Blocking calls are never cancelled."""


class Monitor(threading.Condition):
    def __init__(self) -> None:
        super().__init__(threading.RLock())


class Interrupter:
    def scope(self) -> nullcontext[None]:
        return nullcontext()

    def interrupt(self) -> None:
        """A thread cannot be interrupted."""


class Background:
    """Work that nobody waits for, not even the program's exit."""

    def __init__(self, work: Callable[[], None], name: str):
        self._thread = threading.Thread(target=work, name=name, daemon=True)
        self._thread.start()

    @property
    def is_done(self) -> bool:
        return not self._thread.is_alive()

    def cancel(self) -> None:
        """A thread cannot be interrupted."""


def run_to_end(work: Callable[[], None]) -> None:
    """A thread is never cancelled."""
    work()


class CallOrder(nullcontext[None]):
    """The calls of concurrent threads have no order."""


def let_others_run() -> None:
    """Threads are preempted."""


@contextmanager
def running(work: Callable[[], None], name: str) -> Iterator[None]:
    """Starts `work`, which the block must tell to end. After an exception such as Ctrl-C, nobody waits for it."""
    thread = threading.Thread(target=work, name=name, daemon=True)
    thread.start()
    yield
    thread.join()


def running_if_cancellable(work: Callable[[], None], name: str) -> nullcontext[None]:
    """Nothing could end a thread that waits for the network, so `work` does not run."""
    return nullcontext()


@contextmanager
def time_limit(seconds: float | None) -> Iterator[None]:
    """A thread cannot be interrupted."""
    yield
