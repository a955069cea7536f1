"""What the tests of writers and followers share."""

from collections.abc import Iterable
from typing import Any

import pytest
from raftd import Follower, Session, SessionInfo

LONG = 120
"""Seconds that no test reaches."""


def stored(log: Session) -> list[Any]:
    return [entry.data for entry in log.entries()]


def info_of(log: Session) -> SessionInfo:
    info = log.info()
    assert info is not None
    return info


def abandon(log: Session, tokens: Iterable[str]) -> None:
    """A writer fails after these tokens."""
    with pytest.raises(ZeroDivisionError), log.writer(take_over=True, interval=3600, lease_ttl=LONG) as reply:
        for token in tokens:
            reply.write(token)
        raise ZeroDivisionError


def data_until(error: type[Exception], follower: Follower) -> list[Any]:
    received = []
    with pytest.raises(error):
        for entry in follower:
            received.append(entry.data)
    return received
