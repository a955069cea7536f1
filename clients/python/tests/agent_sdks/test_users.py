"""One user's data in each adapter, by plain ids, on a cluster that requires tokens."""

import asyncio
from uuid import uuid4

import pytest
from raftd import AsyncClient, Forbidden, SessionChanged
from raftd.claude_agent import RaftdSessionStore
from raftd.google_adk import RaftdSessionService, service_from_uri
from raftd.openai_agents import RaftdSession

from .adk import event

ADA = "ada é*%2F@example.com"
NEIGHBOUR = ADA + "2"


class OpenAI:
    default_title = None

    def __init__(self, client, user):
        self.client, self.user = client, user
        self.data = RaftdSession.user(client, user)

    async def chat(self, name):
        async with RaftdSession(self.client, f"{self.user}/{name}", ttl=600).exclusive() as held:
            await held.add_items([{"n": 1}])
            await held.clear_session()
            await held.replace_items([{"text": "Hello"}, {"n": 2}])
            await held.pop_item()
            assert await held.get_items() == [{"text": "Hello"}]
        return held.session_id


class Claude:
    default_title = "Hello"

    def __init__(self, client, user):
        self.store, self.user = RaftdSessionStore(client, ttl=600), user
        self.data = self.store.user(user)

    async def chat(self, name):
        key = {"project_key": self.user, "session_id": name}
        entries = [{"type": "user", "uuid": "u1", "message": {"role": "user", "content": "Hello"}}]
        async with self.store.exclusive(key) as held:
            await held.delete(key)
            for each in (key, key | {"subpath": "subagents/a"}, key | {"subpath": "subagents/b"}):
                await held.append(each, entries)
            assert await held.load(key) == entries and len(await held.list_subkeys(key)) == 2
            assert await held.list_sessions(self.user) and await held.list_session_summaries(self.user)
        return name


class ADK:
    default_title = "Hello"

    def __init__(self, client, user):
        self.service, self.user = RaftdSessionService(client, ttl=600), {"app_name": "shop", "user_id": user}
        self.data = self.service.user(**self.user)

    async def chat(self, name):
        async with self.service.exclusive(**self.user, session_id=name) as held:
            await held.delete_session(**self.user, session_id=name)
            session = await held.create_session(**self.user, session_id=name, state={"title": "Hello"})
            await held.append_event(session, event("Hello", **{"user:name": "Ada", "app:open": True}))
            assert await held.get_session(**self.user, session_id=name) and await held.get_user_state(**self.user)
            assert (await held.list_sessions(**self.user)).sessions
        return name


def token_for(closed, rules):
    return closed.token("create", f"t{uuid4().hex}", *(f"--write={rule}" for rule in rules))


@pytest.mark.parametrize("adapter", [OpenAI, Claude, ADK])
def test_a_user_is_listed_and_deleted_with_its_own_token(closed, adapter):
    def client_with(rules):
        return AsyncClient(*closed.urls, token=token_for(closed, rules), authority=closed.authority, timeout=50)

    async def stored(client):
        return [name async for name in client.sessions()], [found.key async for found in client.list()]

    async def main():
        async with client_with(["*"]) as everyone, client_with(adapter(everyone, ADA).data.token_rules) as own:
            await adapter(everyone, NEIGHBOUR).chat("chat")
            before = await stored(everyone)
            with pytest.raises(Forbidden):
                await adapter(own, NEIGHBOUR).data.conversations()
            ada = adapter(own, ADA)
            ids = [await ada.chat(f"chat/{number} é") for number in range(5)]
            await ada.data.set_title(ids[0], "Trip")
            first = await ada.data.conversations(limit=3)
            second = await ada.data.conversations(limit=3, after=first.next)
            assert [each.session_id for each in first.conversations] == [ids[0], ids[4], ids[3]]
            assert [each.session_id for each in second.conversations] == [ids[2], ids[1]] and second.next is None
            assert [each.title for each in first.conversations] == ["Trip", *[adapter.default_title] * 2]
            found = await ada.data.search("hELLO", limit=3)
            rest = await ada.data.search("hELLO", after=found.next)
            assert [each.session for each in found.matches + rest.matches] == [ids[0], *ids[:0:-1]]
            assert (len(found.matches), rest.next, rest.matches[0].excerpt) == (3, None, "Hello")
            for text, expected in {"héllo trip ": [ids[0]], "user": []}.items():
                assert [each.session for each in (await ada.data.search(text, match="words")).matches] == expected
            with pytest.raises(Forbidden):
                await adapter(own, NEIGHBOUR).data.search("Hello")
            await ada.data.delete()
            with pytest.raises(SessionChanged):
                await ada.data.set_title(ids[0], "Gone")
            assert await stored(everyone) == before

    asyncio.run(main())


async def test_the_token_of_a_tenant_works_in_a_uri(closed, tmp_path):
    (token := tmp_path / "token").write_text(token_for(closed, ["sessions/acme/*", "leases/acme/*", "kv/acme/*"]))
    nodes = ",".join(url.removeprefix("https://") for url in closed.urls)
    service = service_from_uri(
        f"raftd://{nodes}?prefix=acme/&timeout=50&token_file={token}&authority={closed.authority}"
    )

    await service.create_session(app_name="shop", user_id=ADA, state={"user:name": "Ada"})
    [session] = (await service.list_sessions(app_name="shop")).sessions
    await service.user(app_name="shop", user_id=ADA).delete()
    assert session.state == {"user:name": "Ada"}
