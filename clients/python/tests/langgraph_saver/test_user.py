"""A user's threads are listed and erased in one call, wherever their data is."""

import asyncio
from contextlib import suppress

import pytest
from langgraph.graph import START, StateGraph
from langgraph.types import Command, interrupt
from raftd import AsyncClient, SessionChanged
from raftd.langgraph import PendingInterrupt, RaftdSaver, thread_replies
from raftd.openai_agents import RaftdSession

from . import test_deployments
from .memory import Cut, MemoryClient
from .releases import on_keys
from .threads import ENCRYPTED, Log, ask, chain, config, on, put

client = test_deployments.client
QUESTION = {"role": "user", "content": "My card is 4111"}


@pytest.fixture
def awaited(node):
    return AsyncClient(node.url, timeout=50)


def stored(client):
    """The names of all keys, logs and heaps. Listings omit replies, so those are searched."""
    names = [each.key for each in client.list()] + [each.heap for each in client.heaps.list()]
    return names + [*client.sessions()] + [each.session for each in client.search_sessions("4111")]


@pytest.mark.parametrize("prefix", ["langgraph/", "chats/"])
async def test_all_of_a_user_is_listed_and_erased_and_nothing_else(awaited, prefix, client, old_client, random):
    saver = RaftdSaver(random.choice([client, awaited]), ttl={"default_ttl": 60})
    queue = awaited.queue(f"chat-{prefix[0]}")
    for user in ("adam", "ada"):
        put(on_keys(old_client, ttl={"default_ttl": 60}), config(f"{user}/keys"), "1", random.randbytes(600_000))
        for thread in ("a", "a-1", "é" * 100):
            put(saver, config(f"{user}/{thread}"), "1")
        reply = thread_replies(awaited, f"{user}/new", prefix=prefix).reply("1")
        await reply.start(append=[QUESTION], job=queue.job(QUESTION, id=f"{user} 1"))
        if user == "adam":
            others = stored(client)
    ada = saver.user("ada", prefix=prefix)
    await ada.set_title("ada/a", "First")
    with pytest.raises(SessionChanged):
        await ada.set_title("ada/absent", "None")
    listed, after = [], None
    for _ in range(3):
        page = await ada.conversations(limit=2, after=after)
        listed, after = listed + page.conversations, page.next
    assert after is None and listed == (await ada.conversations()).conversations
    assert {each.session_id: each.title for each in listed} == {
        f"ada/{name}": "First" if name == "a" else None for name in ("a", "a-1", "é" * 100, "new", "keys")
    }
    assert [each.changed_at for each in listed] == [
        *sorted((it.changed_at for it in listed[:-1]), reverse=True),
        None,
    ]
    await ada.delete()
    assert stored(client) == others and not (await ada.conversations()).conversations
    assert await thread_replies(awaited, "ada/new", prefix=prefix).pending() == []
    assert await thread_replies(awaited, "adam/new", prefix=prefix).pending() == [QUESTION]
    await saver.user("adam", prefix=prefix).delete()
    assert stored(client) == ["langgraph/layout"]


async def test_the_other_adapters_delete_waiting_jobs_too(awaited, client):
    for user in ("ada", "adam"):
        reply = RaftdSession(awaited, f"{user}/1").replies().reply("1")
        await reply.start(append=[QUESTION], job=awaited.queue("other").job(QUESTION, delay=60))
    await RaftdSession.user(awaited, "ada").delete()
    assert ["adam" in each.key for each in client.list("queues/other/")] == [True, True]
    await RaftdSession.user(awaited, "adam").delete()


async def test_pending_approvals_have_their_values(awaited, client, old_client):
    saver = RaftdSaver(awaited, serde=ENCRYPTED)
    builder = StateGraph(Log).add_node("inner", chain(None, ask)).add_edge(START, "inner")
    builder.add_node("pay", lambda _: {"log": [interrupt({"amount": 5})]}).add_edge(START, "pay")
    graph = builder.compile(saver)
    builder.compile(on_keys(old_client, serde=ENCRYPTED)).invoke({"log": []}, on("bob/keys"))
    for thread in ("bob/half", "bob/asked", "bob/clicked", "bobby/1"):
        await graph.ainvoke({"log": []}, on(thread))

    async def interrupts(thread):
        return [PendingInterrupt(thread, it.id, it.value) for it in (await graph.aget_state(on(thread))).interrupts]

    await graph.ainvoke(Command(resume={(await interrupts("bob/half"))[0].id: "yes"}), on("bob/half"))
    await thread_replies(awaited, "bob/asked").reply("1").start(append=["Never mind"])
    clicked, waiting = await interrupts("bob/clicked")
    await thread_replies(awaited, "bob/clicked").resume(clicked.id)
    expected = [waiting, *await interrupts("bob/half"), *await interrupts("bob/keys")]
    found = await saver.user("bob").pending_approvals()
    assert sorted(found, key=repr) == sorted(expected, key=repr) and len(found) == 4
    assert {"amount": 5} in [each.value for each in found]


def test_an_interrupted_erasure_is_completed_by_the_next(writer_of, no_pauses):
    put(writer_of(source := MemoryClient(), part_size=600, ttl={"default_ttl": 9}), config("ada/1"), "1", "x" * 2000)
    for changes in range(100):
        client = MemoryClient(source.entries)
        client.changes_left = changes
        with suppress(Cut):
            asyncio.run(RaftdSaver(client).user("ada").delete())
            break
        client.changes_left = None
        asyncio.run(RaftdSaver(client).user("ada").delete())
        assert not client.entries
    assert 2 < changes < 99 and not client.entries


def test_an_expired_thread_is_not_listed_and_a_listing_renews_none(writer_of, clock):
    ttl = {"default_ttl": 10, "refresh_on_read": True}
    chain(writer_of(client := MemoryClient(), ttl=ttl), ask).invoke({"log": []}, on("ada/1"))
    ada = RaftdSaver(client, ttl=ttl).user("ada")
    clock.minutes = 9
    assert len(asyncio.run(ada.pending_approvals())) == 1
    clock.minutes = 11
    assert not asyncio.run(ada.conversations()).conversations
