"""Threads that releases 0.4, 0.6 and 0.11 wrote to keys are read in place, and continue in logs."""

import os

import pytest
from raftd.langgraph import RaftdSaver

from . import frozen
from .memory import MemoryClient

pytestmark = pytest.mark.parametrize("release", frozen.RELEASES)


@pytest.fixture(autouse=True)
def recorded(release, request):
    if os.environ.get("RAFTD_REWRITE") and not frozen.path_of(release).exists():
        frozen.record(release, *map(request.getfixturevalue, ["node", "programs", "tmp_path"]))


@pytest.mark.parametrize("thread", [*frozen.WHOLE, *frozen.HALF_DELETED])
def test_a_read_changes_nothing(release, thread):
    entries, histories = frozen.load(release)
    client = MemoryClient(entries)
    client.changes_left = 0
    assert frozen.described(RaftdSaver(client, serde=frozen.serde_of(thread)), thread) == histories[thread]
