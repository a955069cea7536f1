"""The Session for the OpenAI Agents SDK."""

import asyncio
from threading import Event
from uuid import uuid4

import pytest
from agents import Agent, Runner, RunState, SQLiteSession, function_tool
from agents.extensions.memory import EncryptedSession
from agents.memory import Session
from agents.testing import ModelStep, ScriptedModel, assistant_message, function_call
from raftd import AsyncClient, InvalidRequest, LeaseLost, SessionChanged
from raftd.openai_agents import RaftdSession
from servers import forward, serving
from transcripts import hard_values

from . import harness
from .harness import killing_leaders, revoke

client = harness.client


@pytest.fixture
def chat():
    return f"user-7/{uuid4()}"


def said(content):
    return {"role": "user", "content": content}


def responding(respond):
    return Agent(name="assistant", model=ScriptedModel([ModelStep.respond(respond)]))


async def compare(session, reference, random):
    items = [said(random.choice(["same", "é\0", "\ud83d", random.random()])) for _ in range(random.randrange(5))]
    limit = random.choice([None, None, 0, 1, 3, 2000])
    calls = [("add_items", items), ("get_items", limit), ("pop_item",), ("clear_session",)]
    [(method, *arguments)] = random.choices(calls, [10, 8, 6, 1])
    assert await getattr(session, method)(*arguments) == await getattr(reference, method)(*arguments), method


@pytest.mark.parametrize("settings", [None, {"limit": 4}])
async def test_random_operations_agree_with_sqlite(client, chat, random, settings):
    session, reference = (
        RaftdSession(client, chat, session_settings=settings),
        SQLiteSession(chat, session_settings=settings),
    )
    assert isinstance(session, Session) and session.session_settings == reference.session_settings
    for _ in range(400):
        await compare(session, reference, random)
    async with session.exclusive() as held:
        for _ in range(400):
            await compare(held, reference, random)
    assert await session.get_items(10_000) == await reference.get_items(10_000)
    await session.add_items([said("last")])
    assert await session.get_items(-1) == [], "as the SDK documents it, though SQLiteSession returns all items"


async def test_they_agree_while_leaders_are_killed(client, cluster, random):
    async def work(session):
        reference = SQLiteSession("reference")
        while len(killed) < 4:
            await compare(session, reference, random)
        assert await session.get_items() == await reference.get_items()

    sessions = [RaftdSession(client, str(uuid4()), ttl=600) for _ in range(6)]
    async with sessions.pop().exclusive() as held, killing_leaders(cluster, random) as killed:
        await asyncio.gather(*map(work, [held, *sessions]))


@pytest.mark.ci
async def test_the_runner_stores_the_same_as_in_sqlite(client, chat):
    @function_tool
    def weather(city: str) -> str:
        return f"snow in {city}"

    async def converse(session):
        call = function_call("weather", {"city": "Oslo"}, call_id="call-1")
        model = ScriptedModel([[call], [assistant_message("Snow.", item_id="1")], [assistant_message("Sun.")]])
        agent = Agent(name="assistant", model=model, tools=[weather])
        await Runner.run(agent, "Today?", session=session)
        async for _ in Runner.run_streamed(agent, "And tomorrow?", session=session).stream_events():
            pass
        return [call.input for call in model.calls], await session.get_items()

    async with RaftdSession(client, chat).exclusive() as session:
        inputs, items = await converse(session)
    assert len(items) == 6 and (inputs, items) == await converse(SQLiteSession(chat))


@pytest.mark.ci
async def test_concurrent_runs_take_turns(client, chat):
    async def respond(call):
        await asyncio.sleep(0.01)
        return [assistant_message(f"{len(call.input)} {call.input[-1]['content']}", item_id=str(uuid4()))]

    async def turn(question):
        async with RaftdSession(client, chat).exclusive() as session:
            await Runner.run(responding(respond), question, session=session)

    await asyncio.gather(*map(turn, "abcdefgh"))
    items = await RaftdSession(client, chat).get_items()
    assert [item["content"][0]["text"] for item in items[1::2]] == [
        f"{index + 1} {items[index]['content']}" for index in range(0, 16, 2)
    ]


async def test_a_stalled_run_cannot_write(client, cluster, chat):
    session = RaftdSession(client, chat)

    async def respond(call):
        revoke(held.lease, cluster)
        async with session.exclusive() as successor:
            await successor.add_items([said("successor")])
        return [assistant_message("stale")]

    with pytest.raises(LeaseLost):
        async with session.exclusive(lease_ttl=600) as held:
            await Runner.run(responding(respond), "question", session=held)
    stale = RaftdSession(client, chat, lease=held.lease.claim)
    for call in (stale.pop_item, stale.clear_session, lambda: stale.add_items([said("stale")])):
        with pytest.raises(LeaseLost):
            await call()
    assert await session.get_items() == [said("question"), said("successor")]
    with pytest.raises(ValueError, match="has a lease already"):
        await stale.exclusive().__aenter__()


async def test_a_run_does_not_revive_a_deleted_conversation(client, chat):
    async def respond(call):
        await RaftdSession(client, chat).clear_session()
        return [assistant_message("too late")]

    session = RaftdSession(client, chat)
    with pytest.raises(SessionChanged):
        await Runner.run(responding(respond), "question", session=session)
    assert await client.session(session.name).info() is None


@pytest.mark.parametrize("is_streamed", [False, True])
@pytest.mark.parametrize(
    ("is_encrypted", "fate"), [(False, "kept"), (False, "deleted"), (False, "restarted"), (True, "deleted")]
)
async def test_an_approval_continues_only_its_own_conversation(client, chat, is_encrypted, fate, is_streamed):
    @function_tool(needs_approval=True)
    def refund() -> str:
        return "Refunded."

    async def run(given):
        """On another worker each time."""
        async with RaftdSession(client, chat).exclusive() as held:
            session = EncryptedSession(chat, held, "a key for tests") if is_encrypted else held
            if not is_streamed:
                return await Runner.run(agent, given, session=session)
            result = Runner.run_streamed(agent, given, session=session)
            async for _ in result.stream_events():
                pass
            return result

    model = ScriptedModel([[function_call("refund", {}, call_id="c1")], [assistant_message("Done.")]])
    agent, stored = Agent(name="assistant", model=model, tools=[refund]), RaftdSession(client, chat)
    state = await RunState.from_string(agent, (await run("Refund my order.")).to_state().to_string())
    state.approve(state.get_interruptions()[0])
    if fate == "kept":
        await run(state)
        assert len(await stored.get_items()) == 4
        return
    await stored.clear_session()
    await stored.add_items(others := [said("Hello")] if fate == "restarted" else [])
    with pytest.raises(SessionChanged, match="in which this run paused"):
        await run(state)
    assert await stored.get_items() == others


@pytest.mark.filterwarnings("error")
async def test_close_may_be_awaited_and_leaves_the_client_open(client, chat):
    session = RaftdSession(client, chat)
    await session.add_items([said("hi")])
    session.close()
    await session.close()
    assert await RaftdSession(client, chat).get_items() == [said("hi")]


async def test_a_run_can_require_its_conversation(client, chat):
    session = RaftdSession(client, chat)
    with pytest.raises(SessionChanged, match="deleted or has expired"):
        async with session.exclusive(if_exists=True):
            pytest.fail("it has run")
    await session.add_items([said("hi")])
    async with session.exclusive(wait=0, if_exists=True) as held:
        assert await held.get_items() == [said("hi")]


async def test_a_held_conversation_outlives_its_ttl(client, chat):
    session = RaftdSession(client, chat, ttl=10)
    async with client.feed(sessions=session.name) as feed:
        async with session.exclusive() as held:
            await held.add_items([said("hi")])
            await client.session(session.name + "-unheld").write(ttl=12)
            expired = (event.session async for event in feed if getattr(event, "expired", False))
            assert await anext(expired) == session.name + "-unheld"
            assert await held.get_items() == [said("hi")]
        assert await anext(expired) == session.name


def test_a_cancelled_write_is_completed_first(node, chat):
    has_arrived, may_pass = Event(), Event()

    def respond(request):
        if request.method == "POST":
            has_arrived.set()
            may_pass.wait()
        return forward(request, node.url)

    async def main():
        async with AsyncClient(url, timeout=50) as client:
            session = RaftdSession(client, chat)
            task = asyncio.create_task(session.add_items([said("hi")]))
            await asyncio.to_thread(has_arrived.wait)
            task.cancel()
            done, _ = await asyncio.wait([task], timeout=0.1)
            may_pass.set()
            await asyncio.wait([task])
            assert not done and task.cancelled() and await session.get_items() == [said("hi")]

    with serving(respond) as url:
        asyncio.run(main())


async def test_concurrent_calls_of_one_run_keep_their_order(client, chat):
    items = list(map(said, range(20)))
    async with RaftdSession(client, chat).exclusive() as session:
        await asyncio.gather(*(session.add_items([item]) for item in items))
        assert await session.get_items() == items
        await session.replace_items([said("summary")])
        assert await session.get_items() == [said("summary")]


async def test_hard_values_and_50_000_items_come_back_equal(client, chat):
    session = RaftdSession(client, chat)
    hard, many = list(map(said, hard_values().values())), list(map(said, range(50_000)))
    for batch in [*([item] for item in hard), *(many[start : start + 1000] for start in range(0, 50_000, 1000))]:
        await session.add_items(batch)
    is_equal = await session.get_items() == hard + many and await session.get_items(2500) == many[-2500:]
    assert is_equal


@pytest.mark.parametrize(("count", "size"), [(1001, 1), (2, 5_000_000)])
async def test_a_batch_over_a_limit_is_stored_whole_or_not_at_all(client, chat, count, size):
    session, batch = RaftdSession(client, chat), [said("x" * size)] * count
    await session.add_items([said("kept")])
    for write in (session.add_items, session.replace_items):
        with pytest.raises(InvalidRequest, match="max-append-size"):
            await write([*batch, said("x" * 9_000_000)])
    assert await session.get_items() == [said("kept")]
    for write, expected in [(session.add_items, [said("kept"), *batch]), (session.replace_items, batch)]:
        await write(batch)
        is_equal = await session.get_items() == expected
        assert is_equal
