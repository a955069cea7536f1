"""Checks that requests had the outcome that their case expects."""

import asyncio
import re
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from typing import Protocol

POLL_SECONDS = 0.005

OK = "^ok$"
OPEN = "^open$"
OVERLOADED = '^503 .*"overloaded"|too many requests|request timed out|^504 '
"""Back pressure on a burst of writes, or a timeout, which depends on the speed of the disk."""
TOO_COSTLY = r"^ResourceExhausted: (?!etcdserver: mvcc|.*do not read)|^429 (?!.*(mvcc|do not read))"
"""A transaction beyond a limit of work or of response size."""
TOO_MANY_VALUES = r"^(InvalidArgument|400)\b.*32,?768"


class Unexpected(Exception):
    """A case did not get what it asked for, so it may not have caused the work that it is meant to."""


class Exchange(Protocol):
    @property
    def outcome(self) -> str: ...


def expect(exchanges: Iterable[Exchange], expected: str = OK, tolerated: str | None = None) -> None:
    """At least one outcome must match the pattern `expected`, and all others it or `tolerated`."""
    counts = Counter(exchange.outcome for exchange in exchanges)
    others = [outcome for outcome in counts if not re.search(expected, outcome)]
    if len(others) < len(counts):
        others = [outcome for outcome in others if not (tolerated and re.search(tolerated, outcome))]
    if others:
        wrong = sum(counts[outcome] for outcome in others)
        raise Unexpected(f"{wrong} of {counts.total()} requests did not match /{expected}/: {others[0][:400]}")


def require(condition: object, problem: str) -> None:
    if not condition:
        raise Unexpected(problem)


async def all_ended(exchanges: Sequence[Exchange]) -> None:
    await until(lambda: all(exchange.outcome != "open" for exchange in exchanges))


async def until(condition: Callable[[], object], streams: Sequence[Exchange] = ()) -> None:
    """Waits for a condition while `streams` must stay open. The deadline of the case bounds the wait."""
    while not condition():
        expect(streams, OPEN)
        await asyncio.sleep(POLL_SECONDS * (1 + len(streams) // 500))
