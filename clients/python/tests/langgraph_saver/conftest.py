"""Time as the tests of the checkpointer and the store have it."""

import time
from types import SimpleNamespace

import pytest
from raftd._attempts import Wait


@pytest.fixture
def no_pauses(monkeypatch):
    monkeypatch.setattr("raftd.langgraph._steps.Wait", lambda seconds: Wait(0))


@pytest.fixture
def clock(monkeypatch):
    """The time of day stands still, but for what a test adds to `minutes`."""
    clock, start = SimpleNamespace(minutes=0), time.time()
    monkeypatch.setattr(time, "time", lambda: start + 60 * clock.minutes)
    return clock
