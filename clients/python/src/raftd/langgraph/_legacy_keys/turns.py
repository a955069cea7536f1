"""One program at a time deletes from a thread on keys, or migrates it.

It puts the thread's turn, and its changes depend on that revision. Nobody waits for a turn: the next one takes it, and
the first begins again. So a program that dies holds nobody up. Graphs go on writing; only a branch ends the turn.

A full cluster rejects that put, so a deletion takes a delete-only turn there. It deletes the turn key, which ends any
other turn, and its changes depend on that key staying absent and on the thread's writer key, which each write and each
copy puts. Meanwhile the thread can only lose checkpoints, so what was unreferenced stays so.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import TypeVar

from ... import Condition, Conflict, Delete, Get, KeyValue, Missing, Put, RevisionIs
from ..._core.steps import Steps
from .._common import keys
from .._common.capacity import Full, detect_full
from .._common.steps import Change, apply, apply_all, attempt, repeated
from . import heaps

T = TypeVar("T")


@dataclass(frozen=True)
class Turn:
    """The right to change a thread as it was at a revision."""

    thread: str
    revision: int
    part_size: int
    conditions: Sequence[Condition]
    """They hold until the turn is over."""
    is_delete_only: bool = False

    def apply(self, changes: Iterable[Change]) -> Steps[None]:
        """Applies them in order, and deletes each heap before its marker. Raises Overtaken once the turn is over."""
        waiting: list[Change] = []
        for change in changes:
            for operation in change.operations:
                if isinstance(operation, Delete) and keys.is_marker(operation.key):
                    # What refers to the heap goes first.
                    yield from apply_all(waiting, self.part_size, self.conditions)
                    waiting = []
                    yield from heaps.delete(operation.key, Change(conditions=[*self.conditions, *change.conditions]))
            waiting.append(change)
        yield from apply_all(waiting, self.part_size, self.conditions)


def in_deletion_turn(thread: str, part_size: int, operation: Callable[[Turn], Steps[T]]) -> Steps[T]:
    """The operation, in a new turn whenever it is overtaken, and in a delete-only turn whenever the cluster is full.
    Raises Conflict if that does not end."""

    def once() -> Steps[T]:
        try:
            return (yield from detect_full(_in_regular_turn(thread, part_size, operation)))
        except Full:
            pass
        return (yield from operation((yield from _delete_only_turn(thread, part_size))))

    return repeated(once, _busy(thread))


def _in_regular_turn(thread: str, part_size: int, operation: Callable[[Turn], Steps[T]]) -> Steps[T]:
    key = keys.turn_key(thread)
    revision = yield from apply(Change([Put(key, b"")]))
    turn = Turn(thread, revision, part_size, [RevisionIs(key, revision)])
    result = yield from operation(turn)
    yield from attempt(Change([Delete(key)], turn.conditions))
    return result


def _delete_only_turn(thread: str, part_size: int) -> Steps[Turn]:
    turn_key = keys.turn_key(thread)
    writer_key = keys.writer_key(thread)
    result = yield from attempt(Change([Delete(turn_key), Get(writer_key)]))
    _, writer = result.results
    unwritten = RevisionIs(writer_key, writer.revision) if isinstance(writer, KeyValue) else Missing(writer_key)
    return Turn(thread, result.revision, part_size, [Missing(turn_key), unwritten], is_delete_only=True)


def _busy(thread: str) -> Conflict:
    return Conflict(
        f"thread {thread} keeps changing, so this call may be partly applied: retry when its runs have finished"
    )
