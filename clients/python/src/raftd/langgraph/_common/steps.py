"""Operations as steps, written once for programs with and without asyncio. Nothing here sends or waits.

An operation is a generator. It yields a call, a pause or a task, is sent the answer or thrown the error, and returns
its result.
"""

from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Generator, Iterable, Iterator, Sequence
from dataclasses import dataclass
from random import SystemRandom
from time import monotonic
from typing import Any, TypeVar

from ... import Condition, KeyValue, Operation, Put, RaftdError, TransactionResult
from ..._core.failover import Wait
from ..._core.steps import answer_to as answer_to
from ..._core.steps import read_pages as read_pages
from ..._http.messages import Call
from ..._kv import keys as kv
from ..._kv.transactions import transaction

T = TypeVar("T")
Steps = Generator["Call[Any] | Wait | Task", Any, T]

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


class Task(ABC):
    """A step that waits for other calls of this process. It carries out steps of its own with `execute`."""

    @abstractmethod
    def run(self, execute: Callable[[Steps[None]], None]) -> None: ...

    @abstractmethod
    async def arun(self, execute: Callable[[Steps[None]], Awaitable[None]]) -> None: ...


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
    error = failure
    for attempt in range(ATTEMPTS):
        if attempt > 1:
            yield Wait(SystemRandom().uniform(0, 0.0025 * 2**attempt))
        try:
            return (yield from operation())
        except Overtaken as overtaken:
            error = overtaken.args[0] if overtaken.args else failure
    raise error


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
        count = max(len(keys) + len(own), conditions + len(change.conditions) + TURN_CONDITIONS)
        if batch and (keys & own or count > LARGEST_TRANSACTION or taken + change.size > size):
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
