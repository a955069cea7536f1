"""What a repeated copy does with conversations that have changed on either side, or change while it runs."""

import asyncio
from dataclasses import dataclass

import pytest
from agents import SQLiteSession
from google.adk.sessions import InMemorySessionService
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.store.memory import InMemoryStore
from langgraph_saver.threads import DeltaLog, chain, on
from raftd import CopyIncomplete
from raftd.google_adk import RaftdSessionService
from raftd.langgraph import RaftdSaver, RaftdStore
from raftd.openai_agents import RaftdSession

from .applications import event, message, say


def items(texts):
    return list(map(message, texts))


@dataclass
class Chat:
    """One conversation in two stores of any kind."""

    old: object
    new: object
    ids: object
    add: object
    read: object


def chat_of(kind, client):
    async def add_turn(saver, text):
        await chain(saver, text).ainvoke({"log": []}, on())

    async def turns(saver):
        return "".join((await chain(saver, "").aget_state(on())).values["log"])

    async def note(store):
        return item.value["text"] if (item := await store.aget(("ada",), "note")) else ""

    async def add_note(store, text):
        await store.aput(("ada",), "note", {"text": await note(store) + text})

    async def events(service):
        session = await service.get_session(app_name="shop", user_id="ada", session_id="chat")
        return "".join(each.content.parts[0].text for each in session.events)

    async def texts(sessions):
        return "".join(item["content"] for item in await sessions("chat").get_items())

    if kind == "threads":
        return Chat(InMemorySaver(), RaftdSaver(client), None, add_turn, turns)
    if kind == "memory":
        return Chat(InMemoryStore(), RaftdStore(client), None, add_note, note)
    if kind == "adk":
        services = InMemorySessionService(), RaftdSessionService(client)
        return Chat(*services, ["shop"], lambda service, text: say(service, "ada", "chat", event(text)), events)
    sessions = {"chat": SQLiteSession("chat")}.get, lambda id: RaftdSession(client, id)
    return Chat(*sessions, ["chat"], lambda store, text: store("chat").add_items(items(text)), texts)


KINDS = pytest.mark.parametrize("kind", ["threads", "memory", "adk", "openai"])


@pytest.mark.ci
@KINDS
async def test_only_a_change_of_the_source_is_copied(client, copy, kind, tmp_path):
    chat = chat_of(kind, client)
    for text in "ab":
        await chat.add(chat.old, text)
        assert (await copy(chat.old, chat.new, chat.ids)).copied == 1
    await chat.add(chat.new, "c")
    assert (await copy(chat.old, chat.new, chat.ids)).ahead == 1
    await chat.add(chat.old, "x")
    for journal in ("journal.db", "lost.db"):
        with pytest.raises(CopyIncomplete, match="changed in both") as raised:
            await copy(chat.old, chat.new, chat.ids, journal=tmp_path / journal)
        assert (len(raised.value.report.conflicts), raised.value.report.failures) == (1, {})
    assert (await chat.read(chat.old), await chat.read(chat.new)) == ("abx", "abc")


@KINDS
async def test_a_store_is_not_changed_by_a_copy_to_itself(client, copy, kind):
    chat = chat_of(kind, client)
    await chat.add(chat.new, "a")
    revision = await client.put("probe", "")
    assert (await copy(chat.new, chat_of(kind, client).new, chat.ids)).unchanged == 1
    with pytest.raises(ValueError, match="same object"):
        await copy(chat.new, chat.new, chat.ids)
    assert await client.put("probe", "") == revision + 1


async def test_removed_items_follow_the_source_and_stay_removed_in_the_target(client, copy):
    chat = chat_of("openai", client)
    old, new = chat.old("chat"), chat.new("chat")
    await old.add_items(items("abc"))
    await copy(chat.old, chat.new, chat.ids)
    await old.clear_session()
    await old.add_items(items("Sd"))
    await copy(chat.old, chat.new, chat.ids)
    assert (await new.pop_item(), await chat.read(chat.new)) == (message("d"), "S")
    assert (await copy(chat.old, chat.new, chat.ids)).ahead == 1
    await new.clear_session()
    with pytest.raises(CopyIncomplete, match="no longer has it"):
        await copy(chat.old, chat.new, chat.ids)
    assert await new.get_items() == []


async def test_a_pruned_thread_is_not_rewound_even_without_the_journal(client, copy, tmp_path):
    chat = chat_of("threads", client)
    for text in "ab":
        await chat.add(chat.old, text)
    await copy(chat.old, chat.new)
    await chat.new.aprune(["thread"])
    assert (await copy(chat.old, chat.new)).ahead == 1
    await copy(chat.old, chat.new, journal=tmp_path / "lost.db")
    assert await chat.read(chat.new) == "ab"


async def test_snapshots_are_copied_to_a_saver_that_stores_values_by_version(client, copy):
    savers = RaftdSaver(client), InMemorySaver()
    for _ in range(6):
        await chain(savers[0], "a", state=DeltaLog).ainvoke({"log": ["q"]}, on())
        assert (await copy(*savers)).copied == 1
    first, second = (list(chain(saver, "a", state=DeltaLog).get_state_history(on())) for saver in savers)
    assert first == second


async def test_backing_out_of_an_interrupted_copy_removes_nothing(client, copy, monkeypatch):
    chat = chat_of("threads", client)
    await chat.add(chat.old, "a")
    monkeypatch.setattr(chat.new, "aput_writes", None)
    with pytest.raises(CopyIncomplete):
        await copy(chat.old, chat.new)
    assert (await copy(chat.new, chat.old)).ahead == 1
    assert await chat.read(chat.old) == "a"


async def test_a_long_thread_gains_turns_during_the_copy(client, copy, monkeypatch):
    async def put_and_talk(*arguments):
        if turns := next(remaining, None):
            await chat.add(chat.old, turns)
        return await put(*arguments)

    chat = chat_of("threads", client)
    for _ in range(15):
        await chat.add(chat.old, "a")
    put, remaining = chat.new.aput, iter("bc")
    monkeypatch.setattr(chat.new, "aput", put_and_talk)
    for expected in ("a" * 15, "a" * 15 + "bc"):
        assert (await copy(chat.old, chat.new)).copied == 1
        assert await chat.read(chat.new) == expected


@pytest.mark.parametrize("method", ["aget_tuple", "aput_writes"])
async def test_a_turn_in_a_thread_of_the_target_during_the_copy_stays_the_newest(client, copy, method, monkeypatch):
    async def talk_first(saver, *arguments):
        monkeypatch.undo()
        await chat.add(chat.new, "x")
        return await getattr(saver, method)(*arguments)

    chat = chat_of("threads", client)
    await chat.add(chat.old, "a")
    await copy(chat.old, chat.new)
    await chat.add(chat.old, "b")
    monkeypatch.setattr(RaftdSaver, method, talk_first)
    with pytest.raises(CopyIncomplete, match="another run has written"):
        await copy(chat.old, chat.new)
    assert await chat.read(chat.new) == "ax"


@pytest.mark.parametrize("gained", ["a", "ab", "S"])
async def test_a_turn_in_the_target_during_the_copy_is_kept(client, copy, gained, monkeypatch):
    async def read_and_talk(session, limit=None):
        monkeypatch.undo()
        found = await session.get_items(limit)
        await chat.add(chat.new, "x")
        return found

    chat = chat_of("openai", client)
    if gained != "a":
        await chat.add(chat.old, "a")
        await copy(chat.old, chat.new, chat.ids)
        await chat.old("chat").clear_session()
    await chat.add(chat.old, gained)
    monkeypatch.setattr(RaftdSession, "get_items", read_and_talk)
    with pytest.raises(CopyIncomplete, match="SessionChanged"):
        await copy(chat.old, chat.new, chat.ids)
    assert await chat.read(chat.new) == ("x" if gained == "a" else "ax")


async def test_whole_sessions_are_copied_and_two_are_never_merged(client, copy):
    old = {id: SQLiteSession(id, session_settings={"limit": 1}) for id in "ab"}
    for id, session in old.items():
        await session.add_items(items(id * 3))
    with pytest.raises(CopyIncomplete) as raised:
        await copy(old.get, lambda _: RaftdSession(client, "one"), ["a", "b", "a"])
    [left] = raised.value.report.conflicts
    assert await RaftdSession(client, "one").get_items() == items("ab".replace(left, "") * 3)


@pytest.mark.parametrize("is_interrupted", [False, True])
async def test_old_events_do_not_rewind_the_shared_state(client, copy, is_interrupted, monkeypatch):
    async def fail(*_):
        raise ConnectionError

    async def state():
        return (await new.get_session(app_name="shop", user_id="ada", session_id="first")).state

    old, new = InMemorySessionService(), RaftdSessionService(client)
    await say(old, "ada", "missed", *(event(**{"user:plan": "old", "app:n": n, f"user:{n}": n}) for n in range(130)))
    await say(old, "ada", "first", event(**{"user:plan": "copied"}), initial=1, **{"app:n": "initial"})
    await copy(old, new, [("shop", "ada", "first")])
    await say(new, "ada", "first", event(**{"user:plan": "new"}))
    expected = {"initial": 1, "app:n": "initial", "user:plan": "new"} | {f"user:{n}": n for n in range(130)}
    assert await state() == expected
    if is_interrupted:
        with monkeypatch.context() as patch, pytest.raises(CopyIncomplete):
            patch.setattr("raftd.google_adk._copying._restore", fail)
            await copy(old, new, ["shop"])
        assert await state() != expected
    await copy(old, new, ["shop"])
    assert await state() == expected
    assert {each.id for each in (await new.list_sessions(app_name="shop")).sessions} == {"first", "missed"}

    await say(old, "ada", "other", event(**{"user:plan": "both"}))
    with pytest.raises(CopyIncomplete) as raised:
        await copy(old, new, ["shop"])
    assert ([*raised.value.report.conflicts], await state()) == ([("shop", "ada", "user:plan")], expected)


async def test_a_cancelled_copy_leaves_nothing_running_and_can_be_repeated(client, copy):
    old, new = InMemorySaver(), RaftdSaver(client)
    for thread in range(12):
        chain(old, "a").invoke({"log": []}, on(str(thread)))
    task = asyncio.create_task(copy(old, new, concurrency=3, progress=lambda _: task.cancel()))
    with pytest.raises(asyncio.CancelledError):
        await task
    assert not [each for each in asyncio.all_tasks() if "worker" in each.get_coro().__qualname__]
    report = await copy(old, new)
    assert report.copied >= 9 and report.copied + report.unchanged == 12
