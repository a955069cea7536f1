"""The fixtures of the tests of the checkpointer and the store."""

import time
from functools import partial
from types import SimpleNamespace

import pytest
import raftd
from raftd._http.messages import Answer
from raftd.langgraph import RaftdSaver

from .memory import MemoryClient
from .releases import LAST_RELEASE, on_keys, released


@pytest.fixture(params=["logs", "keys"])
def writer_of(request):
    """Creates a saver that writes the threads of a test in this layout, and may branch anywhere."""
    return partial(RaftdSaver if request.param == "logs" else on_keys, exclusive=False)


@pytest.fixture
def old_client(node):
    with released("0.11").Client(node.url, timeout=50) as client:
        yield client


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


@pytest.fixture
def no_pauses(monkeypatch):
    modules = [released("0.11").langgraph._steps]
    for package in (raftd, released(LAST_RELEASE)):
        modules += [package.langgraph._log.committing, package.langgraph._common.steps]
    for module in modules:
        monkeypatch.setattr(module, "Wait", lambda seconds, wait=module.Wait: wait(0))


@pytest.fixture
def clock(monkeypatch):
    """The time of day stands still, but for what a test adds to `minutes`."""
    clock, start = SimpleNamespace(minutes=0), time.time()
    monkeypatch.setattr(time, "time", lambda: start + 60 * clock.minutes)
    return clock
