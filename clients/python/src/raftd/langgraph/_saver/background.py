"""LangGraph stores in the background, so a caller may see an interrupt, and resume, before its checkpoint is stored.
The new run would then read an earlier state, and conflict with the rest of the previous run's writes."""

from collections.abc import Callable
from dataclasses import dataclass, field
from os import getpid
from time import monotonic
from typing import TypeVar
from weakref import WeakValueDictionary

from ..._core.steps import Steps, Wait

T = TypeVar("T")

LONGEST_WAIT_SECONDS = 2.0
"""Another run may keep writing, or wait for the event loop that this read blocks."""
POLL_SECONDS = 0.002


@dataclass(eq=False)
class _Writes:
    in_flight: set[object] = field(default_factory=set)
    last: object = None


class Background:
    """The writes of one saver that are in flight, by thread."""

    def __init__(self) -> None:
        self._threads: WeakValueDictionary[tuple[int, str], _Writes] = WeakValueDictionary()

    def write(self, thread: str, steps: Steps[T]) -> Steps[T]:
        writes = self._threads.setdefault((getpid(), thread), _Writes())
        writes.in_flight.add(token := object())
        writes.last = token
        try:
            return (yield from steps)
        finally:
            writes.in_flight.remove(token)

    def read_after(self, thread: str, read: Callable[[], Steps[T]]) -> Steps[T]:
        """Reads once the writes have ended. LangGraph sends checkpoints one by one, so it repeats if another begins."""
        writes = self._threads.setdefault((getpid(), thread), _Writes())
        deadline = monotonic() + LONGEST_WAIT_SECONDS
        while True:
            last = writes.last
            while writes.in_flight and monotonic() < deadline:
                yield Wait(POLL_SECONDS)
            result = yield from read()
            if writes.last is last or monotonic() >= deadline:
                return result
