"""Sweeps over more files than a page has, and with tokens that may not delete them."""

import asyncio
import gc

import pytest
from raftd import AsyncClient, Forbidden, KeyValue
from raftd._adapters.files import File
from raftd.langgraph import RaftdStore

from .file_subjects import FLAGS, LARGE, NAMES, SUBJECTS, heaps
from .test_files import advance, each_subject
from .test_users import token_for

PAGE = 4


@pytest.fixture
def url(started_node, monkeypatch):
    monkeypatch.setattr("raftd.google_adk._artifacts.PAGE_KEYS", PAGE)
    monkeypatch.setattr("raftd.langgraph._store.batch.LARGEST_PAGE", PAGE)
    return started_node(*FLAGS).url


@each_subject
async def test_a_sweep_holds_only_a_few_pages_of_records(subject, url, monkeypatch):
    def records():
        return sum(isinstance(each, File | KeyValue) for each in gc.get_objects())

    async def counting(call, *arguments):
        held.append(records() - before)
        paths.append(call.request.path)
        return await send(call, *arguments)

    count, held, paths = 10 * PAGE, [], []
    async with AsyncClient(url, timeout=50) as client:
        store, send = subject.open(client), client._transport.call
        for number in range(count):
            await subject.save(store, "ada", f"file-{number}", LARGE)
        gc.collect()
        before = records()
        monkeypatch.setattr(client._transport, "call", counting)
        assert await subject.sweep(store) == 0
        assert max(held) <= 5 * PAGE
        assert not [path for path in paths if path.startswith("/v1/kv/")], "it has examined heaps that are in use"


@each_subject
async def test_a_sweep_deletes_exactly_the_expired_files_and_unused_heaps(subject, url, random, monkeypatch):
    names = [NAMES[2], "a", "a.txt", "a-1", "a0", "b", "x" * 400 + "y", "z"]
    expired, orphans = set(random.sample(names, 3)), random.sample(names, 3)
    async with AsyncClient(url, timeout=50) as client:
        expiring, lasting = subject.open(client, minutes=10), subject.open(client)
        for name in orphans:
            await subject.save(lasting, "ada", name, LARGE)
        await client.delete_prefix(subject.prefix)
        kept = 0
        for name in names:
            versions = random.randint(1, 2 * PAGE) if subject is SUBJECTS["artifacts"] else 1
            # Only the newest version decides.
            for _ in range(versions - 1):
                await subject.save(lasting if name in expired else expiring, "ada", name, LARGE)
            await subject.save(expiring if name in expired else lasting, "ada", name, LARGE)
            kept += 0 if name in expired else versions
        await asyncio.gather(*getattr(expiring, "_sweeps", ()))
        advance(monkeypatch, 11)
        assert await subject.sweep(lasting) == len(expired)
        assert {name for name in names if await subject.load(lasting, "ada", name) is None} == expired
        assert len(await heaps(client)) == kept


@pytest.mark.parametrize(
    "rules", [["kv/*"], ["kv/*", "heaps/langgraph/store/bob/*"], ["kv/langgraph/store/*", "heaps/langgraph/*"]]
)
async def test_an_erasure_fails_if_its_token_leaves_a_heap(closed, rules):
    def client_with(*rules):
        return AsyncClient(*closed.urls, token=token_for(closed, rules), authority=closed.authority, timeout=50)

    async with client_with("kv/langgraph/*", "heaps/langgraph/*") as client, client_with(*rules) as limited:
        await client.heaps["langgraph/store/ada/!scan/@file-" + "0" * 32].write(LARGE)
        await RaftdStore(limited).asweep_ttl()
        with pytest.raises(Forbidden):
            await RaftdStore(limited).asweep_ttl(erase=True)
        await RaftdStore(client).asweep_ttl(erase=True)
        assert await heaps(client) == []
