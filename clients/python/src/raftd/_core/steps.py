"""An operation is a generator. It yields a step, is sent the result or thrown the error, and returns its own result.

Nothing here does I/O: `executor` executes the steps, for programs with and without asyncio."""

from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Generator
from dataclasses import dataclass, field
from typing import Any, NamedTuple, TypeVar

from .._http.deadlines import Pauses
from .._http.lanes import Lane
from .._http.messages import Answer, Call, Page, Request
from .claims import Claim
from .nodes import Node

T = TypeVar("T")
U = TypeVar("U")


@dataclass(slots=True)
class Send:
    """One attempt at one node. Its result is an Answer or a Failure."""

    node: Node
    request: Request
    timeout: float
    pauses: Pauses = field(default_factory=Pauses)
    """Shared by all attempts of the call."""


@dataclass(frozen=True)
class Wait:
    seconds: float


class Queued(NamedTuple):
    """Attempts that wait for a place in the lane. They get the seconds of the timeout that this has used up."""

    lane: Lane
    attempts: Callable[[float], "Steps[Any]"]


class Fenced(NamedTuple):
    """A write that depends on the lease, if there is one."""

    call: Call[Any]
    lease: Claim | str | None


class Cleanup(NamedTuple):
    """A call that is made even after a cancellation."""

    call: Call[Any]


class Task(ABC):
    """A step that waits for other calls of this process. It runs steps of its own with `execute`."""

    @abstractmethod
    def run(self, execute: Callable[["Steps[None]"], None]) -> None: ...

    @abstractmethod
    async def arun(self, execute: Callable[["Steps[None]"], Awaitable[None]]) -> None: ...


Step = Call[Any] | Fenced | Cleanup | Send | Queued | Wait | Task | Callable[[], object]
"""A function is work that may block."""
Steps = Generator[Step, Any, T]


def answer_to(call: Call[T]) -> Steps[T]:
    result: T = yield call
    return result


def fenced(call: Call[T], lease: Claim | str | None) -> Steps[T]:
    result: T = yield Fenced(call, lease)
    return result


def unless(is_failure: Callable[[Answer], bool], call: Call[T]) -> Steps[T | None]:
    """The result of the call, or None after such a response."""

    def read(answer: Answer) -> T | None:
        return None if is_failure(answer) else call.read(answer)

    return answer_to(
        Call(call.request, read, wait=call.wait, accepts=lambda each: is_failure(each) or call.accepts(each))
    )


def read_pages(call: Call[Page[U]] | None, pick: Callable[[U], T | None]) -> Steps[list[T]]:
    """What `pick` makes of the items of all pages, without None."""
    picked: list[T] = []
    while call is not None:
        page = yield from answer_to(call)
        picked += [item for item in map(pick, page.items) if item is not None]
        call = page.next
    return picked
