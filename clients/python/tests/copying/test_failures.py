"""Bad input, unreadable conversations, listings in pages, and a target that is down or full."""

import asyncio
import socket
import sys
from dataclasses import dataclass
from types import SimpleNamespace

import pytest
from agents import SQLiteSession
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.checkpoint.serde.encrypted import EncryptedSerializer
from langgraph.checkpoint.serde.jsonplus import JsonPlusSerializer
from langgraph.checkpoint.sqlite import SqliteSaver
from langgraph.checkpoint.sqlite.aio import AsyncSqliteSaver
from langgraph.store.base import PutOp
from langgraph.store.memory import InMemoryStore
from langgraph_saver.threads import chain, config, on, put
from raftd import AsyncClient, CopyIncomplete, RaftdError
from raftd.langgraph import RaftdSaver, RaftdStore
from raftd.openai_agents import RaftdSession
from testbed.cluster import Cluster

from .applications import Memory, Threads, message, opened


@dataclass
class Order:
    number: int


async def test_unreadable_threads_are_named_and_the_others_copied(client, copy, monkeypatch):
    corrupt = [f"corrupt{number}" for number in range(25)]
    async with AsyncSqliteSaver.from_conn_string(":memory:") as old:
        for thread in ["good", *corrupt, "class", "last"]:
            await asyncio.to_thread(put, old, config(thread), thread, Order(1) if thread == "class" else 1)
        await old.conn.execute("UPDATE checkpoints SET checkpoint = x'c1' WHERE thread_id LIKE 'corrupt%'")
        with monkeypatch.context() as patch, pytest.raises(CopyIncomplete, match="'class'.*Order") as raised:
            patch.delattr(sys.modules[__name__], "Order")
            await copy(old, RaftdSaver(client), concurrency=1)
        assert (set(raised.value.report.failures), raised.value.report.copied) == ({*corrupt, "class"}, 2)
        with pytest.raises(CopyIncomplete, match="'typo'.*nothing under this id") as raised:
            await copy(old, RaftdSaver(client), ["class", "typo"])
        assert raised.value.report.copied == 1


@pytest.mark.parametrize("is_encrypted", [False, True])
def test_an_allowed_class_that_cannot_be_imported_fails_the_copy(is_encrypted, copy, monkeypatch):
    serde = JsonPlusSerializer(allowed_msgpack_modules=[Order])
    if is_encrypted:
        cipher = SimpleNamespace(encrypt=lambda data: ("reversed", data[::-1]), decrypt=lambda _, data: data[::-1])
        serde = EncryptedSerializer(cipher, serde)
    old, new = InMemorySaver(serde=serde), InMemorySaver(serde=serde)
    chain(old, "a").invoke({"log": [Order(1)]}, on())
    with monkeypatch.context() as patch, pytest.raises(CopyIncomplete, match="Order: run the copy where"):
        patch.delattr(sys.modules[__name__], "Order")
        asyncio.run(copy(old, new))
    assert asyncio.run(copy(old, new)).copied == 1


def test_a_mistyped_path_is_no_successful_copy(copy, tmp_path):
    with SqliteSaver.from_conn_string(str(tmp_path / "typo.db")) as old:
        for stores in [(old, InMemorySaver()), (InMemoryStore(), InMemoryStore())]:
            with pytest.raises(CopyIncomplete, match="it is empty"):
                asyncio.run(copy(*stores))
            assert asyncio.run(copy(*stores, [])).total == 0


def test_a_target_that_loses_data_fails_the_verification(copy):
    class Forgetful(InMemorySaver):
        def put_writes(self, *_):
            pass

    chain(old := InMemorySaver(), "a").invoke({"log": []}, on())
    new = Forgetful()
    for _ in range(2):
        with pytest.raises(CopyIncomplete, match="could not verify"):
            asyncio.run(copy(old, new))


def test_a_listing_of_ids_does_not_keep_the_source_locked(copy):
    async def run():
        copying = asyncio.create_task(copy(old, InMemorySaver(), ids, concurrency=1))
        while not copying.done():
            await asyncio.sleep(0)
            assert not (old.lock.locked() and ids.gi_suspended), "a call of the application would block the loop"
        assert copying.result().copied == 2

    with SqliteSaver.from_conn_string(":memory:") as old:
        for thread in "ab":
            chain(old, "a").invoke({"log": []}, config(thread))
        ids = (saved.config["configurable"]["thread_id"] for saved in old.list(None))
        asyncio.run(run())


def test_bad_arguments_are_rejected(copy, tmp_path):
    savers = InMemorySaver(), InMemorySaver()
    for error, text, call in [
        (TypeError, "two LangGraph savers", lambda: copy(savers[0], InMemoryStore())),
        (TypeError, "list of ids", lambda: copy(*savers, "thread")),
        (TypeError, "pass their ids", lambda: copy(SQLiteSession, lambda id: None)),
        (ValueError, "concurrency", lambda: copy(*savers, concurrency=0)),
        (RaftdError, "writable file", lambda: copy(*savers, journal=tmp_path / "absent/journal")),
    ]:
        with pytest.raises(error, match=text):
            asyncio.run(call())


def test_two_copies_do_not_share_a_journal(copy):
    async def main():
        chain(old := InMemorySaver(), "a").invoke({"log": []}, on())
        await copy(old, new := InMemorySaver())
        return await asyncio.gather(copy(old, new), copy(old, new), return_exceptions=True)

    first, second = asyncio.run(main())
    assert first.unchanged == 1 and "no other copy" in str(second)


async def sessions(count, size):
    old = {str(number): SQLiteSession(str(number)) for number in range(count)}
    for session in old.values():
        await session.add_items([message("x" * size)])
    return old


def test_the_copy_gives_up_on_a_target_that_is_down(copy):
    async def main():
        old = await sessions(60, 1)
        async with AsyncClient(f"http://127.0.0.1:{unused.getsockname()[1]}", timeout=0.05) as client:
            await copy(old.get, lambda id: RaftdSession(client, id), old)

    with socket.socket() as unused, pytest.raises(CopyIncomplete, match="rest was skipped") as raised:
        unused.bind(("127.0.0.1", 0))
        asyncio.run(main())
    assert 20 <= raised.value.report.done < 30 and "Unavailable" in raised.value.report.failures["0"]


def test_a_copy_to_a_full_target_continues_once_it_has_space(copy, programs, tmp_path):
    async def main():
        old = await sessions(12, 100_000)
        async with AsyncClient(cluster.nodes[0].url, timeout=50) as client:
            with pytest.raises(RaftdError, match="max-state-size"):
                for number in range(20):
                    await client.put(f"ballast/{number}", b"x" * 100_000)
            with pytest.raises(CopyIncomplete, match="max-state-size") as raised:
                await copy(old.get, lambda id: RaftdSession(client, id), old, concurrency=1)
            await client.delete_prefix("ballast/")
            report = await copy(old.get, lambda id: RaftdSession(client, id), old)
            assert (report.copied, report.unchanged) == (len(raised.value.report.failures), raised.value.report.copied)

    with Cluster.on_free_ports(programs, tmp_path / "data", ["--max-state-size=1536KiB"], count=1) as cluster:
        cluster.start(timeout=60)
        asyncio.run(main())


@pytest.mark.debian("postgresql")
async def test_pages_with_equal_ids_and_times_omit_nothing(client, copy, new_store, monkeypatch):
    monkeypatch.setattr("raftd.langgraph._copying.listing.PAGE_CHECKPOINTS", 4)
    monkeypatch.setattr("raftd.langgraph._copying.items.PAGE_ITEMS", 4)
    async with opened(Threads(), url := new_store("postgres")) as saver, opened(Memory(), url) as store:
        for thread, id in enumerate("98776555555543"):
            put(saver, config(str(thread)), id)
        for _ in range(3):
            chain(saver, "a").invoke({"log": []}, on("long"))
        assert (await copy(saver, new := RaftdSaver(client))).copied == 15
        assert list(new.list(on("long"))) == list(saver.list(on("long")))
        store.batch([PutOp(("ada",), str(number), {}) for number in range(70)])
        assert (await copy(store, RaftdStore(client))).copied == 70
