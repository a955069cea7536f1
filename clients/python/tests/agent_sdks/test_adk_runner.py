"""RaftdSessionService under ADK's Runner, with a scripted model."""

import asyncio
from copy import copy

import pytest
from google.adk.errors import StaleSessionError
from google.adk.errors.session_not_found_error import SessionNotFoundError
from google.adk.sessions import BufferedSessionService
from raftd import AsyncClient, LeaseHeld, LeaseLost
from raftd.google_adk import RaftdSessionService

from .adk import CHAT, USER, ask, event, services, texts, turns
from .harness import killing_leaders


@pytest.mark.ci
async def test_another_worker_continues_the_conversation_with_its_state(node):
    async with services(node.url) as (first, second, _):
        await ask(first, "one")
        await ask(second, "two")
        await ask(second, "elsewhere", session_id="other")
        session = await first.get_session(**CHAT)
    assert texts(session) == turns("one", "two")
    assert session.state == {"calls": 2, "user:calls": 3, "app:calls": 3}


@pytest.mark.filterwarnings("ignore:.*EXPERIMENTAL")
async def test_it_works_behind_the_buffered_service(node):
    async with services(node.url) as (first, second, _):
        buffered = BufferedSessionService(first)
        await ask(buffered, "one")
        await ask(buffered, "two")
        await buffered.flush()
        assert texts(await second.get_session(**CHAT)) == turns("one", "two")


async def test_without_a_lease_an_overtaken_run_fails(node):
    async with services(node.url) as (first, second, _):
        with pytest.raises(StaleSessionError):
            await ask(first, "one", before_reply=lambda: ask(second, "two"))


@pytest.mark.ci
async def test_exclusive_runs_take_turns(node):
    order = []

    async def run(service, question):
        async with service.exclusive(**CHAT) as held:
            order.append(question)
            await ask(held, question)

    async with services(node.url) as (first, second, _):
        await asyncio.gather(*(run(service, f"{id(service)} {word}") for service in (first, second) for word in "ab"))
        assert texts(await first.get_session(**CHAT)) == turns(*order)


async def test_exclusive_holds_only_its_session_and_does_not_create_it(node):
    async with services(node.url) as (first, second, log), first.exclusive(**CHAT, owner="first") as held:
        assert (held.lease.name, first.lease) == (log.name, None)
        assert await log.info() is None
        with pytest.raises(LeaseHeld, match="first"):
            async with second.exclusive(**USER, session_id=" chat ", wait=0):
                pass
        async with second.exclusive(**USER, session_id="other", wait=0):
            pass


async def test_a_run_that_has_lost_its_lease_stores_nothing_more(node):
    async with services(node.url) as (first, second, _), AsyncClient(node.url) as client:
        with pytest.raises(LeaseLost):
            async with first.exclusive(**CHAT) as held:
                # Only the cluster learns that the lease has ended.
                await ask(held, "one", before_reply=lambda: client.put("other", "", lease=copy(held.lease).ending))
        assert texts(await second.get_session(**CHAT)) == turns("one")[:3]


async def test_each_kind_of_write_depends_on_the_lease(node):
    claims = {}
    async with AsyncClient(node.url) as client:
        service = RaftdSessionService(client, prefix="fenced/", lease=claims.get)
        async with client.lease("fenced") as lease:
            claims["chat"] = claims["other"] = lease.claim
            session = await service.create_session(**CHAT)
        with pytest.raises(LeaseLost):
            await service.append_event(session, event("late", **{"user:late": 1}))
        with pytest.raises(LeaseLost):
            await service.delete_session(**CHAT)
        with pytest.raises(LeaseLost):
            await service.create_session(**USER, session_id="other")
        assert (await service.list_sessions(**USER)).sessions == [session]


async def test_holding_a_session_renews_its_ttl(node):
    async with services(node.url, ttl=10) as (first, second, _):
        session = await first.create_session(**CHAT)
        async with first.exclusive(**CHAT) as held:
            await second.create_session(**USER, session_id="younger")
            while await second.get_session(**USER, session_id="younger"):
                await asyncio.sleep(0.1)
            await held.append_event(session, event("still there"))


async def test_a_held_session_that_vanishes_is_not_started_again(node):
    async with services(node.url) as (first, second, log), first.exclusive(**CHAT) as held:
        with pytest.raises(SessionNotFoundError):
            await ask(held, "one", before_reply=lambda: second.delete_session(**CHAT))
        with pytest.raises(SessionNotFoundError):
            await ask(held, "two")
        assert await log.info() is None


async def test_runs_do_not_notice_that_leaders_are_killed(cluster, urls, random):
    async def converse(service, session_id, killed):
        asked = []
        while len(killed) < 3:
            asked.append(f"{session_id} {len(asked)}")
            async with service.exclusive(**USER, session_id=session_id) as held:
                await ask(held, asked[-1], session_id=session_id)
        session = await service.get_session(**USER, session_id=session_id)
        assert (texts(session), session.state["calls"]) == (turns(*asked), len(asked))

    async with services(*urls) as (first, _, _), killing_leaders(cluster, random) as killed:
        await asyncio.gather(*(converse(first, session_id, killed) for session_id in "abcd"))
