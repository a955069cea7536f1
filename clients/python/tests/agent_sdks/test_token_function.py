"""One client serves several users, and its token function returns the token of the current one."""

import asyncio
from contextlib import asynccontextmanager
from contextvars import ContextVar
from uuid import uuid4

import pytest
from langgraph.checkpoint.base import empty_checkpoint
from langgraph.store.base import PutOp
from raftd import AsyncClient, Client, Forbidden, Message, Unavailable
from raftd.claude_agent import RaftdSessionStore
from raftd.google_adk import RaftdSessionService
from raftd.langgraph import RaftdSaver, RaftdStore
from raftd.openai_agents import RaftdSession

from .adk import event
from .file_subjects import SUBJECTS
from .test_files import advance
from .test_users import token_for

TOKEN = ContextVar("token")
TEXT = "private " * 4000
"""Long enough for every cache."""


@asynccontextmanager
async def shared_client(closed):
    TOKEN.set(token_for(closed, ["*"]))
    async with AsyncClient(*closed.urls, token=TOKEN.get, authority=closed.authority, timeout=50) as client:
        yield client


async def using(token, call):
    previous = TOKEN.set(token)
    try:
        return await call
    finally:
        TOKEN.reset(previous)


def put(saver, thread):
    checkpoint = empty_checkpoint() | {"channel_values": {"text": TEXT}, "channel_versions": {"text": "1"}}
    return saver.aput({"configurable": {"thread_id": thread, "checkpoint_ns": ""}}, checkpoint, {}, {"text": "1"})


async def test_a_search_returns_the_items_of_its_token(closed):
    async def owners():
        return {item.namespace[-1] for item in await store.asearch((root,), limit=200)}

    root = uuid4().hex
    async with shared_client(closed) as client:
        tokens = {name: token_for(closed, [f"kv/langgraph/store/{root}/{name}/*"]) for name in ("ada", "bob")}
        store = RaftdStore(client)
        await store.abatch(PutOp((root, "ada"), str(number), {}) for number in range(3))
        await store.aput((root, "bob"), "newest", {})
        for name in ["staff", "bob", "ada", "staff", "ada", "bob"]:
            await store.abatch(PutOp((root, owner), uuid4().hex, {}) for owner in tokens)
            expected = {name} if name in tokens else set(tokens)
            assert await using(tokens.get(name, TOKEN.get()), owners()) == expected


async def test_a_listing_is_not_kept_if_the_token_changes_during_it(closed, monkeypatch):
    async def send_as_staff(step):
        TOKEN.set(staff)
        return await send(step)

    root = uuid4().hex
    async with shared_client(closed) as client:
        staff, bob = TOKEN.get(), token_for(closed, [f"kv/langgraph/store/{root}/bob/*"])
        store, send = RaftdStore(client), client._transport.send
        await store.abatch(PutOp((root, "ada"), str(number), {}) for number in range(120))
        await store.aput((root, "bob"), "newest", {})
        with monkeypatch.context() as patch:
            patch.setattr(client._transport, "send", send_as_staff)
            await using(bob, store.asearch((root,), limit=200))
        assert [item.key for item in await using(bob, store.asearch((root,)))] == ["newest"]


async def test_a_cached_file_needs_the_rule_for_its_heap(closed):
    async with shared_client(closed) as client:
        store = RaftdStore(client)
        await store.aput(("scans",), "large", {"data": bytes(1_100_000)})
        await store.aget(("scans",), "large")
        with pytest.raises(Forbidden):
            await using(token_for(closed, ["kv/*"]), store.aget(("scans",), "large"))


async def test_a_cached_checkpoint_needs_the_rules_for_its_values(closed):
    async with shared_client(closed) as client:
        saver = RaftdSaver(client)
        config = await put(saver, uuid4().hex)
        assert await saver.aget_tuple(config)
        folders = {each.key.split("/")[1] async for each in client.list("langgraph/")} - {"threads"}
        limited = token_for(closed, [f"kv/langgraph/{each}*" for each in folders])
        with pytest.raises(Forbidden):
            await using(limited, saver.aget_tuple(config))


@pytest.mark.parametrize("order", [("own", "own", "other"), ("own", "other", "own")])
async def test_concurrent_writes_to_a_thread_keep_their_tokens(closed, order):
    async with shared_client(closed) as client:
        saver = RaftdSaver(client)
        tokens = {"own": TOKEN.get(), "other": token_for(closed, ["kv/other"])}
        config = await put(saver, uuid4().hex)
        writes = [
            using(tokens[name], saver.aput_writes(config, [("by", name)], str(n))) for n, name in enumerate(order)
        ]
        errors = await asyncio.gather(*writes, return_exceptions=True)
        assert [isinstance(each, Forbidden) for each in errors] == [name == "other" for name in order]
        assert [value for *_, value in (await saver.aget_tuple(config)).pending_writes] == ["own", "own"]


async def test_cached_conversations_and_ids_need_the_rule_for_their_log(closed):
    ids = {"app_name": "cached", "user_id": "ada", "session_id": "chat"}
    key = {"project_key": "cached", "session_id": "chat"}
    async with shared_client(closed) as client:
        openai, claude, adk = RaftdSession(client, "cached"), RaftdSessionStore(client), RaftdSessionService(client)
        log, session, first = client.session("cached"), await adk.create_session(**ids), event(TEXT)
        calls = [
            lambda: openai.add_items([{"text": TEXT}]),
            openai.get_items,
            lambda: claude.append(key, [{"type": "user", "uuid": "1", "text": TEXT}]),
            lambda: claude.load(key),
            lambda: adk.append_event(session, first),
            lambda: adk.get_session(**ids),
            lambda: log.append_new([Message(TEXT, "1")]),
        ]
        other = token_for(closed, ["kv/*"])
        for call in calls:
            await call()
            with pytest.raises(Forbidden):
                await using(other, call())


async def test_a_write_to_a_cached_checkpoint_needs_its_own_rules(closed):
    async with shared_client(closed) as client:
        saver = RaftdSaver(client)
        config = await put(saver, uuid4().hex)
        checkpoint = (await saver.aget_tuple(config)).checkpoint
        with pytest.raises(Forbidden):
            await using(token_for(closed, ["kv/other"]), saver.aput(config, checkpoint | {"id": "child"}, {}, {}))
        assert [each.config async for each in saver.alist(config)] == [config]


async def test_another_token_cannot_commit_an_unconfirmed_artifact(closed, monkeypatch):
    def fail(*_):
        raise Unavailable("the leader has failed")

    artifacts = SUBJECTS["artifacts"]
    async with shared_client(closed) as client:
        service = artifacts.open(client)
        with monkeypatch.context() as patch, pytest.raises(Unavailable):
            patch.setattr("raftd.google_adk._versions.Versions.add", fail)
            await artifacts.save(service, "eve", "scan", b"1")
        with pytest.raises(Forbidden):
            await using(token_for(closed, ["kv/other"]), artifacts.save(service, "eve", "scan", b"1"))
        assert await artifacts.load(service, "eve", "scan") is None


async def test_the_sweep_of_one_token_does_not_delay_that_of_another(closed, monkeypatch):
    artifacts = SUBJECTS["artifacts"]
    async with shared_client(closed) as client:
        service = artifacts.open(client, minutes=10)
        await artifacts.save(service, "bob", "old", b"1")
        await asyncio.gather(*service._sweeps)
        advance(monkeypatch, 11)
        service = artifacts.open(client, minutes=10)
        for user in "ada", "bob":
            rules = RaftdSessionService(client).user(app_name="shop", user_id=user).token_rules
            await using(token_for(closed, rules), artifacts.save(service, user, "new", b"1"))
            await asyncio.gather(*service._sweeps)
        assert await artifacts.load(service, "bob", "old") is None


async def test_a_blocking_client_calls_its_token_function_outside_the_event_loop(closed):
    def token():
        return asyncio.run(asyncio.sleep(0, TOKEN.get()))

    name = uuid4().hex
    TOKEN.set(token_for(closed, ["*"]))
    with Client(*closed.urls, token=token, authority=closed.authority, timeout=50) as client:
        saver, store = RaftdSaver(client), RaftdStore(client)
        await saver.aput_writes(config := await put(saver, name), [("text", TEXT)], "task")
        assert (await saver.aget_tuple(config)).pending_writes
        await store.aput((name,), "note", {})
        assert await store.asearch((name,))
        assert not await using(token_for(closed, [f"kv/langgraph/store/{name}/other/*"]), store.asearch((name,)))
