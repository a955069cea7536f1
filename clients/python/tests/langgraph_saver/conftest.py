"""The fixtures of the tests of the checkpointer and the store."""

import time
from types import SimpleNamespace

import pytest
from raftd._attempts import Wait
from raftd._messages import Answer
from raftd.langgraph import RaftdSaver

from .memory import MemoryClient


@pytest.fixture(scope="module", autouse=True)
def default_layout(request):
    """Savers store new threads in keys, unless the module sets LAYOUT."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setitem(RaftdSaver.__init__.__kwdefaults__, "layout", getattr(request.module, "LAYOUT", "keys"))
        patch.setitem(RaftdSaver.__init__.__kwdefaults__, "exclusive", False)
        yield


@pytest.fixture
def tiny_segments(monkeypatch):
    """Almost every checkpoint begins a segment."""
    monkeypatch.setattr("raftd.langgraph._log.segments.SMALLEST_SEGMENT", 1500)
    monkeypatch.setattr("raftd.langgraph._log.segments.GROWTH", 1)


@pytest.fixture(scope="module", params=["heaps", "parts"])
def large_values(request):
    """Each MemoryClient allows heaps, and then none does."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(MemoryClient, "heap_refusal", None if request.param == "heaps" else Answer(403))
        yield


@pytest.fixture(autouse=True)
def no_value_cache(monkeypatch):
    """The cache would hide a value that is missing from the store."""
    monkeypatch.setattr("raftd.langgraph._keyed.reading.ValueCache.get", lambda *_: None)


@pytest.fixture
def no_pauses(monkeypatch):
    monkeypatch.setattr("raftd.langgraph._log.committing.Wait", lambda seconds: Wait(0))
    monkeypatch.setattr("raftd.langgraph._steps.Wait", lambda seconds: Wait(0))


@pytest.fixture
def clock(monkeypatch):
    """The time of day stands still, but for what a test adds to `minutes`."""
    clock, start = SimpleNamespace(minutes=0), time.time()
    monkeypatch.setattr(time, "time", lambda: start + 60 * clock.minutes)
    return clock
