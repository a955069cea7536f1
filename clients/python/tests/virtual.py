"""Time that is a number, and what a client does in it without a network."""

import time
from collections.abc import Callable
from types import SimpleNamespace
from typing import Any, TypeVar

import pytest
from raftd import AsyncClient, Client
from raftd._core.failover import LONGEST_TIMEOUT, Result
from raftd._core.steps import Send, Steps, Wait

T = TypeVar("T")
C = TypeVar("C", Client, AsyncClient)


class Clock:
    now = 100.0

    def __call__(self) -> float:
        return self.now


def hastened(client: C) -> C:
    """Gives the client the longest timeout, and advances its clock by a fifth of it for each failed attempt. A call
    then times out after five failures, however fast the machine is."""
    cluster = client._transport.cluster
    clock, failed, skipped = cluster.clock, cluster._nodes.failed, 0.0

    def fail(*arguments: Any) -> None:
        nonlocal skipped
        failed(*arguments)
        skipped += LONGEST_TIMEOUT / 5

    cluster.timeout = LONGEST_TIMEOUT
    cluster.clock = lambda: clock() + skipped
    cluster._nodes.failed = fail  # type: ignore[method-assign, assignment]
    return client


def skipping(client: Client | AsyncClient) -> Clock:
    """Returns a clock whose advances the client's calls and leases count in addition to real time."""
    cluster = client._transport.cluster
    real = cluster.clock
    skipped = Clock()
    skipped.now = 0.0
    cluster.clock = lambda: real() + skipped.now
    return skipped


def use_clock(client: Client, clock: Clock, monkeypatch: pytest.MonkeyPatch) -> None:
    """Calls and their attempts also count the time by which this clock is advanced."""

    def now() -> float:
        return time.monotonic() + clock.now

    monkeypatch.setattr(client._transport.cluster, "clock", now)
    monkeypatch.setattr("raftd._http.deadlines.time", SimpleNamespace(monotonic=now))


def ignoring_stalls(client: C) -> C:
    """The client's clock advances by at most a third of its timeout between two readings, so a call that is meant to
    time out makes several attempts even if this process stalls."""
    cluster = client._transport.cluster
    real = cluster.clock
    last = now = real()

    def clock() -> float:
        nonlocal last, now
        before, last = last, real()
        now += min(last - before, cluster.timeout / 3)
        return now

    cluster.clock = clock
    return client


def carry_out(attempts: Steps[T], clock: Clock, send: Callable[[Send], Result]) -> T:
    """What a transport does. `send` moves the clock on by the time that a reply takes."""
    reply: Result | None = None
    while True:
        try:
            step = attempts.send(reply)
        except StopIteration as end:
            result: T = end.value
            return result
        if isinstance(step, Send):
            reply = send(step)
        else:
            assert isinstance(step, Wait)
            clock.now += step.seconds
            reply = None
