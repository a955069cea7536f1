"""RaftdMemoryService, beside ADK's InMemoryMemoryService."""

import asyncio
import inspect
from contextlib import asynccontextmanager, suppress
from importlib import import_module
from math import inf, nan
from uuid import uuid4

import pytest
from google.adk.events import Event, EventActions
from google.adk.memory import BaseMemoryService, InMemoryMemoryService
from google.adk.sessions import Session
from google.genai.types import Content, Part
from langgraph_saver.releases import LAST_RELEASE, released
from raftd import AsyncClient, Forbidden, InvalidRequest, LeaseLost, Unavailable
from raftd.google_adk import RaftdMemoryService, RaftdSessionService
from servers import forward, serving
from testbed.proxy import HTTPProxy
from virtual import hastened

from .adk import CHAT, USER, event, needs_adk_2_18
from .test_adk_storage import DEEP
from .test_token_function import TEXT, shared_client, using
from .test_users import token_for

WORDS = ["tea", "Tea", "team", "_", "1", "1️⃣", "❤️", "café", "cafe\u0301", "caf", "İ", "i", "ΟΔΟΣ", "οδος", "²", "✝"]
WORDS += ["Python", "Pythonя", "чай", "я", "\u0e49", "\0"]
UNSPACED = ["私はPythonを使う", "Pythonと", "と", "使う", "ข้าว"]
METHODS = ["add_session_to_memory", "add_events_to_memory", "add_memory", "delete_memory", "search_memory"]


@asynccontextmanager
async def workers(url, count=2):
    """Services with their own clients on a new prefix, and then the log of USER's memories."""
    prefix = f"{uuid4()}/"
    clients = [AsyncClient(url, timeout=50) for _ in range(count)]
    try:
        log = clients[0].session(f"{prefix}app/user/@raftd/memory")
        yield *(RaftdMemoryService(client, prefix=prefix) for client in clients), log
    finally:
        for client in clients:
            await client.close()


def session(events, id="chat", user=USER):
    return Session(**user, id=id, events=events)


async def found(service, query, user=USER):
    return [each.content.parts[0].text for each in (await service.search_memory(**user, query=query)).memories]


def phrase(random, words=WORDS + UNSPACED):
    return "".join(random.choice(words) + random.choice(["", " ", " ", "-"]) for _ in range(random.randrange(5)))


def random_event(random):
    """Ids and invocations recur."""
    ids = {"id": f"e{random.randrange(25)}", "invocation_id": random.choice(["", *"abcdef"]), "author": phrase(random)}
    parts = [Part(text="any " + phrase(random)) for _ in range(4)] + [
        Part(text=phrase(random), thought=True),
        Part.from_bytes(data=random.randbytes(8), mime_type="image/png"),
        Part.from_function_call(name="tea", args={"tea": None}),
    ]
    content = Content(role="model", parts=random.sample(parts, random.randrange(4))) if random.random() < 0.9 else None
    rewind = random.choice("abcdefg") if random.random() < 0.1 else None
    return Event(**ids, content=content, actions=EventActions(rewind_before_invocation_id=rewind))


def random_call(random, user, histories):
    method = random.choices(METHODS, [8, 8, 1, 4, 1])[0]
    id = random.choice(["", "a", "a/b"])
    events = [random_event(random) for _ in range(random.randrange(5))]
    if method == "add_session_to_memory":
        history = histories.setdefault((user["user_id"], id), [])
        history += events
        # A session may lack its oldest events, or have been read before the newest.
        loaded = history[-random.choice([3, 6, 100]) : random.choice([None, None, None, -2])]
        return method, {"session": session(loaded, id, user)}
    arguments = {
        "add_events_to_memory": {"events": events, "session_id": random.choice([id, None]), "custom_metadata": {}},
        "add_memory": {"memories": []},
        "delete_memory": {"memory_id": random.choice([None, *(f"e{number}" for number in range(25))])},
        "search_memory": {"query": phrase(random, WORDS)},
    }
    return method, user | arguments[method]


async def outcome(service, method, arguments):
    try:
        return await getattr(service, method)(**arguments)
    except NotImplementedError:
        return NotImplementedError


def test_the_comparison_has_every_method():
    assert {name for name, _ in inspect.getmembers(BaseMemoryService) if not name.startswith("_")} == set(METHODS)


@needs_adk_2_18
async def test_it_agrees_with_the_in_memory_service(node, random, monkeypatch):
    monkeypatch.setattr("raftd.google_adk._memory_cache.PAGE_ENTRIES", 7)
    for _ in range(12):
        reference = InMemoryMemoryService()
        histories = {}
        async with workers(node.url) as (*services, _):
            for _ in range(50):
                user = USER | {"user_id": random.choices(["user", "user/a"], [5, 1])[0]}
                searches = [("search_memory", user | {"query": query}) for query in ("any", phrase(random, WORDS))]
                for call in random_call(random, user, histories), *searches:
                    assert await outcome(random.choice(services), *call) == await outcome(reference, *call), call
                search = user | {"query": phrase(random)}
                ours, theirs = [(await each.search_memory(**search)).memories for each in (services[0], reference)]
                assert len(ours) == 10 or all(each in ours for each in theirs), search


async def test_a_session_that_is_added_twice_is_stored_once(node):
    first_event, unusual = event("tea"), event("tea \udc00")
    unusual.content.parts.append(Part.from_function_call(name="f", args={"a": [nan, inf, 10**40, 1e22, DEEP]}))
    async with workers(node.url) as (first, second, log):
        await first.add_session_to_memory(chat := session([first_event, unusual]))
        before = await log.read()
        await second.add_session_to_memory(chat)
        await second.add_events_to_memory(**CHAT, events=chat.events)
        assert await log.read() == before
        assert await found(second, "tea") == ["tea \udc00", "tea"]


async def test_an_addition_whose_response_was_lost_is_stored_once(node):
    chat = session([event("tea")])
    with HTTPProxy(node.client_port) as proxy:
        async with hastened(AsyncClient(proxy.url)) as client:
            service = RaftdMemoryService(client, prefix="lost/")
            proxy.to_lose = inf
            with pytest.raises(Unavailable):
                await service.add_session_to_memory(chat)
            proxy.to_lose = 1
            chat.events.append(event("more tea"))
            await service.add_session_to_memory(chat)
            assert await found(service, "tea") == ["more tea", "tea"]
            assert (await client.session("lost/app/user/@raftd/memory").info()).next_index == 2


@pytest.mark.ci
@pytest.mark.parametrize("is_applied", [False, True])
async def test_an_addition_whose_leader_is_killed_is_stored_once(cluster, is_applied):
    def respond(request):
        if not leader.is_running:
            return forward(request, follower.url)
        if not request.body:
            return forward(request, leader.url)
        if is_applied:
            statuses.append(forward(request, leader.url).status)
        leader.kill()
        raise ConnectionResetError

    leader, statuses = cluster.wait_leader(), []
    follower = next(each for each in cluster.nodes if each is not leader)
    with serving(respond) as proxy:
        async with workers(proxy) as (writer, reader, log):
            await writer.add_session_to_memory(session([event("tea"), event("more tea")]))
            assert not leader.is_running and statuses == [200] * is_applied
            assert await found(reader, "tea") == ["more tea", "tea"]
            assert (await log.info()).next_index == 2
    cluster.start([leader])


async def test_concurrent_changes_are_all_applied_once(node):
    chats = [session([event(f"tea {number}")], str(number)) for number in range(8)]
    async with workers(node.url, 3) as (*services, log):
        await services[0].add_events_to_memory(**USER, events=[old := event("old tea")])
        additions = [service.add_session_to_memory(chat) for chat in chats for service in services[1:]]
        await asyncio.gather(*additions, services[0].delete_memory(**USER, memory_id=old.id))
        assert sorted(await found(services[0], "tea")) == [f"tea {number}" for number in range(8)]
        assert str(await log.read()).count("tea") == 8


async def test_a_rewound_memory_stays_hidden_until_a_deletion_erases_it(node):
    secret = event("secret").model_copy(update={"invocation_id": "first"})
    rewind = Event(author="user", actions=EventActions(rewind_before_invocation_id="first"))
    async with workers(node.url, 1) as (service, log):
        for events in [secret], [secret, rewind], [secret]:
            await service.add_session_to_memory(session(events))
        assert not await found(service, "secret")
        await service.delete_memory(**USER, memory_id=secret.id)
        assert "secret" not in str(await log.read())


async def test_an_event_that_is_too_large_changes_nothing(node):
    async with workers(node.url, 1) as (service, _):
        await service.add_session_to_memory(session([event("tea")]))
        with pytest.raises(InvalidRequest, match="artifact service"):
            await service.add_session_to_memory(session([event("more tea"), event("x" * 9_000_000)]))
        assert await found(service, "tea") == ["tea"]


async def test_only_the_changes_of_a_large_history_are_transferred(node):
    events = [event(f"word{number} " + "tea " * 100) for number in range(1200)]
    with HTTPProxy(node.client_port) as traffic:
        async with workers(traffic.url) as (writer, reader, _):
            await writer.add_session_to_memory(session(events))
            for service in writer, reader:
                assert await found(service, "word0")
            # The later sessions lack their oldest events, as with `num_recent_events`.
            for start in range(3):
                traffic.take()
                events.append(event(f"new{start}"))
                await writer.add_session_to_memory(session(events[start:]))
                assert await found(reader, f"new{start}") == [f"new{start}"]
                requests, sent, received = traffic.take()
                assert requests == 3 and sent < 1000 and received < 4000
            await writer.delete_memory(**USER, memory_id=events[2].id)
            assert not await found(reader, "word2")
            assert len(await found(reader, "word0 word1 word3 word1199")) == 4


async def test_a_run_that_has_failed_cannot_add_memories(client):
    async def add_late():
        await may_add.wait()
        await memory.add_session_to_memory(session([event("late tea")]))

    may_add = asyncio.Event()
    memory = RaftdMemoryService(client, prefix="fenced/")
    with suppress(ConnectionError):
        async with RaftdSessionService(client, prefix="fenced/").exclusive(**CHAT, lease_ttl=600):
            await memory.add_session_to_memory(session([event("tea")]))
            late = asyncio.create_task(add_late())
            raise ConnectionError
    may_add.set()
    with pytest.raises(LeaseLost):
        await late
    assert await found(memory, "tea") == ["tea"]


@pytest.mark.parametrize("release", [LAST_RELEASE, None])
async def test_a_release_hides_and_erases_memories_with_its_token_rules(closed, release):
    package = released(release) if release else import_module("raftd")
    ids = USER | {"app_name": uuid4().hex}
    token = token_for(closed, ["kv/none"])
    options = {"token": lambda: token, "authority": closed.authority, "timeout": 50}
    async with package.AsyncClient(*closed.urls, **options) as old, AsyncClient(*closed.urls, **options) as client:
        sessions = import_module(f"{package.__name__}.google_adk").RaftdSessionService(old)
        user = sessions.user(**ids)
        token = token_for(closed, user.token_rules)
        memory = RaftdMemoryService(client)
        await user.delete()
        await memory.add_session_to_memory(session([event(TEXT)], user=ids))
        assert await found(memory, "private", ids) == [TEXT]
        assert not (await sessions.list_sessions(**ids)).sessions
        assert not await sessions.get_user_state(**ids)
        assert not (await user.conversations()).conversations
        assert not (await user.search("private")).matches
        await user.delete()
        assert not await found(memory, "private", ids)


async def test_cached_memories_need_the_rules_of_their_user(closed):
    async with shared_client(closed) as client:
        memory = RaftdMemoryService(client)
        await memory.add_session_to_memory(chat := session([event(TEXT)]))
        assert await found(memory, "private") == [TEXT]
        other = token_for(closed, RaftdSessionService(client).user(app_name="app", user_id="use").token_rules)
        with pytest.raises(Forbidden):
            await using(other, found(memory, "private"))
        with pytest.raises(Forbidden):
            await using(other, memory.add_session_to_memory(chat))
