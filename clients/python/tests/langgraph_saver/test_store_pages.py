"""What the pages of a search request from a real node."""

import asyncio
from uuid import uuid4

import pytest
from langgraph.store.base import PutOp
from raftd import AsyncClient, Client
from raftd.langgraph import RaftdStore
from raftd.langgraph._store import entries
from raftd.langgraph._store.reader import CACHE_SIZE, EDGE_PAGE
from servers import Response, forward, serving

COUNT, PAGE = 400, 20


@pytest.fixture
def folder(client, monkeypatch):
    """Its items exceed the cache."""
    monkeypatch.setattr("raftd.langgraph._store.reader.ITEMS_SHARE", 5000 / CACHE_SIZE)
    namespace = (uuid4().hex,)
    RaftdStore(client).batch(PutOp(namespace, str(number), {"n": number}) for number in range(COUNT))
    return namespace


def test_pages_beyond_the_cache_do_not_list_the_keys_again(client, folder, monkeypatch):
    def count_keys(step):
        response = send(step)
        assert "Idempotency-Key" not in step.request.headers
        listed.append(response.body.count(b'"key"') * ("values=false" in step.request.path))
        return response

    send, listed = client._transport.send, []
    monkeypatch.setattr(client._transport, "send", count_keys)
    store = RaftdStore(client)
    found = [item for offset in range(0, COUNT, PAGE) for item in store.search(folder, limit=PAGE, offset=offset)]
    assert [item.value["n"] for item in found] == list(range(COUNT))
    assert max(listed) <= EDGE_PAGE and sum(listed) < COUNT // 2


@pytest.mark.parametrize("is_before", [True, False], ids=["before", "after"])
def test_a_write_next_to_the_read_of_a_page_is_seen(node, client, folder, monkeypatch, is_before):
    def send_and_write(step):
        if not step.request.is_write:
            return send(step)
        response = None if is_before else send(step)
        other.put(f"langgraph/store/{folder[0]}/!new", value)
        return response or send(step)

    send, store = client._transport.send, RaftdStore(client)
    value = client.get(f"langgraph/store/{folder[0]}/!0").value
    with Client(node.url, timeout=50) as other, monkeypatch.context() as patch:
        patch.setattr(client._transport, "send", send_and_write)
        assert "new" not in [item.key for item in store.search(folder)]
    assert store.search(folder)[0].key == "new"


@pytest.mark.parametrize("status", [302, 403, 404, 405, 501, 502])
def test_a_search_works_through_a_proxy_that_allows_only_reads_of_keys(node, client, status):
    def respond(request):
        if request.method == "GET" and request.path.startswith("/v1/kv"):
            return forward(request, node.url)
        return Response(status if request.method == "POST" else 404)

    namespace = (uuid4().hex,)
    RaftdStore(client).batch(PutOp(namespace, str(number), {"round": 0}) for number in range(30))
    with serving(respond) as proxy, Client(proxy, timeout=50) as proxied:
        store = RaftdStore(proxied)
        for round in range(3):
            RaftdStore(client).batch(PutOp(namespace, str(number), {"round": round + 1}) for number in range(8))
            assert len(store.search(namespace, filter={"round": round + 1})) == 8


def test_a_scan_and_a_transaction_return_text_and_bytes(client, random):
    prefix, found = uuid4().hex, []
    for number, value in enumerate([b"", '"next":"ü"}'.encode(), *(random.randbytes(size) for size in range(60, 66))]):
        client.put(f'{prefix}/{number}"next":', value)
    client._transport.run(entries.scan_pages(prefix, 3, lambda response: found.extend(entries.entries_of(response))))
    assert found == list(client.list(prefix))
    assert client._transport.run(entries.read_entries([prefix, *(each.key for each in found)])) == [None, *found]


@pytest.mark.parametrize("kind", [Client, AsyncClient])
def test_a_page_is_parsed_while_the_next_one_is_requested(node, folder, kind):
    def take(_):
        events.append("take")

    def noting(steps):
        response = None
        for _ in range(2):
            call = steps.send(response)
            events.append("request")
            response = yield call
            events.append("response")

    async def scan():
        async with AsyncClient(node.url, timeout=50) as client:
            await client._transport.run(steps)

    events = []
    steps = noting(entries.scan_pages(f"langgraph/store/{folder[0]}/", PAGE, take))
    if kind is Client:
        with Client(node.url, timeout=50) as client:
            client._transport.run(steps)
    else:
        asyncio.run(scan())
    assert events == ["request", "response", "request", "take", "response"]
