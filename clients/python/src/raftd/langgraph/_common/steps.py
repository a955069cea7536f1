"""Reads and transactions on keys, as steps."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import count
from random import SystemRandom
from time import monotonic
from typing import TypeVar

from ... import Condition, KeyValue, Operation, Put, RaftdError, TransactionResult
from ..._core import retries
from ..._core.steps import Steps, Wait, answer_to, read_pages
from ..._kv import keys as kv
from ..._kv.transactions import transaction

T = TypeVar("T")

LARGEST_TRANSACTION = 128
"""The operations that raftd allows, and the conditions."""
TURN_CONDITIONS = 2
"""The most conditions that a turn adds to a transaction."""
LARGEST_PAGE = 1000
PART_SIZE = 512 * 1024
"""The bytes in one write. Half of what raftd allows unless told otherwise."""
ATTEMPTS = 12
"""How often an operation begins before it gives way to others."""
SLICE_SECONDS = 0.003
"""How long a computation may block the event loop."""


class Overtaken(Exception):
    """Somebody has changed what an operation has read. It begins again. An argument is the error if it gives up."""


class Pacer:
    """Lets other tasks run during a long computation, which yields from `pause` after each unit of work."""

    def __init__(self) -> None:
        self._due = monotonic() + SLICE_SECONDS

    def pause(self) -> Steps[None]:
        if monotonic() >= self._due:
            yield Wait(0)
            self._due = monotonic() + SLICE_SECONDS


def at_once(result: T) -> Steps[T]:
    yield from ()
    return result


def repeated(operation: Callable[[], Steps[T]], failure: RaftdError) -> Steps[T]:
    """The operation, again while it is overtaken: first at once, then after growing pauses. Raises `failure` after
    ATTEMPTS, which take about five seconds."""
    attempts = count(1)

    def pause(overtaken: Exception) -> Wait:
        if (attempt := next(attempts)) >= ATTEMPTS:
            raise (overtaken.args[0] if overtaken.args else failure) from None
        return Wait(SystemRandom().uniform(0, 0.0025 * 2**attempt) if attempt > 1 else 0)

    return retries.repeated(operation, pause, Overtaken)


# Read


def read(key: str) -> Steps[KeyValue | None]:
    return answer_to(kv.get(key))


def read_all(prefix: str) -> Steps[dict[str, KeyValue]]:
    return dict((yield from scan(prefix, lambda entry: (entry.key, entry))))


def read_revisions(prefix: str) -> Steps[dict[str, int]]:
    """The keys with this prefix. Their values do not travel."""
    return dict((yield from read_pages(kv.revisions(prefix, LARGEST_PAGE), lambda pair: pair)))


def scan(prefix: str, pick: Callable[[KeyValue], T | None]) -> Steps[list[T]]:
    """What `pick` makes of the keys with this prefix, without None. Others may write between two pages."""
    return read_pages(kv.page(prefix, LARGEST_PAGE), pick)


# Write


@dataclass(frozen=True)
class Change:
    """Operations that are done together, and only if the conditions are met."""

    operations: Sequence[Operation] = ()
    conditions: Sequence[Condition] = ()

    def __add__(self, other: "Change") -> "Change":
        return Change([*self.operations, *other.operations], [*self.conditions, *other.conditions])

    @property
    def size(self) -> int:
        """The bytes of its keys, and of the values that it puts."""
        keys = sum(len(each.key) for each in self.operations) + sum(len(each.key) for each in self.conditions)
        return keys + sum(len(each.value) for each in self.operations if isinstance(each, Put))


def attempt(change: Change) -> Steps[TransactionResult]:
    return answer_to(transaction(change.conditions, change.operations, ()))


def apply(change: Change) -> Steps[int]:
    """Returns the revision. Raises Overtaken unless the conditions are met."""
    result = yield from attempt(change)
    if not result.succeeded:
        raise Overtaken
    return result.revision


def batches(changes: Iterable[Change], size: int) -> Iterator[list[Change]]:
    """The changes in order, as many at a time as fit into a transaction of `size` bytes, and one at least.
    A transaction changes a key only once. Each batch leaves space for the conditions of a turn."""
    batch: list[Change] = []
    keys: set[str] = set()
    taken = conditions = 0
    for change in changes:
        own = {operation.key for operation in change.operations}
        needed = max(len(keys) + len(own), conditions + len(change.conditions) + TURN_CONDITIONS)
        if batch and (keys & own or needed > LARGEST_TRANSACTION or taken + change.size > size):
            yield batch
            batch, keys, taken, conditions = [], set(), 0, 0
        batch.append(change)
        keys |= own
        taken += change.size
        conditions += len(change.conditions)
    if batch:
        yield batch


def apply_all(changes: Iterable[Change], size: int, conditions: Sequence[Condition] = ()) -> Steps[None]:
    """Applies them in order, in few transactions, each of which also has these conditions."""
    for batch in batches(changes, size):
        yield from apply(sum(batch, Change(conditions=conditions)))
