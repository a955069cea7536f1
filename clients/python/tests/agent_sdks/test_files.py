"""Files with expiry, tokens and older clients."""

import asyncio
import time
from contextlib import suppress
from itertools import count

import pytest
from google.adk.errors.input_validation_error import InputValidationError
from google.genai.types import FileData, Part
from langgraph.store.base import PutOp
from raftd import AsyncClient, Client, Forbidden, InvalidRequest, Unavailable
from raftd.google_adk import RaftdSessionService
from raftd.langgraph import RaftdStore
from servers import Response, forward, serving
from testbed.support.waiting import eventually

from .file_subjects import FLAGS, LARGE, SUBJECTS, VALUE_LIMIT, heaps, upload_keys
from .test_users import token_for

ITEMS, ARTIFACTS = SUBJECTS.values()
each_subject = pytest.mark.parametrize("subject", SUBJECTS.values(), ids=list(SUBJECTS))


@pytest.fixture
def url(started_node):
    return started_node(*FLAGS).url


def advance(monkeypatch, minutes):
    later = time.time() + 60 * minutes
    monkeypatch.setattr(time, "time", lambda: later)


def client_with(closed, *rules):
    return AsyncClient(*closed.urls, token=token_for(closed, rules), authority=closed.authority, timeout=50)


async def test_an_item_expires_unless_it_is_read(url, monkeypatch):
    async with AsyncClient(url, timeout=50) as client:
        await client.heaps["langgraph/store/own"].write(b"of the application")
        store = ITEMS.open(client, minutes=10)
        await store.abatch(PutOp(("ada",), name, {"data": LARGE}, ttl=10) for name in "ab")
        for expired in (0, 1):
            advance(monkeypatch, 6)
            assert await ITEMS.load(store, "ada", "a") == LARGE
            assert (await ITEMS.sweep(store), len(await heaps(client))) == (expired, 3 - expired)


async def test_an_artifact_expires_after_its_session(url, monkeypatch):
    async with AsyncClient(url, timeout=50) as client:
        await RaftdSessionService(client).create_session(app_name="shop", user_id="adam", session_id="chat")
        service = ARTIFACTS.open(client, minutes=10)
        for user, name in [("ada", "a"), ("ada", "a"), ("ada", "user:a"), ("adam", "a")]:
            await ARTIFACTS.save(service, user, name, b"1")
        await asyncio.gather(*service._sweeps)
        assert await ARTIFACTS.sweep(service) == 0
        advance(monkeypatch, 11)
        await ARTIFACTS.save(service := ARTIFACTS.open(client, minutes=10), "ada", "new", b"1")
        await asyncio.gather(*service._sweeps)
        assert (await ARTIFACTS.load(service, "ada", "a"), len(await heaps(client))) == (None, 3)


@pytest.mark.parametrize("count", [1, 101])
def test_a_search_sees_a_new_cluster_that_repeats_the_revisions(started_node, count):
    def fill(text):
        RaftdStore(client).batch(PutOp(("ada",), str(number), {"text": text}) for number in range(count))
        return [each.revision for each in client.list("langgraph/store/")]

    node = started_node()
    with Client(node.url, timeout=50) as client:
        store = RaftdStore(client)
        revisions = fill("old")
        assert store.search(("ada",))[0].value == {"text": "old"}
        node.kill()
        node.wipe()
        node.start()
        eventually("the node to be ready", lambda: node.is_ready)
        assert fill("new") == revisions
        assert [item.value for item in store.search(("ada",), limit=count)] == [{"text": "new"}] * count


@pytest.mark.parametrize("status", [400, 401, 403, 404, 405, 501])
async def test_a_proxy_need_not_forward_heaps(url, status):
    ada = {"app_name": "shop", "user_id": "ada"}
    with serving(lambda request: Response(status) if "/v1/heaps" in request.path else forward(request, url)) as proxy:
        async with AsyncClient(proxy, timeout=50) as client:
            service = RaftdSessionService(client)
            await service.create_session(**ada, state={"user:name": "Ada"})
            await service.user(**ada).delete()
            assert await service.get_user_state(**ada) == {}
            assert await RaftdStore(client).asweep_ttl() == 0
            with pytest.raises(InvalidRequest):
                await ITEMS.save(RaftdStore(client), "ada", "large", LARGE)


@pytest.mark.parametrize("lines", [1, 50], ids=["in the key", "in the heap"])
def test_a_query_finds_a_large_item_by_its_vectors(url, lines):
    index = {"dims": 100, "embed": lambda texts: [[len(text), 1] * 50 for text in texts], "fields": ["lines[*]"]}
    with Client(url, timeout=50) as client:
        store = RaftdStore(client, index=index, part_size=VALUE_LIMIT)
        store.put(("ada",), "large", large := {"lines": [f"{number:03}" for number in range(lines)], "data": LARGE})
        store.put(("ada",), "small", {"lines": ["a"]})
        [found] = store.search(("ada",), query="tea", limit=1)
        assert (found.value, found.score) == (large, pytest.approx(1))


@each_subject
async def test_concurrent_saves(subject, url):
    count = 70
    async with AsyncClient(url, timeout=50) as client:
        stores = [subject.open(client) for _ in range(3)]
        saves = (subject.save(stores[each % 3], "ada", "a", LARGE + bytes(each)) for each in range(count))
        versions = await asyncio.gather(*saves)
        assert subject is ITEMS or sorted(versions) == list(range(count))
        assert len(await heaps(client)) == subject.heap_count(await subject.state(stores[0]))
        await subject.delete(stores[0], "ada", "a")
        assert await heaps(client) == await upload_keys(client) == []


@pytest.mark.parametrize("failure", [Unavailable("no response"), asyncio.CancelledError()], ids=["lost", "cancelled"])
async def test_a_retried_save_gets_one_version(url, failure, monkeypatch):
    async def fail_after_commit(call):
        result = await send(call)
        if call.request.method == "POST" and b'"exists"' in call.request.body:
            raise failure
        return result

    async with AsyncClient(url, timeout=50) as client:
        service = ARTIFACTS.open(client)
        send = client._transport.call
        with monkeypatch.context() as patch, suppress(type(failure)):
            patch.setattr(client._transport, "call", fail_after_commit)
            await ARTIFACTS.save(service, "ada", "a", b"1")
        assert await ARTIFACTS.save(ARTIFACTS.open(client), "ada", "a", b"2") == 1
        assert [await ARTIFACTS.save(service, "ada", "a", b"1") for _ in range(2)] == [0, 2]


async def test_a_reference_is_followed_within_its_user(url):
    async def refer(user, name, uri):
        await service.save_artifact(**ARTIFACTS.ids(user, name), artifact=Part(file_data=FileData(file_uri=uri)))
        return await ARTIFACTS.load(service, user, name)

    async with AsyncClient(url, timeout=50) as client:
        await ARTIFACTS.save(service := ARTIFACTS.open(client), "ada", "first", b"1")
        uri = (await service.get_artifact_version(**ARTIFACTS.ids("ada", "first"))).canonical_uri
        assert await refer("ada", "second", uri) == b"1"
        with pytest.raises(InputValidationError, match="same app and user"):
            await refer("adam", "second", uri)
        with pytest.raises(InputValidationError, match="depth"):
            await refer("ada", "loop", uri.replace("first", "loop"))


async def test_the_store_needs_heaps_only_for_large_items(closed):
    large = bytes(1_100_000)
    own = ["kv/langgraph/store/ada/*", "kv/langgraph/uploads/ada/*", "heaps/langgraph/store/ada/*"]
    async with (
        client_with(closed, *own) as owner,
        client_with(closed, own[0]) as limited,
        client_with(closed, "kv/langgraph/store/eve/*", "kv/langgraph/uploads/*", "heaps/*") as neighbour,
    ):
        await ITEMS.save(RaftdStore(owner), "ada", "large", large)
        store = RaftdStore(limited)
        await ITEMS.save(store, "ada", "small", large[:1_040_000])
        assert len(await store.asearch(("ada",), limit=1)) == 1
        await ITEMS.delete(store, "ada", "small")
        for method, *data in [(ITEMS.load,), (ITEMS.delete,), (ITEMS.save, b""), (ITEMS.save, large)]:
            with pytest.raises(Forbidden, match=r"--write 'heaps/langgraph/\*'"):
                await method(store, "ada", "large", *data)
        with pytest.raises(InvalidRequest, match=r"max-value-size.*--write 'heaps/langgraph/\*'") as rejected:
            await ITEMS.save(store, "ada", "new", large)
        assert rejected.value.code.endswith("too_large")
        assert await store.asweep_ttl() == await RaftdStore(neighbour).asweep_ttl() == 0
        assert await ITEMS.load(RaftdStore(owner), "ada", "large") == large


async def test_erasure_needs_the_rules_for_artifacts_only_if_there_are_some(closed):
    ada = {"app_name": "shop", "user_id": "ada"}
    async with (
        client_with(closed, "sessions/adk/*", "kv/adk/shop/user/ada/*") as limited,
        client_with(closed, *RaftdSessionService(limited).user(**ada).token_rules) as owner,
    ):
        with pytest.raises(Forbidden, match=r"--write 'heaps/adk/\*'"):
            await ARTIFACTS.save(ARTIFACTS.open(limited), "ada", "a", b"1")
        await ARTIFACTS.erase(limited, "ada")
        await ARTIFACTS.save(ARTIFACTS.open(owner), "ada", "a", b"1")
        assert await RaftdSessionService(owner).get_user_state(**ada) == {}
        with pytest.raises(Forbidden, match="heaps/adk/shop/"):
            await ARTIFACTS.erase(limited, "ada")
        await ARTIFACTS.erase(owner, "ada")
        assert await heaps(owner) == []


@pytest.mark.ci
async def test_a_sweep_erases_an_upload_that_was_cancelled_at_any_request(url, monkeypatch):
    async def cancel_after(call, *arguments):
        nonlocal remaining
        result = await send(call, *arguments)
        if (remaining := remaining - 1) < 0:
            raise asyncio.CancelledError
        return result

    async with AsyncClient(url, timeout=50) as client:
        send, store = client._transport.call, RaftdStore(client)
        for position in count():
            remaining = position
            with monkeypatch.context() as patch, suppress(asyncio.CancelledError):
                patch.setattr(client._transport, "call", cancel_after)
                await ITEMS.save(RaftdStore(client), "ada", "scan", LARGE)
            await ITEMS.delete(store, "ada", "scan")
            await store.asweep_ttl()
            assert await heaps(client) == [], position
            if remaining >= 0:
                break


async def test_a_put_succeeds_although_a_sweep_follows_each_of_its_requests(url, monkeypatch):
    async def sweep_after(call, *arguments):
        result = await send(call, *arguments)
        await RaftdStore(other).asweep_ttl()
        return result

    async with AsyncClient(url, timeout=50) as client, AsyncClient(url, timeout=50) as other:
        send = client._transport.call
        monkeypatch.setattr(client._transport, "call", sweep_after)
        await ITEMS.save(RaftdStore(client), "ada", "scan", LARGE)
        assert await ITEMS.load(RaftdStore(other), "ada", "scan") == LARGE
        assert len(await heaps(other)) == 1


async def test_a_sweep_names_an_upload_whose_writer_would_not_retry(url, caplog):
    name = "ada/!scan/@file-" + "0" * 32
    async with AsyncClient(url, timeout=50) as client:
        await client.put(f"langgraph/uploads/{name}/open", "", ttl=600)
        await client.heaps[f"langgraph/store/{name}"].write(LARGE)
        await RaftdStore(client).asweep_ttl()
        assert "call sweep_ttl(erase=True)" in caplog.text and await heaps(client)
        await RaftdStore(client).asweep_ttl(erase=True)
        assert await heaps(client) == await upload_keys(client) == []
