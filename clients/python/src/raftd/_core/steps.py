"""An operation is a generator. It yields a step, is sent the result or thrown the error, and returns its own result.

A transport's `run` executes the steps."""

from collections.abc import Callable, Generator
from math import inf
from random import SystemRandom
from typing import Any, NamedTuple, TypeVar

from .._base.errors import Conflict
from .._http.messages import Answer, Call, Page
from .claims import Claim
from .cluster import Cluster
from .failover import Wait

T = TypeVar("T")
U = TypeVar("U")

MAX_BACKOFF_SECONDS = 0.2


class Fenced(NamedTuple):
    """A write that depends on the lease, if there is one."""

    call: Call[Any]
    lease: Claim | str | None


class Cleanup(NamedTuple):
    """A call that is made even after a cancellation."""

    call: Call[Any]


Step = Call[Any] | Fenced | Cleanup | Wait | Callable[[], object]
"""A function is work that may block."""
Steps = Generator[Step, Any, T]


def answer_to(call: Call[T]) -> Generator[Call[T], T, T]:
    return (yield call)


def fenced(call: Call[T], lease: Claim | str | None) -> Generator[Fenced, T, T]:
    return (yield Fenced(call, lease))


def unless(is_failure: Callable[[Answer], bool], call: Call[T]) -> Generator[Call[Any], Any, T | None]:
    """The result of the call, or None after such a response."""

    def read(answer: Answer) -> T | None:
        return None if is_failure(answer) else call.read(answer)

    return answer_to(
        Call(call.request, read, wait=call.wait, accepts=lambda each: is_failure(each) or call.accepts(each))
    )


def read_pages(call: Call[Page[U]] | None, pick: Callable[[U], T | None]) -> Generator[Call[Any], Any, list[T]]:
    """What `pick` makes of the items of all pages, without None."""
    picked: list[T] = []
    while call is not None:
        page = yield from answer_to(call)
        picked += [item for item in map(pick, page.items) if item is not None]
        call = page.next
    return picked


class Retries:
    """Paces an operation that other writers can overtake."""

    def __init__(self, cluster: Cluster, subject: str):
        self._cluster = cluster
        self._subject = subject
        self.reset()

    def reset(self) -> None:
        """Call it after a wait that does not count towards the timeout."""
        self._deadline = inf
        self._backoff = 0.0

    def pause(self) -> Wait:
        """The wait before a retry. Raises Conflict once retries have taken the client's timeout."""
        now, timeout = self._cluster.clock(), self._cluster.timeout
        self._deadline = min(self._deadline, now + timeout)
        if now > self._deadline:
            raise Conflict(
                f"{self._subject}: concurrent writes kept changing it for {timeout:g} s. Nothing was changed: retry."
            )
        wait = Wait(SystemRandom().uniform(0, self._backoff))
        self._backoff = min(2 * self._backoff + 0.002, MAX_BACKOFF_SECONDS)
        return wait
