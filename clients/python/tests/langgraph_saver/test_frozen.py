"""Threads that releases 0.4, 0.6 and 0.11 wrote to keys are read in place, and continue in logs."""

import os
from urllib.parse import quote

import pytest
from langgraph.types import Command
from raftd.langgraph import RaftdSaver

from . import frozen
from .memory import HEAPS, MemoryClient
from .releases import on_keys
from .threads import on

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


def keys_of(client, thread):
    """Its keys and heaps, without those that a thread in a log has too."""
    own = [key for key in client.entries if key.removeprefix(HEAPS).split("/")[2] == quote(thread)]
    return [key for key in own if "/runs/" not in key and not key.endswith("0b7040400b704040~")]


@pytest.mark.parametrize("thread", frozen.WHOLE)
def test_the_first_write_migrates_the_thread(release, thread, random):
    entries, histories = frozen.load(release)
    history, _ = histories[thread]
    client = MemoryClient(entries)
    saver = RaftdSaver(client, serde=frozen.serde_of(thread))
    durability = random.choice(["sync", "async", "exit"])
    values = frozen.graph_of(saver, thread).invoke(Command(resume="again"), on(thread), durability=durability)
    assert values["document"] == frozen.DOCUMENT and values["log"][-2:] == ["again", "b"]
    assert not keys_of(client, thread)
    for reader in (saver, on_keys(client, serde=frozen.serde_of(thread))):
        kept = frozen.described(reader, thread)[0][-len(history) :]
        assert [each[:-1] for each in kept] == [each[:-1] for each in history]
        assert all(write in new[-1] for old, new in zip(history, kept, strict=True) for write in old[-1])


@pytest.mark.parametrize("thread", frozen.HALF_DELETED)
def test_a_half_deleted_thread_begins_anew(release, thread):
    saver = RaftdSaver(client := MemoryClient(frozen.load(release)[0]))
    assert frozen.graph_of(saver, thread).invoke({"log": ["new"]}, on(thread))["log"] == ["new", "a"]
    assert "yes" not in repr(list(saver.list(on(thread)))) and not keys_of(client, thread)


def test_migrate_changes_no_history_and_deletion_leaves_nothing(release):
    entries, histories = frozen.load(release)
    saver = RaftdSaver(client := MemoryClient(entries), serde=frozen.serde_of("encrypted"))
    assert saver.migrate() == len(histories)
    assert [frozen.described(saver, thread) for thread in frozen.WHOLE] == [histories[each] for each in frozen.WHOLE]
    for each in (client, MemoryClient(entries)):
        RaftdSaver(each).prune([*histories], strategy="delete")
        assert not each.entries
