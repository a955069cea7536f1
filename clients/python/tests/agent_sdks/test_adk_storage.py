"""What RaftdSessionService stores, and what it rejects."""

import asyncio
import json
from contextlib import contextmanager
from functools import reduce
from math import inf, nan
from string import ascii_lowercase

import pytest
from google.adk.errors import StaleSessionError
from google.adk.errors.already_exists_error import AlreadyExistsError
from google.adk.errors.session_not_found_error import SessionNotFoundError
from google.adk.sessions import Session
from google.adk.sessions.base_session_service import GetSessionConfig
from google.genai.types import Part
from raftd import InvalidRequest, Unavailable
from servers import Response, forward, serving

from .adk import CHAT, USER, event, services, texts

DEEP = reduce(lambda inner, _: [inner], range(100), [])


@contextmanager
def losing_responses(node):
    """Yields a proxy's address and a set. While that is not empty, writes are carried out but get a 502."""
    faults = set()

    def respond(request):
        response = forward(request, node.url)
        return Response(502) if faults and request.method == "POST" else response

    with serving(respond) as url:
        yield url, faults


async def test_unusual_values_come_back_equal(node, random):
    values = {"surrogate": "a\ud800", "nul": "\0", "large": 10**40, "deep": DEEP, "wrapper": {"$json": "1"}}
    state = {scope + name: value for scope in ("", "user:", "app:") for name, value in values.items()}
    unusual = event("\udc00\0", **state)
    unusual.content.parts += [
        Part.from_bytes(data=random.randbytes(500_000), mime_type="image/png"),
        Part.from_function_response(name="read", response={"text": "é" * 2_500_000, **values}),
    ]
    async with services(node.url) as (first, second, _):
        session = await first.create_session(**CHAT, state={"limit": inf})
        await first.append_event(session, unusual)
        assert await second.get_session(**CHAT) == session
        assert session.state == state | {"limit": inf}


@pytest.mark.parametrize(("other", "stored"), [(len, repr(len)), (b"\xff", "/w==")], ids=["function", "bytes"])
async def test_numbers_stay_beside_a_value_that_adk_replaces(node, other, stored):
    def state(other):
        return {name: {"numbers": [nan, inf, -inf], "other": other} for name in ("own", "app:a", "user:a")}

    async with services(node.url) as (first, second, _):
        session = await first.create_session(**CHAT, state=state(other))
        for _ in "created", "appended":
            loaded = (await second.get_session(**CHAT)).state
            assert json.dumps(loaded, sort_keys=True) == json.dumps(state(stored), sort_keys=True)
            await first.append_event(session, event("a", **state(other)))


async def test_a_long_session_keeps_the_order_of_appending(node):
    events = [event(str(number)).model_copy(update={"timestamp": 5000.0 - number}) for number in range(2100)]
    async with services(node.url) as (first, second, _):
        session = await first.create_session(**CHAT)
        for start in range(0, len(events), 700):
            await first.append_events(session, events[start : start + 700])
        assert (await second.get_session(**CHAT)).events == events
        recent = await second.get_session(**CHAT, config=GetSessionConfig(num_recent_events=1001))
        assert recent.events == events[-1001:]


async def test_a_rejected_batch_changes_neither_the_store_nor_the_session(node):
    too_many = event("b", **{f"user:{number}": 1 for number in range(129)})
    async with services(node.url) as (first, second, _):
        session = await first.create_session(**CHAT)
        with pytest.raises(InvalidRequest, match="128"):
            await first.append_events(session, [event("a", own=1, **{"app:a": 1, "temp:a": 1}), too_many])
        assert (session.events, session.state) == ([], {})
        assert await second.get_session(**CHAT) == session


async def test_of_two_writers_with_the_same_history_one_is_stale_and_writes_no_keys(node):
    async with services(node.url) as (first, second, _):
        sessions = {first: await first.create_session(**CHAT), second: await second.get_session(**CHAT)}
        appends = [each.append_event(sessions[each], event("a", **{f"user:{id(each)}": 1})) for each in sessions]
        outcomes = await asyncio.gather(*appends, return_exceptions=True)
        assert sum(isinstance(outcome, StaleSessionError) for outcome in outcomes) == 1
        assert len(await first.get_user_state(**USER)) == 1


async def test_concurrent_appends_to_one_session_object_are_stored_in_order(node):
    async with services(node.url) as (first, second, _):
        session = await first.create_session(**CHAT)
        await asyncio.gather(*(first.append_event(session, event(text)) for text in ascii_lowercase))
        assert texts(await second.get_session(**CHAT)) == list(ascii_lowercase)


async def test_a_change_of_the_ttl_does_not_make_a_session_stale(node):
    async with services(node.url) as (first, second, log):
        session = await first.create_session(**CHAT)
        await log.write(ttl=3600)
        await first.append_event(session, event("a"))
        assert await second.get_session(**CHAT) == session


async def test_a_serialized_session_can_append_unless_it_is_stale(node):
    async with services(node.url) as (first, second, _):
        session = await first.create_session(**CHAT)
        for text in "ab":
            serialized = session.model_dump_json()
            session = Session.model_validate_json(serialized)
            await second.append_event(session, event(text))
            with pytest.raises(StaleSessionError):
                await first.append_event(Session.model_validate_json(serialized), event("stale"))
        assert await first.get_session(**CHAT) == session


async def test_a_write_to_an_expired_session_fails_and_shared_state_stays(node):
    async with services(node.url, ttl=5) as (first, _, log):
        session = await first.create_session(**CHAT, state={"user:name": "Ada"})
        while await log.info():
            await asyncio.sleep(0.1)
        with pytest.raises(SessionNotFoundError):
            await first.append_event(session, event("a", **{"user:name": "Bob"}))
        assert await log.info() is None
        assert await first.get_user_state(**USER) == {"name": "Ada"}


async def test_a_session_that_was_recreated_rejects_the_old_object(node):
    async with services(node.url) as (first, second, _):
        session = await first.create_session(**CHAT)
        await second.delete_session(**CHAT)
        await second.create_session(**CHAT)
        with pytest.raises(StaleSessionError):
            await first.append_event(session, event("a"))


@pytest.mark.parametrize("retry", ["alone", "in a larger batch", "by another worker", "after a partial read"])
async def test_an_event_whose_response_was_lost_is_stored_once(node, retry):
    lost, following = event("lost", count=1), event("following")
    with losing_responses(node) as (url, faults):
        async with services(url, is_hastened=True) as (first, second, _):
            session = await first.create_session(**CHAT)
            faults.add("lose")
            with pytest.raises(Unavailable):
                await first.append_event(session, lost)
            faults.clear()
            if retry == "after a partial read":
                session = await second.get_session(**CHAT, config=GetSessionConfig(num_recent_events=0))
            service = first if retry in ("alone", "in a larger batch") else second
            for batch in [[lost, following]] if retry == "in a larger batch" else [[lost], [following]]:
                await service.append_events(session, batch)
            stored = await second.get_session(**CHAT)
    assert texts(stored) == ["lost", "following"]
    assert texts(session) == (["following"] if retry == "after a partial read" else texts(stored))
    assert session.state == stored.state == {"count": 1}


async def test_a_stored_event_does_not_apply_its_state_again(node):
    old = event("old", count=1, **{"user:count": 1})
    async with services(node.url) as (first, second, _):
        session = await first.create_session(**CHAT)
        await first.append_events(session, [old, old, event("new", count=2, **{"user:count": 2})])
        await first.append_event(session, old)
        assert await second.get_session(**CHAT) == session
        assert (texts(session), session.state) == (["old", "new"], {"count": 2, "user:count": 2})


async def test_another_event_with_a_stored_id_is_an_error(node):
    async with services(node.url) as (first, _, _):
        session = await first.create_session(**CHAT)
        stored = await first.append_event(session, event("a"))
        with pytest.raises(AlreadyExistsError, match=stored.id):
            await first.append_event(session, event("b").model_copy(update={"id": stored.id}))
        assert texts(await first.get_session(**CHAT)) == ["a"]
