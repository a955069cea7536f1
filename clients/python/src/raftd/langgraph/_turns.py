"""One program at a time deletes from a thread or copies into it.

It puts the thread's turn, and its changes depend on that revision. Nobody waits for a turn: the next one takes it, and
the first begins again. So a program that dies holds nobody up. Graphs go on writing; only a branch ends the turn.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import TypeVar

from .. import Conflict, Delete, Put, RevisionIs
from . import _heaps as heaps
from . import _keys as keys
from ._steps import Change, Steps, apply, apply_all, attempt, repeated

T = TypeVar("T")


@dataclass(frozen=True)
class Turn:
    """The right to change a thread as it was at a revision."""

    thread: str
    revision: int
    part_size: int

    @property
    def condition(self) -> RevisionIs:
        return RevisionIs(keys.turn_key(self.thread), self.revision)

    def apply(self, changes: Iterable[Change]) -> Steps[None]:
        """Applies them in order, and deletes each heap before its marker. Raises Overtaken once the turn is over."""
        waiting: list[Change] = []
        for change in changes:
            for operation in change.operations:
                if isinstance(operation, Delete) and keys.is_marker(operation.key):
                    # What refers to the heap goes first.
                    yield from apply_all(waiting, self.part_size, [self.condition])
                    waiting = []
                    yield from heaps.delete(operation.key, Change(conditions=[self.condition, *change.conditions]))
            waiting.append(change)
        yield from apply_all(waiting, self.part_size, [self.condition])


def in_turn(thread: str, part_size: int, operation: Callable[[Turn], Steps[T]]) -> Steps[T]:
    """The operation, in a new turn whenever it is overtaken. Raises Conflict if that does not end."""
    key = keys.turn_key(thread)

    def once() -> Steps[T]:
        turn = Turn(thread, (yield from apply(Change([Put(key, b"")]))), part_size)
        result = yield from operation(turn)
        yield from attempt(Change([Delete(key)], [turn.condition]))
        return result

    busy = Conflict(
        f"thread {thread} keeps changing, so this call may be done in part: repeat it when its runs are over"
    )
    return repeated(once, busy)
