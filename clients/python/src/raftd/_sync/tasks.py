"""Background work as a thread."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from threading import Condition as Monitor
from threading import Thread

__all__ = ["Interrupter", "Monitor", "let_others_run", "running"]


class Interrupter:
    def scope(self) -> nullcontext[None]:
        return nullcontext()

    def interrupt(self) -> None:
        """A thread cannot be interrupted."""


def let_others_run() -> None:
    """Threads are preempted."""


@contextmanager
def running(work: Callable[[], None], name: str) -> Iterator[None]:
    """Starts `work`, which the block must tell to end. After an exception such as Ctrl-C, nobody waits for it."""
    thread = Thread(target=work, name=name, daemon=True)
    thread.start()
    yield
    thread.join()
