"""Background work as a thread."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from threading import Condition as Monitor
from threading import Thread

__all__ = ["Monitor", "let_others_run", "running"]


def let_others_run() -> None:
    """Threads are preempted."""


@contextmanager
def running(work: Callable[[], None], name: str) -> Iterator[None]:
    """Starts `work`, which the block must tell to end. After an exception such as Ctrl-C, nobody waits for it."""
    thread = Thread(target=work, name=name, daemon=True)
    thread.start()
    yield
    thread.join()
