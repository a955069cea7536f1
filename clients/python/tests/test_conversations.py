"""What the adapters for agent frameworks share. It needs none of the frameworks."""

import asyncio
import subprocess
import sys
from collections.abc import Callable, Coroutine
from contextlib import AbstractAsyncContextManager
from math import inf
from typing import Any
from uuid import uuid4

import pytest
from raftd import AsyncClient, Client, LeaseHeld, LeaseLost, SessionChanged, Unavailable
from raftd._adapters.conversations import Conversations
from servers import Request, Response, forward, serving
from testbed.node import Node
from testbed.proxy import HTTPProxy
from virtual import hastened

Scenario = Callable[[Conversations, str], Coroutine[Any, Any, None]]


def run(url: str, scenario: Scenario, ttl: float | None = None) -> None:
    async def main() -> None:
        async with AsyncClient(url, timeout=50) as client:
            conversations = Conversations(client, f"{uuid4()}/", ttl, None)
            await scenario(conversations, conversations.name("chat"))

    asyncio.run(main())


def holding(conversations: Conversations, name: str, **options: Any) -> AbstractAsyncContextManager[Conversations]:
    return conversations.exclusive(name, **{"wait": inf, "lease_ttl": 600, "owner": None, "on_lost": None} | options)


async def data(conversations: Conversations, name: str) -> list[Any]:
    return [entry.data async for entry in conversations.client.session(name).entries()]


def test_ids_are_escaped() -> None:
    conversations = Conversations(AsyncClient("http://127.0.0.1:1"), "p/", None, None)
    assert conversations.name("a/b", "%2F é", "") == "p/a%2Fb/%252F%20%C3%A9/"
    ids = ["a/b", "%2F", "\ud83d\0", "..", ""]
    assert conversations.ids(conversations.name(*ids)) == ids
    with pytest.raises(TypeError, match="AsyncClient"):
        Conversations(Client("http://127.0.0.1:1"), "p/", None, None)  # type: ignore[arg-type]


@pytest.mark.parametrize(("adapter", "package"), [("claude_agent", "claude_agent_sdk"), ("openai_agents", "agents")])
def test_an_adapter_names_its_extra(adapter: str, package: str) -> None:
    program = f"import sys; sys.modules['{package}'] = None; import raftd.{adapter}"
    done = subprocess.run([sys.executable, "-c", program], stderr=subprocess.PIPE, text=True)
    assert f"pip install 'raftd[{adapter.replace('_', '-')}]'" in done.stderr


def test_runs_take_turns(node: Node) -> None:
    async def scenario(conversations: Conversations, name: str) -> None:
        async def turn() -> None:
            async with holding(conversations, name) as held:
                log = held.log(name, "chat")
                view = await log.load()
                for step in range(2):
                    await log.write(append=[step + (view.next_index if view else 0)])

        async with holding(conversations, name):
            assert await conversations.client.session(name).info() is None
            with pytest.raises(LeaseHeld):
                await holding(conversations, name, wait=0).__aenter__()
        await asyncio.gather(*(turn() for _ in range(5)))
        assert await data(conversations, name) == list(range(10))

    run(node.url, scenario)


def test_a_run_that_has_lost_its_lease_cannot_write_and_is_stopped(node: Node) -> None:
    async def scenario(conversations: Conversations, name: str) -> None:
        lost: list[object] = []
        with pytest.raises(LeaseLost):
            async with holding(conversations, name, on_lost=lost.append) as held:
                log = held.log(name, "chat")
                await log.write(append=["held"])
                assert (lease := held.held)
                path = f"/v1/leases/{lease.claim.replace(';', '?token=')}"
                assert forward(Request("DELETE", path, {}, b"", 0), node.url).status == 200
                with pytest.raises(LeaseLost):
                    await log.write(append=["stale"])
                await asyncio.Event().wait()
        assert lost == [lease] and await data(conversations, name) == ["held"]

    run(node.url, scenario)


def test_a_vanished_log_is_not_started_again(node: Node) -> None:
    async def scenario(conversations: Conversations, name: str) -> None:
        log, session = conversations.log(name, "chat"), conversations.client.session(name)
        await session.write(append=[0])
        await log.load()
        await session.delete()
        with pytest.raises(SessionChanged, match="deleted or has expired"):
            await log.write(append=[1])
        assert await log.load() is None
        await log.write(append=[2])
        async with holding(conversations, name) as held:
            log = held.log(name, "chat")
            await log.load()
            await session.delete()
            for call in (log.load, log.write):
                with pytest.raises(SessionChanged):
                    await call()
            await session.write(append=["another conversation"])
            with pytest.raises(SessionChanged):
                await log.write(append=[3])

    run(node.url, scenario)


def test_a_run_notices_foreign_entries_but_not_a_new_title(node: Node) -> None:
    async def scenario(conversations: Conversations, name: str) -> None:
        session = conversations.client.session(name)
        async with holding(conversations, name) as held:
            log = held.log(name, "chat")
            await log.write(append=[0])
            await session.write(set={"title": "Trip"})
            await log.write(append=[1])
            await session.write(append=["foreign"])
            with pytest.raises(SessionChanged):
                await log.write(append=[2])
        assert await data(conversations, name) == [0, 1, "foreign"]

    run(node.url, scenario)


@pytest.mark.parametrize("is_prefix", [False, True])
def test_holding_renews_the_ttl(node: Node, is_prefix: bool) -> None:
    renewed: list[str] = []

    def respond(request: Request) -> Response:
        response = forward(request, node.url)
        if request.body == b"{}" and response.status == 200:
            renewed.append(request.path.rpartition("%2F")[2])
        return response

    async def scenario(conversations: Conversations, name: str) -> None:
        for each in (name, name + "-sub"):
            await conversations.client.session(each).write(ttl=100)
        async with asyncio.timeout(60), holding(conversations, name, is_prefix=is_prefix):
            assert set(renewed) == ({"chat", "chat-sub"} if is_prefix else {"chat"})
            while renewed.count("chat") < 3:
                await asyncio.sleep(0.02)

    with serving(respond) as url:
        run(url, scenario, ttl=1)


def test_a_write_that_is_retried_after_an_unknown_outcome_happens_once(node: Node) -> None:
    async def scenario(conversations: Conversations, name: str) -> None:
        log = conversations.log(name, "chat")
        hastened(conversations.client)
        proxy.to_lose = inf
        with pytest.raises(Unavailable) as caught:
            await log.write(append=["hi"])
        assert caught.value.outcome_unknown
        proxy.to_lose = 0
        await log.write(append=["hi"])
        assert await data(conversations, name) == ["hi"]
        await log.write(append=["hi"])
        assert await data(conversations, name) == ["hi", "hi"]

    with HTTPProxy(node.client_port) as proxy:
        run(proxy.url, scenario)
