"""Queries on the cached matrix."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from itertools import count
from uuid import uuid4

import pytest
from langgraph.store.base import PutOp
from raftd import AsyncClient, Client
from raftd.langgraph import RaftdStore
from raftd.langgraph._store import matrix

from .memory import MemoryClient
from .store_model import INDEX, Model, embed, random_operation

NOTES = ("notes",)


@pytest.fixture(autouse=True)
def small_blocks(monkeypatch):
    monkeypatch.setattr(matrix, "BLOCK_ROWS", 3)
    monkeypatch.setattr(matrix, "FIRST_ROWS", 2)


def fill(store, size, namespace=NOTES):
    store.batch(PutOp(namespace, str(number), {"text": str(number)}) for number in range(size))


def test_random_operations_agree_with_the_model(random, clock):
    client, model = MemoryClient(), Model()
    workers = [RaftdStore(client, index=INDEX) for _ in range(2)]
    for clock.minutes in range(150):
        operations = [random_operation(random) for _ in range(random.randint(1, 4))]
        model.check(operations, random.choice(workers).batch(operations), clock.minutes)


@pytest.mark.parametrize("dimensions", [7, 384])
def test_equal_vectors_tie_in_any_row(dimensions, random, clock, monkeypatch):
    monkeypatch.setattr(matrix, "BLOCK_ROWS", 11)
    vectors = {text: [random.gauss() for _ in range(dimensions)] for text in ("tea", "query")}
    store = RaftdStore(MemoryClient(), index={"embed": lambda texts: [*map(vectors.get, texts)], "fields": "text"})
    keys = [str(number) for number in range(30)]
    for clock.minutes, key in enumerate([*keys, *random.sample(keys, 10)]):
        store.put(NOTES, key, {"text": "tea"})
        assert store.search(NOTES, query="query", limit=1)[0].key == key
    pages = [store.search(NOTES, query="query", limit=4, offset=offset) for offset in range(0, 30, 4)]
    assert [item.key for page in pages for item in page] == [item.key for item in store.search(NOTES, limit=30)]


def test_a_renewal_keeps_the_vectors_and_a_query_omits_what_has_expired(clock):
    store = RaftdStore(client := MemoryClient(), index=INDEX)
    store.batch(PutOp(NOTES, key, {"text": key}, ttl=10) for key in "ab")
    for clock.minutes in (6, 12):
        assert store.search(NOTES, query="a", limit=1)[0].key == "a"
    for each in (store, RaftdStore(client, index=INDEX)):
        [found] = each.search(NOTES, query="a")
        assert (found.value, found.score) == ({"text": "a"}, pytest.approx(1))


def test_other_dimensions_matter_only_in_an_item_that_matches():
    store = RaftdStore(client := MemoryClient(), index=INDEX)
    RaftdStore(client, index={"embed": lambda texts: [[1.0]]}).put(NOTES, "old", {"n": 0})
    store.put(NOTES, "new", {"text": "tea", "n": 1})
    assert [item.key for item in store.search(NOTES, query="tea", filter={"n": 1})] == ["new"]
    with pytest.raises(ValueError, match="put it again"):
        store.search(NOTES, query="tea", limit=1)
    store.delete(NOTES, "old")
    assert len(store.search(NOTES, query="tea")) == 1


def test_an_item_that_changes_during_a_query_has_the_score_of_its_value(monkeypatch):
    monkeypatch.setattr("raftd.langgraph._store.reader.ITEMS_SHARE", 1e-9)
    store = RaftdStore(client := MemoryClient(), index=INDEX)
    store.put(NOTES, "a", {"text": "coffee"})
    client.interpose(2, lambda: store.put(NOTES, "a", {"text": "tea"}))
    [found] = store.search(NOTES, query="tea")
    assert (found.value, found.score) == ({"text": "tea"}, pytest.approx(1))


@pytest.mark.parametrize("cache_size", [10_000, 100_000])
def test_a_namespace_beyond_the_cache_warns_once(cache_size, caplog):
    fill(store := RaftdStore(MemoryClient(), index=INDEX, cache_size=cache_size), 20)
    assert [store.search(NOTES, query=text)[0].key for text in "35"] == ["3", "5"]
    assert caplog.text.count("cache_size") == (cache_size == 10_000)


def test_a_query_lets_other_tasks_run_and_survives_its_cancellation(node, monkeypatch, random):
    """The clock makes every slice end after one unit of work."""

    async def search(text, turns):
        task = asyncio.create_task(store.asearch(namespace, query=text))
        for _ in range(turns):
            await asyncio.sleep(0)
        task.cancel()
        await asyncio.wait([task])

    async def scenario():
        nonlocal store
        async with AsyncClient(node.url, timeout=50) as client:
            fill(store := RaftdStore(client, index=INDEX), 30, namespace)
            for number in range(20):
                await store.aput(namespace, str(number), {"text": (text := uuid4().hex)})
                await search(text, random.randrange(60))
                assert (await store.asearch(namespace, query=text))[0].key == str(number)

    namespace, store = (uuid4().hex,), None
    monkeypatch.setattr("raftd.langgraph._common.steps.monotonic", count().__next__)
    asyncio.run(scenario())
    listing = store._reader._listings.get((b"", f"langgraph/store/{namespace[0]}/"))
    assert len(list(listing.matrix.ranked(matrix.Query(*embed(["tea"]))))) == 30 // matrix.BLOCK_ROWS


def test_threads_see_their_own_writes(node, monkeypatch):
    def write_and_query(number):
        store.put(namespace, key := str(number), {"text": (text := uuid4().hex)})
        found = store.search(namespace, query=text, limit=100)
        assert (found[0].key, found[0].score) == (key, pytest.approx(1))
        assert len({item.key for item in found}) == len(found) == 60

    monkeypatch.setattr("raftd.langgraph._common.steps.SLICE_SECONDS", 0)
    with Client(node.url, timeout=50) as client, ThreadPoolExecutor(6) as threads:
        fill(store := RaftdStore(client, index=INDEX), 60, namespace := (uuid4().hex,))
        list(threads.map(write_and_query, range(60)))
