"""The store's cache changes neither what a token may read, nor by much what a search can cost."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from threading import Barrier
from uuid import uuid4

import pytest
from langgraph.store.base import PutOp
from raftd import AsyncClient, Client, Forbidden, Put, Unavailable
from raftd._http.messages import Call, json_request
from raftd.langgraph import RaftdStore
from testbed.proxy import HTTPProxy

from .store_model import INDEX
from .test_store_changes import READER, record


def fill(client, namespace, keys, text=None):
    store = RaftdStore(client, index=INDEX)
    store.batch(PutOp(namespace, str(key), {"text": str(key), "more": text or uuid4().hex}) for key in keys)


def outcome(store, namespace, **options):
    try:
        return [(item.namespace, item.key, item.value) for item in store.search(namespace, limit=1000, **options)]
    except Forbidden:
        return Forbidden


@pytest.fixture
def secured(new_cluster):
    """A client without a token, the operator's, and a function that replaces the rules of the first."""

    def allow(*rules):
        for method, path, body in [("DELETE", "/anonymous", None), ("POST", "", {"name": "anonymous", "read": rules})]:
            request = json_request("change the rules", method, f"/v1/tokens{path}", body)
            request.body = request.body if body else b""
            operator._transport.call(Call(request, lambda _: None))

    cluster = new_cluster("--peers", "", count=1)
    cluster.start(timeout=60)
    [node] = cluster.nodes
    with Client(node.url, timeout=50) as worker, Client(node.url, token=node.operator_token, timeout=50) as operator:
        yield worker, operator, allow


@pytest.mark.ci
def test_a_cached_search_finds_what_a_new_store_finds_under_any_rules(secured, random, monkeypatch):
    monkeypatch.setattr(f"{READER}.SMALL_LISTING", random.choice([4, 100]))
    monkeypatch.setattr(f"{READER}.EDGE_PAGE", 2)
    worker, operator, allow = secured
    users = ["ada", "adam", "bo", "cy"]
    scopes = ["", "users/", "users/ad", "users/bo/!1", "none/", *(f"users/{user}/" for user in users)]
    store = RaftdStore(worker, index=INDEX)
    for step in range(80):
        if step == 0 or random.random() < 0.5:
            allow(*(f"kv/langgraph/store/{scope}*" for scope in random.sample(scopes, random.choice([1, 1, 1, 2]))))
        if random.random() < 0.5:
            fill(operator, ("users", random.choice(users)), random.sample(range(20), random.randrange(6)))
        if random.random() < 0.1:
            operator.delete_prefix(f"langgraph/store/users/{random.choice(users)}/")
        for namespace in [("users",), ("users", "bo")]:
            query = random.choice([None, "1"])
            expected = outcome(RaftdStore(worker, index=INDEX), namespace, query=query)
            assert outcome(store, namespace, query=query) == expected


@pytest.mark.parametrize(("other", "new_keys"), [("ada", range(30)), ("cy", range(700, 730))])
def test_new_items_at_the_edge_do_not_hide_the_older_ones_of_a_wider_rule(secured, other, new_keys):
    worker, operator, allow = secured
    allow("kv/langgraph/store/users/bo/*")
    fill(operator, ("users", "bo"), range(120))
    fill(operator, ("users", other), ["9" if other == "ada" else "0"])
    assert len(outcome(store := RaftdStore(worker), ("users",))) == 120
    allow("kv/langgraph/store/users/*")
    fill(operator, ("users", other), set(new_keys) - {9})
    assert outcome(store, ("users",)) == outcome(RaftdStore(worker), ("users",))


def test_a_cached_file_needs_the_rule_for_its_heap(secured):
    worker, operator, allow = secured
    allow("kv/langgraph/*", "heaps/langgraph/*")
    fill(operator, ("ada",), ["large"], "x" * 1_100_000)
    store = RaftdStore(worker)
    assert store.get(("ada",), "large")
    allow("kv/langgraph/*")
    assert outcome(store, ("ada",)) is Forbidden
    with pytest.raises(Forbidden):
        store.get(("ada",), "large")


@pytest.mark.parametrize(("count", "size"), [(20, 10), (250, 10), (1500, 10), (240, 50_000)])
def test_a_cached_search_takes_at_most_three_times_the_requests(client, count, size, random, monkeypatch):
    def disturb():
        for _ in range(random.choice([35, 250])):
            client.transaction([], [Put(f"other/{number}", "") for number in range(125)])

    def search(store):
        exchanges.clear()
        return [(item.key, item.value) for item in store.search(namespace)], len(exchanges)

    fill(client, namespace := (uuid4().hex,), range(count), "x" * size)
    exchanges = record(client, monkeypatch)
    search(store := RaftdStore(client))
    for changed in [0, random.randint(1, 5), count // 2 - 1, count]:
        for step in random.sample([disturb, lambda: fill(client, namespace, range(changed), "y" * size)], 2):  # noqa: B023
            step()
        if changed == count:
            client.delete_prefix(f"langgraph/store/{namespace[0]}/!1")
        (found, warm), (expected, cold) = search(store), search(RaftdStore(client))
        assert found == expected and warm <= 3 * cold, (changed, warm, cold)


@pytest.mark.parametrize("cache_size", [10_000, 10**8])
@pytest.mark.parametrize("kind", ["threads", "tasks", "tasks of a blocking client"])
def test_concurrent_first_searches_share_one_load(node, client, kind, cache_size, random):
    async def in_tasks():
        async with AsyncClient(proxy.url, timeout=50) as awaited:
            store = RaftdStore(awaited if kind == "tasks" else blocking, index=INDEX, cache_size=cache_size)
            return await asyncio.gather(*(store.asearch(namespace, query=key, limit=1) for key in keys))

    def in_thread(key):
        barrier.wait()
        return store.search(namespace, query=key, limit=1)

    fill(client, namespace := (uuid4().hex,), range(300), "x" * 10_000)
    keys = [str(key) for key in random.sample(range(300), random.randint(8, 16))]
    barrier = Barrier(len(keys))
    with HTTPProxy(node.client_port) as proxy, Client(proxy.url, timeout=50) as blocking:
        RaftdStore(blocking).search(namespace, limit=1)
        _, _, whole = proxy.take()
        if kind == "threads":
            store = RaftdStore(blocking, index=INDEX, cache_size=cache_size)
            with ThreadPoolExecutor(len(keys)) as threads:
                results = list(threads.map(in_thread, keys))
        else:
            results = asyncio.run(in_tasks())
        assert [item.key for [item] in results] == keys
        # Without a cache, a thread that starts late may find no other search in progress.
        assert proxy.take()[2] < whole * (3.5 if (kind, cache_size) == ("threads", 10_000) else 1.5)


def test_a_search_that_waits_sees_earlier_writes_and_survives_a_cancelled_load(node, client, random):
    async def work(number):
        for round in range(10):
            await store.aput(namespace, str(number), {"round": round})
            doomed = asyncio.create_task(store.asearch(namespace))
            asyncio.get_running_loop().call_later(random.random() / 500, doomed.cancel)
            found = {item.key: item.value for item in await store.asearch(namespace)}
            assert found[str(number)] == {"round": round}

    async def scenario():
        nonlocal store
        async with AsyncClient(node.url, timeout=50) as awaited:
            store = RaftdStore(awaited)
            await asyncio.gather(*map(work, range(8)))

    namespace, store = (uuid4().hex,), None
    asyncio.run(scenario())


def test_the_timeouts_of_waiting_searches_do_not_add_up(node, monkeypatch):
    async def fail(call, lease):
        calls.append(call)
        await asyncio.sleep(0)
        raise Unavailable("no node completed it")

    async def scenario():
        async with AsyncClient(node.url) as client:
            store = RaftdStore(client)
            monkeypatch.setattr(client._transport, "call", fail)
            return await asyncio.gather(*(store.asearch(("ada",)) for _ in range(16)), return_exceptions=True)

    calls = []
    assert [type(each) for each in asyncio.run(scenario())] == [Unavailable] * 16 and len(calls) == 2
