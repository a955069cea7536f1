"""How a store keeps its copy of a namespace current, on real nodes."""

import asyncio
from copy import deepcopy
from itertools import cycle
from shutil import copytree, rmtree
from urllib.parse import parse_qsl
from uuid import uuid4

import pytest
from langgraph.store.base import PutOp, SearchOp
from raftd import AsyncClient, Client
from raftd.langgraph import RaftdStore
from raftd.langgraph._store.items import END
from servers import Response, forward, serving
from testbed.support.backups import Raftctl

from .store_model import INDEX, Model, random_operation

READER = "raftd.langgraph._store.reader"


@pytest.fixture
def folder(client):
    namespace = (uuid4().hex,)
    RaftdStore(client).batch(PutOp(namespace, str(number), {"n": number}) for number in range(30))
    return namespace


def route_of(path):
    """The short lists of keys that verify the token's rules have the route `edge`."""
    route, _, query = path.partition("?")
    parameters = dict(parse_qsl(query))
    is_short = parameters.get("limit") != "1000" or parameters.get("start_after", "").endswith(END)
    return "edge" if is_short and parameters.get("values") == "false" else route


def record(client, monkeypatch):
    """Returns a list that gets the route and the response of each request."""

    def send_and_record(step):
        exchanges.append((route_of(step.request.path), response := send(step)))
        return response

    send, exchanges = client._transport.send, []
    monkeypatch.setattr(client._transport, "send", send_and_record)
    return exchanges


@pytest.mark.extended
@pytest.mark.ci
def test_workers_agree_with_the_model_across_purges_restores_and_copies(
    new_cluster, programs, tmp_path, random, clock, monkeypatch
):
    async def run(batches):
        for _ in range(batches):
            clock.minutes += 1
            operations = [random_operation(random) for _ in range(random.randint(1, 4))]
            store = random.choice(workers)
            results = store.batch(operations) if random.random() < 0.5 else await store.abatch(operations)
            model.check(operations, results, clock.minutes)
            if random.random() < 0.03:
                client.delete_prefix("langgraph/store/a/")
                model.present = {place: put for place, put in model.present.items() if place[0][0] != "a"}
        for store in workers:
            searches = [SearchOp((), limit=100), SearchOp((), limit=100, query="tea")]
            model.check(searches, store.batch(searches), clock.minutes)

    async def disturb():
        nonlocal model
        await run(25)
        raftctl("backup", backup := uuid4().hex)
        saved = deepcopy(model)
        await run(25)
        client.put("unseen", "by the workers")
        client.delete("unseen")
        client.purge()
        await run(25)
        raftctl.restore(node, backup)
        cluster.wait_ready(timeout=60)
        model = saved
        await run(25)
        await copy_back()

    async def copy_back():
        """An idle worker misses the copy and the writes that repeat its revisions."""
        nonlocal model
        node.stop()
        copy, saved = copytree(node.directory, tmp_path / uuid4().hex), deepcopy(model)
        cluster.restart(node)
        await run(10)
        node.stop()
        rmtree(node.directory)
        copy.rename(node.directory)
        cluster.restart(node)
        model, idle = saved, workers.pop(0)
        await run(60)
        workers.append(idle)
        await run(0)

    async def scenario():
        async with AsyncClient(node.url, timeout=50) as other:
            workers.extend(RaftdStore(each, index=INDEX) for each in (client, client, other))
            await disturb()

    monkeypatch.setattr(f"{READER}.SCAN_PAGE", 3)
    monkeypatch.setattr(f"{READER}.LARGEST_PAGE", 3)
    monkeypatch.setattr("raftd.langgraph._store.entries.LARGEST_PAGE", 3)
    monkeypatch.setattr("raftd.langgraph._store.matrix.BLOCK_ROWS", 3)
    monkeypatch.setattr(f"{READER}.RETRY_SECONDS", 0)
    cluster = new_cluster("--peers", "", count=1)
    [node] = cluster.nodes
    raftctl = Raftctl(programs, tmp_path)
    raftctl.connect(node)
    cluster.start(timeout=60)
    model, workers = Model(), []
    with Client(node.url, timeout=50) as client:
        exchanges = record(client, monkeypatch)
        asyncio.run(scenario())
    responses = [each for route, each in exchanges if route == "/v1/changes" and hasattr(each, "status")]
    outcomes = {each.error["code"] if each.status >= 400 else "" for each in responses}
    assert outcomes >= {"", "below_floor", "other_cluster"}


def test_a_warm_search_reads_only_the_changes_and_the_edges(client, folder, monkeypatch):
    monkeypatch.setattr(f"{READER}.SMALL_LISTING", 10)
    store, other = RaftdStore(client), RaftdStore(client)
    store.search(folder)
    exchanges = record(client, monkeypatch)
    for number in range(3):
        other.batch([PutOp(("other",), "a", {"text": "x" * 5000}), PutOp(folder, "0", {"n": -number})])
        other.delete(folder, str(number + 1))
        exchanges.clear()
        assert [item.value["n"] for item in store.search(folder, limit=2)] == [-number, number + 2]
        assert [route for route, _ in exchanges] == ["/v1/changes", "edge", "edge"]
        assert all(len(response.body) < 1000 for _, response in exchanges)


def test_a_store_verifies_its_copy_once_at_each_node(new_cluster, monkeypatch):
    cluster = new_cluster()
    cluster.start(timeout=60)
    urls = cycle(node.url for node in cluster.nodes)
    with serving(lambda request: forward(request, next(urls))) as proxy, Client(proxy, timeout=50) as client:
        store = RaftdStore(client)
        store.put(("ada",), "a", {})
        exchanges = record(client, monkeypatch)
        assert all(store.search(("ada",)) for _ in range(12))
    assert 2 <= [route for route, _ in exchanges].count("/v1/kv") <= 3


def test_a_search_does_not_download_every_version_of_a_busy_item(client, folder, monkeypatch):
    monkeypatch.setattr("raftd.langgraph._store.entries.LARGEST_PAGE", 5)
    monkeypatch.setattr("raftd.langgraph._store.entries.MAX_SUPERSEDED_BYTES", 20_000)
    store = RaftdStore(client)
    store.search(folder)
    for number in range(30):
        store.put(folder, "0", {"n": number, "text": "x" * 10_000})
    exchanges = record(client, monkeypatch)
    assert store.search(folder)[0].value["n"] == 29
    assert sum(len(response.body) for _, response in exchanges) < 100_000
    exchanges.clear()
    assert store.search(folder) and [route for route, _ in exchanges] == ["/v1/changes", "edge"]


def test_a_write_between_the_pages_of_a_scan_is_seen_next_time(node, client, folder, monkeypatch):
    def send_and_write(step):
        if "start_after" in step.request.path:
            RaftdStore(other).put(folder, "0", {"n": "new"})
        return send(step)

    monkeypatch.setattr(f"{READER}.SCAN_PAGE", 20)
    send, store = client._transport.send, RaftdStore(client)
    monkeypatch.setattr(client._transport, "send", send_and_write)
    with Client(node.url, timeout=50) as other:
        assert [store.search(folder)[0].value["n"] for _ in range(2)] == [0, "new"]


def test_a_foreign_key_that_is_gone_does_not_fail_a_search(client, folder):
    store = RaftdStore(client)
    before = store.search(folder)
    client.put(key := f"langgraph/store/{folder[0]}/foreign", "not an item")
    client.delete(key)
    assert store.search(folder) == before


@pytest.mark.parametrize("status", [200, 302, 400, 401, 403, 404, 405, 501, 502])
def test_a_proxy_that_rejects_the_read_is_asked_again_later(node, client, folder, status, monkeypatch):
    def respond(request):
        paths.append(route_of(request.path))
        return Response(status) if is_blocked and paths[-1] == "/v1/changes" else forward(request, node.url)

    def search():
        RaftdStore(client).put(folder, key := uuid4().hex, {})
        paths.clear()
        assert store.search(folder)[0].key == key
        return paths.count("/v1/changes"), paths.count("/v1/kv")

    paths, is_blocked, now = [], True, 0
    monkeypatch.setattr(f"{READER}.monotonic", lambda: now)
    with serving(respond) as proxy, Client(proxy, timeout=50) as proxied:
        store = RaftdStore(proxied)
        assert [search(), search()] == [(1, 1), (0, 1)]
        is_blocked, now = False, 60
        assert [search(), search()] == [(1, 1), (1, 0)]
        is_blocked = True
        assert [search(), search()] == [(2, 1), (0, 1)]


def test_a_proxy_that_rejects_the_read_is_not_a_wrong_address(node, folder, caplog):
    def respond(request):
        return Response(404) if request.path.startswith("/v1/changes") else forward(request, node.url)

    with serving(respond) as first, serving(respond) as second, Client(first, second, timeout=50) as proxied:
        assert len(RaftdStore(proxied).search(folder)) == 10
    assert "wrong address" not in caplog.text
