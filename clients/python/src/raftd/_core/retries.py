"""Repeats an operation that other writers can overtake."""

from collections.abc import Callable
from math import inf
from random import SystemRandom
from typing import TypeVar

from .._base.errors import Conflict, SessionChanged
from .cluster import Cluster
from .steps import Steps, Wait

T = TypeVar("T")

MAX_BACKOFF_SECONDS = 0.2


def repeated(
    operation: Callable[[], Steps[T]], pause: Callable[[Exception], Wait], conflict: type[Exception] = SessionChanged
) -> Steps[T]:
    """Runs the operation again while it raises `conflict`. `pause` gets that error, and raises to give up."""
    while True:
        try:
            return (yield from operation())
        except conflict as error:
            wait = pause(error)
        yield wait


class Retries:
    """Paces the retries of one operation, and limits them to the client's timeout."""

    def __init__(self, cluster: Cluster, subject: str):
        self._cluster = cluster
        self._subject = subject
        self.reset()

    def reset(self) -> None:
        """Call it after a wait that does not count towards the timeout."""
        self._deadline = inf
        self._backoff = 0.0

    def pause(self, conflict: Exception | None = None) -> Wait:
        """The wait before a retry, whatever the conflict. Raises Conflict once retries have taken the timeout."""
        now, timeout = self._cluster.clock(), self._cluster.timeout
        self._deadline = min(self._deadline, now + timeout)
        if now > self._deadline:
            raise Conflict(
                f"{self._subject}: concurrent writes kept changing it for {timeout:g} s. Nothing was changed: retry."
            )
        wait = Wait(SystemRandom().uniform(0, self._backoff))
        self._backoff = min(2 * self._backoff + 0.002, MAX_BACKOFF_SECONDS)
        return wait
