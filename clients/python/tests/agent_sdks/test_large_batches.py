"""The adapters with batches that exceed one write."""

import asyncio
from math import inf
from uuid import uuid4

import pytest
from raftd import AsyncClient, Client, InvalidRequest, Unavailable
from raftd.claude_agent import RaftdSessionStore
from raftd.google_adk import RaftdSessionService
from raftd.openai_agents import RaftdSession
from servers import forward, serving
from testbed.proxy import HTTPProxy
from virtual import hastened

from .adk import CHAT, event
from .test_openai_wrappers import HISTORY, STACKS, automatically, compacting, manually

MANY = [{"role": "user", "content": str(number)} for number in range(2500)]
TRANSCRIPT = [{"type": "user", "number": number} for number in range(2500)]
KEY = {"project_key": "shop", "session_id": "chat"}


def after_each_part(node, action):
    def respond(request):
        response = forward(request, node.url)
        if request.path.endswith("/stage"):
            action()
        return response

    return serving(respond)


@pytest.mark.parametrize("stack", STACKS)
@pytest.mark.parametrize("compact", [automatically, manually])
async def test_a_compaction_succeeds_while_the_title_changes(node, compact, stack):
    with Client(node.url) as other, after_each_part(node, lambda: log.write(set={"title": str(uuid4())})) as url:
        async with AsyncClient(url, timeout=50) as client, RaftdSession(client, str(uuid4())).exclusive() as held:
            log, session = other.session(held.name), STACKS[stack](held, MANY)
            await session.add_items(HISTORY)
            await compact(session)
            assert await session.get_items() == MANY and log.info().state


@pytest.mark.parametrize("compact", [automatically, manually])
async def test_a_cancelled_run_does_not_wait_for_its_compaction(node, compact):
    async def run():
        async with session.exclusive() as held:
            await compact(compacting(held, MANY))

    loop = asyncio.get_running_loop()
    with after_each_part(node, lambda: loop.call_soon_threadsafe(task.cancel)) as url:
        async with AsyncClient(url, timeout=50) as client:
            session = RaftdSession(client, str(uuid4()))
            await session.add_items(HISTORY)
            task = asyncio.create_task(run())
            await asyncio.wait([task])
            assert task.cancelled() and await client.holder(session.name) is None
            assert (await session.get_items())[: len(HISTORY)] == HISTORY


@pytest.mark.parametrize(("passed", "stored"), [(1, []), (3, MANY)])
async def test_retried_items_are_stored_once(node, passed, stored):
    with HTTPProxy(node.client_port) as proxy:
        async with hastened(AsyncClient(proxy.url)) as client:
            session = RaftdSession(client, str(uuid4()))
            proxy.to_pass, proxy.to_lose = passed, inf
            with pytest.raises(Unavailable):
                await session.add_items(MANY)
            proxy.to_lose = 0
            assert await session.get_items() == stored
            await session.add_items(MANY)
            assert await session.get_items() == MANY


async def test_an_interrupted_fork_leaves_nothing(node):
    with HTTPProxy(node.client_port) as proxy:
        async with hastened(AsyncClient(proxy.url)) as client:
            store = RaftdSessionStore(client, prefix=f"{uuid4()}/")
            with pytest.raises(InvalidRequest, match="max-append-size"):
                await store.append(KEY, [*TRANSCRIPT, {"type": "x" * 9_000_000}])
            proxy.to_pass, proxy.to_lose = 1, inf
            with pytest.raises(Unavailable):
                await store.append(KEY, TRANSCRIPT)
            proxy.to_lose = 0
            assert await store.load(KEY) is None
            await store.append(KEY, TRANSCRIPT)
            assert await store.load(KEY) == TRANSCRIPT


async def test_adk_stores_all_events_with_their_state(client):
    service = RaftdSessionService(client, prefix=f"{uuid4()}/")
    events = [event("a", own=number, **{"user:shared": number}) for number in range(1001)]
    await service.append_events(await service.create_session(**CHAT), events)
    session = await service.get_session(**CHAT)
    assert (session.events, session.state) == (events, {"own": 1000, "user:shared": 1000})
