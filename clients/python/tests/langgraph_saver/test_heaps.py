"""The heaps in which earlier releases have stored the large values of threads on keys."""

import pytest
from raftd.langgraph import RaftdSaver

from .memory import MemoryClient
from .releases import on_keys
from .test_races import overtaken, saver_of
from .threads import config, latest, put

LARGE = "x" * 50_000


@pytest.mark.parametrize("namespace", ["", "long" * 150], ids=["short", "long"])
def test_they_go_with_their_checkpoints(client, old_client, random, namespace):
    large = random.randbytes(9_000_000)
    saver, old = RaftdSaver(client), on_keys(old_client)
    place = put(old, put(old, config("thread", namespace), "1", large[:600_000]), "2", large)
    old.put_writes(place, [("value", large[:600_000])], "task")
    assert len(list(client.heaps.list("langgraph/"))) == 3
    saver.prune(["thread"])
    assert len(list(client.heaps.list())) == 2
    saver.copy_thread("thread", "copy")
    saver.delete_thread("thread")
    assert latest(saver, config("copy", namespace)) == large
    assert saver.get_tuple(config("copy", namespace)).pending_writes == [("task", "value", large[:600_000])]
    saver.delete_thread("copy")
    assert [*(entry.key for entry in client.list()), *client.heaps.list()] == ["langgraph/layout"]


def test_a_heap_is_deleted_behind_a_proxy_that_hides_its_size(monkeypatch):
    saver = saver_of(client := MemoryClient())
    put(on_keys(client, part_size=600), config(), "1", LARGE)
    respond = client._heap

    def without_size(key, request):
        response = respond(key, request)
        response.headers.pop("content-length", None)
        return response

    monkeypatch.setattr(client, "_heap", without_size)
    saver.delete_thread("thread")
    assert not client.entries


def test_a_deletion_leaves_no_heap_that_was_on_its_way(no_pauses):
    def write(saver):
        put(on_keys(saver._runner._client, part_size=600), config(), "1", LARGE)

    def delete(saver):
        saver.delete_thread("thread")

    for saver in overtaken({}, write, delete):
        delete(saver)
        assert not saver._runner._client.entries
