"""The store, beside LangGraph's own."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal

import pytest
from langgraph.store.base import PutOp, SearchOp
from raftd import AsyncClient, Client
from raftd.langgraph import RaftdStore
from raftd.langgraph._store.reader import CACHE_SIZE

from .memory import MemoryClient
from .store_model import INDEX, Model, random_operation

NOTES = ("notes",)


@pytest.mark.ci
@pytest.mark.parametrize("kind", [Client, AsyncClient])
def test_random_operations_are_answered_as_by_the_store_in_memory(kind, urls, random, clock):
    with Client(*urls, timeout=50) as cleaner:
        cleaner.delete_prefix("langgraph/")

    async def compare():
        store, model = RaftdStore(client := kind(*urls, timeout=50), index=INDEX), Model()
        for batch in range(200):
            clock.minutes = batch
            operations = [random_operation(random) for _ in range(random.randint(1, 4))]
            results = store.batch(operations) if kind is Client else await store.abatch(operations)
            model.check(operations, results, batch)
        if closing := client.close():
            await closing

    asyncio.run(compare())


def test_large_batches_and_busy_items(urls):
    with Client(*urls, timeout=50) as client, ThreadPoolExecutor(8) as threads:
        store = RaftdStore(client)
        store.batch(PutOp(NOTES, str(number), {"text": "x" * 10_000 * (number < 120)}) for number in range(300))
        assert [item.key for item in store.search(NOTES, limit=1000)] == [str(number) for number in range(300)]
        store.put(NOTES, "large", large := {"text": "x" * 1_100_000})
        assert store.get(NOTES, "large").value == large
        list(threads.map(lambda number: store.put(NOTES, "busy", {"n": number}), range(40)))
        assert store.get(NOTES, "busy").value["n"] in range(40)


def test_an_update_keeps_the_time_of_creation_and_drops_old_vectors(clock):
    store = RaftdStore(MemoryClient(), index=INDEX)
    store.put(NOTES, "a", {"text": "tea"})
    clock.minutes = 1
    store.put(NOTES, "a", {"text": "coffee"}, index=False)
    [item] = store.search(NOTES, query="tea")
    assert (round((item.updated_at - item.created_at).total_seconds()), item.score) == (60, None)


@pytest.mark.parametrize("options", [{}, {"filter": {"n": 1}}])
def test_a_search_returns_the_most_recently_updated_first(options, clock):
    store = RaftdStore(MemoryClient(), ttl={"default_ttl": 100})
    for label, key in ["xa", "yb", "xc", "yd", "yb"]:
        clock.minutes += 1
        store.put((label,), key, {"n": 1})
    clock.minutes += 1
    assert store.get(("x",), "a", refresh_ttl=True)
    assert [item.key for item in store.search((), **options)] == list("bdca")
    assert [item.key for item in store.search((), limit=2, offset=1, **options)] == list("dc")


def test_pages_of_a_query_have_each_item_once():
    store = RaftdStore(MemoryClient(), index=INDEX)
    store.batch(PutOp(NOTES, key, {"text": "tea"} if key in "cd" else {}) for key in "abcd")
    pages = [store.search(NOTES, query="tea", limit=1, offset=offset) for offset in range(5)]
    assert [item.key for page in pages for item in page] == list("cdab")


@pytest.mark.ci
@pytest.mark.parametrize("cache_bytes", [20_000, 10_000_000])
def test_pages_download_an_item_at_most_twice_and_show_each_change(cache_bytes, monkeypatch, clock):
    monkeypatch.setattr("raftd.langgraph._store.reader.ITEMS_SHARE", cache_bytes / CACHE_SIZE)
    client = MemoryClient(page_size=70)
    store, other = RaftdStore(client), RaftdStore(client)
    other.batch(PutOp(NOTES, str(number), {"text": "x" * 5000}) for number in range(200))
    other.search(NOTES, limit=0)
    whole = client.bytes_read
    keys = [item.key for offset in range(0, 200, 20) for item in store.search(NOTES, limit=20, offset=offset)]
    assert keys == [str(number) for number in range(200)]
    assert client.bytes_read - whole < (2.2 if cache_bytes < whole else 1.2) * whole
    clock.minutes = 1
    other.batch([PutOp(NOTES, "7", {"text": "new"}), PutOp(NOTES, "0", None)])
    before = client.bytes_read
    assert [(item.key, item.value["text"][:3]) for item in store.search(NOTES, limit=2)] == [("7", "new"), ("1", "xxx")]
    assert client.bytes_read - before < whole / 20


def test_an_offset_may_be_of_any_size():
    store = RaftdStore(MemoryClient())
    store.put(NOTES, "a", {})
    assert store.search(NOTES, offset=10**30) == []


def test_an_order_passes_over_what_it_cannot_compare():
    store = RaftdStore(MemoryClient())
    store.batch(PutOp(NOTES, str(day), {"day": day}) for day in [None, 7, "2026-01-01", "2026-03-01"])
    assert [item.key for item in store.search(NOTES, filter={"day": {"$gt": "2026-02-01"}})] == ["2026-03-01"]


@pytest.mark.parametrize("stored", [int, str, Decimal])
@pytest.mark.parametrize("operand", [int, str])
def test_an_order_compares_integers_exactly(stored, operand):
    def found(name):
        return [item.key for item in store.search(NOTES, filter={"id": {name: operand(middle)}})]

    store, middle = RaftdStore(MemoryClient()), 1_500_000_000_000_000_001
    store.batch(PutOp(NOTES, key, {"id": stored(middle + step)}) for step, key in enumerate("abc", -1))
    assert [*map(found, ["$lt", "$lte", "$gte", "$gt"])] == [["a"], ["a", "b"], ["b", "c"], ["c"]]


@pytest.mark.parametrize(
    ("filter", "keys"),
    [
        ({"$or": [{"n": 0}, {"n": {"$gt": 1}}]}, "ac"),
        ({"$or": [{"n": 0}, {"n": 1}], "n": {"$ne": 0}}, "b"),
        ({"$and": [{"n": {"$gt": 0}}, {"$or": [{"n": 0}, {"n": 2}]}]}, "c"),
        ({"$nor": [{"n": 0}, {"n": 2}]}, "b"),
        ({"$not": {"n": 1}}, "ac"),
        ({"$schema": "v1"}, "abc"),
        ({"$or": "text"}, ""),
    ],
)
def test_a_filter_combines_conditions(filter, keys):
    store = RaftdStore(MemoryClient())
    store.batch(PutOp(NOTES, key, {"n": number, "$schema": "v1"}) for number, key in enumerate("abc"))
    assert [item.key for item in store.search(NOTES, filter=filter)] == [*keys]


def test_a_field_may_have_the_name_of_an_operator():
    store = RaftdStore(MemoryClient())
    store.put(NOTES, "query", query := {"$or": [{"n": 1}]})
    assert [item.key for item in store.search(NOTES, filter=query)] == ["query"]


def test_a_query_without_an_index_fails_before_its_batch_writes():
    store = RaftdStore(MemoryClient())
    with pytest.raises(ValueError, match="has no index"):
        store.batch([PutOp(NOTES, "a", {}), SearchOp(NOTES, query="tea")])
    with pytest.raises(ValueError, match="has no index"):
        asyncio.run(store.asearch(NOTES, query="tea"))
    assert store.search(NOTES) == store.search(NOTES, query="") == []


@pytest.mark.parametrize(
    ("name", "value"),
    [("distance_type", "l2"), ("distance_type", "inner_product"), ("field", "a"), ("text_fields", "a")],
)
def test_an_option_of_the_index_that_cannot_take_effect_is_rejected(name, value):
    with pytest.raises(ValueError, match=name):
        RaftdStore(MemoryClient(), index=INDEX | {name: value})


def test_the_index_of_another_store_takes_effect():
    others = {"text_fields": "text", "distance_type": "cosine", "ann_index_config": {"kind": "hnsw"}}
    store = RaftdStore(MemoryClient(), index={"dims": 8, "embed": INDEX["embed"], **others})
    store.put(NOTES, "a", {"text": "tea", "private": "not for the embedding"})
    assert store.search(NOTES, query="tea")[0].score == pytest.approx(1)


@pytest.mark.parametrize(("fields", "of_item"), [("text", None), (["other"], "text")])
def test_a_string_names_one_field(fields, of_item):
    store = RaftdStore(MemoryClient(), index=INDEX | {"fields": fields})
    store.put(NOTES, "a", {"text": "tea", "t": "coffee"}, index=of_item)
    assert store.search(NOTES, query="tea")[0].score == pytest.approx(1)


def test_mistakes_are_named():
    store = RaftdStore(client := MemoryClient(), index=INDEX)
    store.put(NOTES, "a", {"text": "tea"})
    with pytest.raises(ValueError, match="unknown filter operator"):
        store.search(NOTES, filter={"text": {"$like": "t"}})
    with pytest.raises(ValueError, match="shorter namespace or key"):
        store.put(NOTES, "x" * 1024, {})
    with pytest.raises(ValueError, match="correct its dims"):
        RaftdStore(client, index=INDEX | {"dims": 3}).put(NOTES, "b", {"text": "tea"})
    with pytest.raises(ValueError, match="put it again"):
        RaftdStore(client, index={"dims": 1, "embed": lambda texts: [[1.0]]}).search(NOTES, query="tea")
