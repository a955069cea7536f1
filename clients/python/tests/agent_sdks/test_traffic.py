"""The requests and bytes of one turn, for a worker that has served the previous turns of a 100 KB conversation."""

from contextlib import nullcontext
from uuid import uuid4

import pytest
from agents import Agent, Runner
from agents.testing import ModelStep, ScriptedModel, assistant_message
from raftd import AsyncClient
from raftd.claude_agent import RaftdSessionStore
from raftd.google_adk import RaftdSessionService
from raftd.openai_agents import RaftdSession
from testbed.proxy import HTTPProxy

from .adk import CHAT, ask


def held(adapter, is_exclusive, **conversation):
    return adapter.exclusive(**conversation, lease_ttl=600) if is_exclusive else nullcontext(adapter)


async def openai(client, prefix, is_exclusive, text):
    agent = Agent(name="assistant", model=ScriptedModel([ModelStep.respond(lambda _: [assistant_message("Yes.")])]))
    async with held(RaftdSession(client, "chat", prefix=prefix), is_exclusive) as session:
        await Runner.run(agent, text, session=session)


async def claude(client, prefix, is_exclusive, text):
    key = {"project_key": "project", "session_id": "chat"}
    async with held(RaftdSessionStore(client, prefix=prefix), is_exclusive, key=key) as store:
        await store.load(key)
        for role, content in [("user", text), ("assistant", "Yes.")]:
            await store.append(key, [{"type": role, "uuid": str(uuid4()), "message": {"content": content}}])


async def adk(client, prefix, is_exclusive, text):
    """Four events, since it calls a tool."""
    async with held(RaftdSessionService(client, prefix=prefix), is_exclusive, **CHAT) as service:
        await ask(service, text)


@pytest.mark.parametrize(
    ("turn", "is_exclusive", "expected_requests", "max_sent", "max_received"),
    [
        (openai, False, 3, 300, 1100),
        (openai, True, 6, 400, 1400),
        (claude, False, 3, 1100, 1400),
        (claude, True, 6, 1200, 1900),
        (adk, False, 7, 2700, 4000),
        (adk, True, 10, 2800, 4400),
    ],
)
async def test_a_turn(node, turn, is_exclusive, expected_requests, max_sent, max_received):
    prefix = f"{uuid4()}/"
    with HTTPProxy(node.client_port) as traffic:
        async with AsyncClient(traffic.url, timeout=50) as client:
            for text in ("x" * 100_000, "Second?", "Third?"):
                await turn(client, prefix, is_exclusive, text)
                requests, sent, received = traffic.take()
    assert requests == expected_requests and sent <= max_sent and received <= max_received
