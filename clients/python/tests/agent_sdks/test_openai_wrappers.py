"""RaftdSession inside the SDK's compaction and encryption."""

import asyncio
import time
from contextlib import nullcontext, suppress
from dataclasses import make_dataclass
from importlib.metadata import version
from types import SimpleNamespace
from unittest.mock import Mock
from uuid import uuid4

import pytest
from agents import Agent, Runner, SQLiteSession
from agents.extensions.memory import EncryptedSession
from agents.memory import OpenAIResponsesCompactionSession, SessionABC
from agents.memory import session as sdk_session
from agents.testing import ScriptedModel, assistant_message
from cryptography.fernet import InvalidToken
from raftd import InvalidRequest, SessionChanged
from raftd.claude_agent import RaftdSessionStore
from raftd.google_adk import RaftdSessionService
from raftd.openai_agents import RaftdSession

from . import harness

client = harness.client


KEY = "a key for tests"
SUMMARY = {"type": "compaction", "encrypted_content": "SECRET summary"}
HISTORY = [{"role": role, "content": f"SECRET {turn}"} for turn in range(4) for role in ("user", "assistant")]


@pytest.fixture
def urls(node):
    return [node.url]


def compacting(store, output=(SUMMARY,), meanwhile=None):
    async def compact(**_):
        if meanwhile:
            await meanwhile()
        return SimpleNamespace(output=list(output))

    service = SimpleNamespace(responses=SimpleNamespace(compact=compact))
    return OpenAIResponsesCompactionSession(
        "chat", store, client=service, compaction_mode="input", should_trigger_compaction=lambda _: True
    )


def encrypted(store):
    return EncryptedSession("chat", store, KEY, ttl=3600)


async def automatically(session):
    """Runs one turn, and returns the input of the model."""
    model = ScriptedModel([[assistant_message("Noted.", item_id="m1")]])
    await Runner.run(Agent(name="assistant", model=model), "SECRET question", session=session)
    return model.last_call.input


async def manually(session):
    await session.run_compaction({"force": True})


def skipped_or_rejected():
    """Since 0.30, the SDK itself skips the compaction of a plain history that has changed."""
    return pytest.raises(SessionChanged) if version("openai-agents").startswith(("0.28.", "0.29.")) else nullcontext()


class Reversing(RaftdSession):
    """A subclass that transforms what it stores."""

    async def add_items(self, items):
        await super().add_items([repr(item)[::-1] for item in items])

    async def get_items(self, limit=None):
        known = {repr(item)[::-1]: item for item in [*HISTORY, SUMMARY]}
        return [known[text] for text in await super().get_items(limit)]


class Forwarding:
    """An application's wrapper that transforms what it stores, and forwards everything else."""

    def __init__(self, inner):
        self._inner = inner

    def __getattr__(self, name):
        return getattr(self._inner, name)

    async def add_items(self, items):
        await self._inner.add_items([{"boxed": item} for item in items])

    async def get_items(self, limit=None):
        return [item["boxed"] for item in await self._inner.get_items(limit)]

    async def clear_session(self):
        await self._inner.clear_session()


STACKS = {
    "compaction": compacting,
    "encryption outside": lambda store, *rest: encrypted(compacting(store, *rest)),
    "encryption inside": lambda store, *rest: compacting(encrypted(store), *rest),
    "own wrapper": lambda store, *rest: compacting(Forwarding(store), *rest),
}
RELEASES = {
    "installed": lambda patch: None,
    "calls no hook": lambda patch: [
        patch.delattr(RaftdSession, name) for name in ("_atomic_replace_items", "_get_compaction_snapshot")
    ],
    "lacks the snapshot": lambda patch: patch.delattr(sdk_session, "_CompactionSnapshot"),
    "changes the snapshot": lambda patch: patch.setattr(
        sdk_session, "_CompactionSnapshot", make_dataclass("Changed", ["items", "complete", "replace_suffix", "more"])
    ),
}


@pytest.mark.parametrize("release", RELEASES)
@pytest.mark.parametrize("stack", STACKS)
@pytest.mark.parametrize("compact", [automatically, manually])
async def test_a_compaction_replaces_the_history_or_leaves_it_intact(client, compact, stack, release, monkeypatch):
    RELEASES[release](monkeypatch)
    async with RaftdSession(client, str(uuid4())).exclusive() as held:
        log, session = client.session(held.name), STACKS[stack](held)
        await session.add_items(HISTORY)
        await log.write(set={"title": "Trip"}, ttl=3600)
        with pytest.raises(InvalidRequest, match="max-append-size"):
            await compact(STACKS[stack](held, [SUMMARY, SUMMARY | {"encrypted_content": "x" * 9_000_000}]))
        assert (await session.get_items())[: len(HISTORY)] == HISTORY
        # Since 0.30, a wrapper skips the compaction if another one has written.
        await compact(session := STACKS[stack](held))
        await session.add_items(HISTORY[:1])
        assert await session.get_items() == [SUMMARY, HISTORY[0]]
        await manually(STACKS[stack](held, []))
        assert await held.get_items() == []
        await session.add_items(HISTORY)
        info = await log.info()
        assert (info.state, info.ttl) == ({"title": "Trip"}, 3600)
        assert ("SECRET" in str(await held.get_items())) != stack.startswith("encryption")
        await session.clear_session()
        assert await log.info() is None


@pytest.mark.parametrize("stack", STACKS)
async def test_a_compaction_keeps_the_title(client, stack):
    store = RaftdSession(client, str(uuid4()))
    await client.session(store.name).write(set={"title": "Trip"})
    for compact in (automatically, manually):
        await STACKS[stack](store).add_items(HISTORY)
        await compact(session := STACKS[stack](store))
        assert await session.get_items() == [SUMMARY]
    assert (await client.session(store.name).info()).state == {"title": "Trip"}


async def test_a_compaction_does_not_bypass_a_subclass(client):
    store = Reversing(client, str(uuid4()))
    await store.add_items(HISTORY)
    await client.session(store.name).write(set={"title": "Trip"})
    assert await store._get_compaction_snapshot(10) is None
    await manually(compacting(store))
    assert await store.get_items() == [SUMMARY]
    assert (await client.session(store.name).info()).state == {"title": "Trip"}


async def test_a_snapshot_with_an_unknown_option_is_declined(client):
    store = RaftdSession(client, str(uuid4()))
    await store.add_items(HISTORY)
    assert await store._get_compaction_snapshot(10, keep_pinned=True) is None


@pytest.mark.parametrize("limit", [2, 3, 7, 8, 9])
@pytest.mark.parametrize("stack", ["compaction", "encryption outside"])
async def test_a_partial_compaction_agrees_with_sqlite(client, stack, limit):
    async def outcome(store):
        session = STACKS[stack](store)
        await session.add_items(HISTORY)
        return await automatically(session), await session.get_items(100)

    settings = {"limit": limit}
    seen, items = await outcome(RaftdSession(client, str(uuid4()), session_settings=settings))
    assert items[-1] == SUMMARY and (len(items) > 1) == (limit < len(HISTORY))
    assert (seen, items) == await outcome(SQLiteSession("chat", session_settings=settings))


async def test_a_compaction_drops_expired_encrypted_items(client):
    store = RaftdSession(client, str(uuid4()))
    session = encrypted(compacting(store))
    expired = session.cipher.encrypt_at_time(b"{}", int(time.time()) - 7200).decode()
    await store.add_items([session._wrap({}) | {"payload": expired}] * 20)
    await automatically(session)
    assert await session.get_items() == [SUMMARY] and len(await store.get_items()) == 1


async def test_a_compaction_yields_to_new_items_but_not_to_a_new_title(client):
    store = RaftdSession(client, str(uuid4()))
    log = client.session(store.name)
    await automatically(compacting(store, meanwhile=lambda: log.append(HISTORY[0])))
    assert (await store.get_items())[2:] == HISTORY[:1]
    await automatically(compacting(store, meanwhile=lambda: log.write(set={"title": "Trip"})))
    assert await store.get_items() == [SUMMARY]


@pytest.mark.parametrize("is_held", [False, True])
@pytest.mark.parametrize("stack", STACKS)
async def test_a_manual_compaction_keeps_what_another_worker_adds_meanwhile(client, stack, is_held):
    store = RaftdSession(client, str(uuid4()))
    other = STACKS[stack](RaftdSession(client, store.session_id))
    await other.add_items(HISTORY[:-1])
    async with store.exclusive(lease_ttl=600) if is_held else nullcontext(store) as own:
        with pytest.raises(SessionChanged) if stack.startswith("encryption") else skipped_or_rejected():
            await manually(STACKS[stack](own, [SUMMARY], lambda: other.add_items(HISTORY[-1:])))
        assert await other.get_items() == HISTORY
        await manually(STACKS[stack](own, [SUMMARY], lambda: client.session(own.name).write(set={"title": "Trip"})))
        assert await other.get_items() == [SUMMARY]


class InOtherTasks(Forwarding):
    """The store cannot see its callers."""

    async def get_items(self, limit=None):
        return await asyncio.create_task(super().get_items(limit))

    async def clear_session(self):
        await asyncio.create_task(super().clear_session())


class ReadingTwice(Forwarding):
    async def get_items(self, limit=None):
        await super().get_items(1)
        return await super().get_items(limit)


@pytest.mark.parametrize("wrap", [InOtherTasks, ReadingTwice])
async def test_no_wrapper_makes_a_compaction_lose_a_message(client, wrap):
    store = RaftdSession(client, str(uuid4()))
    other = encrypted(wrap(RaftdSession(client, store.session_id)))
    await other.add_items(HISTORY[:-1])
    with pytest.raises(SessionChanged):
        await manually(encrypted(compacting(wrap(store), meanwhile=lambda: other.add_items(HISTORY[-1:]))))
    assert await other.get_items() == HISTORY
    await other.add_items(HISTORY)
    await manually(encrypted(compacting(wrap(store))))
    assert await other.get_items() == [SUMMARY]


@pytest.mark.parametrize("budget", [None, 100])
async def test_the_summary_of_a_cached_history_replaces_no_newer_message(client, budget):
    store = RaftdSession(client, str(uuid4()))
    session = compacting(store)
    session.max_rollback_items = budget
    await session.add_items(HISTORY)
    await manually(session)
    await RaftdSession(client, store.session_id).add_items(HISTORY[:1])
    with suppress(SessionChanged):
        await manually(session)
    assert await store.get_items() == [SUMMARY, HISTORY[0]]


@pytest.mark.parametrize("wrap", [lambda store: store, compacting], ids=["directly", "around compaction"])
async def test_a_pop_with_a_wrong_key_removes_nothing(client, wrap):
    store = wrap(RaftdSession(client, str(uuid4())))
    session = encrypted(store)
    await session.add_items(HISTORY)
    with pytest.raises(InvalidToken):
        await EncryptedSession("chat", store, "a wrong key").pop_item()
    assert await session.pop_item() == HISTORY[-1]
    assert await session.get_items() == HISTORY[:-1]


async def test_a_compaction_does_not_revive_a_deleted_conversation(client):
    store = RaftdSession(client, str(uuid4()))
    log = client.session(store.name)
    await automatically(compacting(store, meanwhile=store.clear_session))
    assert await log.info() is None
    await store.add_items(HISTORY)
    with skipped_or_rejected():
        await manually(compacting(store, meanwhile=log.delete))
    assert await log.info() is None


async def test_a_limit_gives_the_model_no_output_without_its_call(client):
    call = {"type": "function_call", "call_id": "c1", "name": "weather", "arguments": "{}"}
    output = {"type": "function_call_output", "call_id": "c1", "output": "Snow."}
    store = RaftdSession(client, str(uuid4()), session_settings={"limit": 2})
    await store.add_items([HISTORY[0], call, output, HISTORY[1]])
    assert [item.get("role") for item in await automatically(compacting(store))] == ["assistant", "user"]


@pytest.mark.parametrize("hook", [None, lambda self, more: None, lambda self: object()])
async def test_reads_work_if_the_window_is_missing_or_changed(client, hook, monkeypatch):
    monkeypatch.delattr(SessionABC, "_take_history_window")
    if hook:
        monkeypatch.setattr(SessionABC, "_take_history_window", hook, raising=False)
    store = RaftdSession(client, str(uuid4()), session_settings={"limit": 2})
    await store.add_items(HISTORY)
    assert await store.get_items() == HISTORY[-2:]


async def test_a_wrapper_cannot_be_bypassed(client):
    session = encrypted(RaftdSession(client, "chat"))
    for name in ("exclusive", "replace_items"):
        with pytest.raises(AttributeError, match=rf"{name}\(\) of RaftdSession would bypass EncryptedSession"):
            getattr(session, name)
    assert session.name == "openai/chat"
    for adapter in (RaftdSessionStore(client), RaftdSessionService(client)):
        with pytest.raises(AttributeError, match="would bypass Forwarding"):
            Forwarding(adapter).exclusive()


class Proxy:
    def __init__(self, inner):
        self._inner = inner

    def __getattr__(self, name):
        return getattr(self._inner, name)


class Tracing(Proxy):
    """It forwards from a function of its own, and wraps every method."""

    def __getattr__(self, name):
        found = self._find(name)
        return (lambda *arguments, **options: found(*arguments, **options)) if callable(found) else found

    def _find(self, name):
        return getattr(self._inner, name)

    async def get_items(self, limit=None):
        return await self._inner.get_items(limit)


class Intercepting(Proxy):
    def __getattr__(self, name):
        return Forwarding(self._inner).add_items if name == "add_items" else getattr(self._inner, name)


class Aliasing(Forwarding):
    __getattr__ = lambda self, *name: getattr(self._inner, *name)  # noqa: E731


HARMLESS = [Proxy, Tracing, lambda inner: Mock(wraps=inner), lambda inner: Tracing(Proxy(inner))]


@pytest.mark.parametrize("wrap", HARMLESS)
async def test_a_wrapper_that_only_forwards_keeps_all_methods(client, wrap):
    store = RaftdSession(client, str(uuid4()))
    await wrap(store).replace_items(HISTORY)
    async with wrap(store).exclusive() as held:
        await held.add_items([SUMMARY])
    assert await store.get_items() == [*HISTORY, SUMMARY]
    assert wrap(RaftdSessionStore(client)).exclusive and wrap(RaftdSessionService(client)).exclusive


@pytest.mark.parametrize("harmless", HARMLESS)
@pytest.mark.parametrize("transforming", [encrypted, Forwarding, Intercepting, Aliasing])
async def test_a_harmless_wrapper_does_not_hide_another(client, harmless, transforming):
    store = RaftdSession(client, "chat")
    for session in (harmless(transforming(store)), transforming(harmless(store))):
        assert not hasattr(session, "exclusive") and not hasattr(session, "replace_items")


async def test_a_compaction_does_not_bypass_a_proxy_that_leaves_no_frame(client):
    store = RaftdSession(client, str(uuid4()))
    proxy = Forwarding(store)
    proxy._get_compaction_snapshot = store._get_compaction_snapshot
    await proxy.add_items(HISTORY)
    await automatically(compacting(proxy))
    assert all(item.keys() == {"boxed"} for item in await store.get_items())
