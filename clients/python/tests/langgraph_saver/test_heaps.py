"""Large values are heaps wherever heaps are allowed."""

import pytest
from raftd import Client
from raftd._messages import Answer
from raftd.langgraph import RaftdSaver

from .memory import HEAPS, MemoryClient
from .test_races import overtaken, saver_of
from .threads import config, latest, put

LARGE = "x" * 50_000


@pytest.mark.parametrize("namespace", ["", "long" * 150], ids=["short", "long"])
def test_they_stay_out_of_the_keys_and_go_with_their_thread(urls, random, namespace):
    large = random.randbytes(9_000_000)
    with Client(*urls, timeout=50) as client:
        saver = RaftdSaver(client)
        place = put(saver, put(saver, config("thread", namespace), "1", large[:600_000]), "2", large)
        saver.put_writes(place, [("value", large[:600_000])], "task")
        assert len(list(client.heaps.list("langgraph/"))) == 3
        assert sum(len(entry.value) for entry in client.list()) < 10_000
        saver.prune(["thread"])
        assert len(list(client.heaps.list())) == 2
        saver.copy_thread("thread", "copy")
        saver.delete_thread("thread")
        assert latest(saver, config("copy", namespace)) == large
        assert saver.get_tuple(config("copy", namespace)).pending_writes == [("task", "value", large[:600_000])]
        saver.delete_thread("copy")
        assert [*client.list(), *client.heaps.list()] == []


def test_a_copy_moves_none_of_their_bytes():
    saver = saver_of(client := MemoryClient())
    saver.put_writes(put(saver, config(), "1", LARGE), [("value", LARGE)], "task")
    client.bytes_read = client.bytes_written = 0
    saver.copy_thread("thread", "copy")
    assert client.bytes_read + client.bytes_written < len(LARGE)


@pytest.mark.parametrize(
    "refusal", [Answer(403), Answer(404), Answer(503, body=b'{"error": "this needs release 0.4", "code": ""}')]
)
def test_a_thread_begins_in_parts_and_goes_on_with_heaps(refusal):
    saver = saver_of(client := MemoryClient())
    client.heap_refusal = refusal
    first = put(saver, config(), "1", LARGE)
    client.heap_refusal = None
    put(saver, first, "2", LARGE + "2")
    assert [latest(saver, first), latest(saver, config())] == [LARGE, LARGE + "2"]
    assert sum(key.startswith(HEAPS) for key in client.entries) == 1


@pytest.mark.parametrize("status", [413, 507])
def test_a_heap_without_room_becomes_parts(status):
    saver = saver_of(client := MemoryClient())
    client.interpose(1, lambda: setattr(client, "heap_refusal", Answer(status)))
    put(saver, config(), "1", LARGE)
    assert latest(saver, config()) == LARGE


def test_a_heap_is_deleted_behind_a_proxy_that_hides_its_size(monkeypatch):
    saver = saver_of(client := MemoryClient())
    put(saver, config(), "1", LARGE)
    respond = client._heap

    def without_size(key, request):
        response = respond(key, request)
        response.headers.pop("content-length", None)
        return response

    monkeypatch.setattr(client, "_heap", without_size)
    saver.delete_thread("thread")
    assert not client.entries


def test_a_deletion_leaves_no_heap_that_was_on_its_way(no_pauses):
    def delete(saver):
        saver.delete_thread("thread")

    for saver in overtaken({}, lambda saver: put(saver, config(), "1", LARGE), delete):
        delete(saver)
        assert not saver._runner._client.entries


def test_a_late_pruner_spares_the_heap_that_a_copy_has_brought_back(no_pauses):
    saver = saver_of(client := MemoryClient())
    put(saver, config(), "1", LARGE)
    saver.copy_thread("thread", "copy")
    put(saver, config("copy", checkpoint="1"), "2")
    prune, copy = lambda saver: saver.prune(["copy"]), lambda saver: saver.copy_thread("thread", "copy")
    for saver in overtaken(client.entries, prune, copy):
        assert latest(saver, config("copy")) == LARGE
