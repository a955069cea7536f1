"""The programs and commands of docs/operations/moving.md."""

import asyncio
import subprocess

import pytest
from agents import Agent, Runner
from agents.testing import ScriptedModel, function_call
from guide import REPOSITORY, output, programs
from raftd import AsyncClient
from raftd.openai_agents import RaftdSession, pending_approvals, save_paused
from testbed import manual
from testbed.cluster import Cluster

from .applications import Adk, Memory, OpenAI, Threads, opened, refund

PAGE = REPOSITORY / "docs/operations/moving.md"
THREADS, OTHERS, _ = programs(PAGE)


@pytest.mark.debian("postgresql")
def test_threads_are_copied_from_postgres(urls, new_store, random, tmp_path, monkeypatch):
    async def main():
        async with opened(application := Threads(), database) as old, opened(application, urls[0]) as new:
            await application.pause(old)
            assert [output(THREADS, urls * 3) for _ in range(2)] == ["1 of 1, 1 copied\n", "1 of 1, 0 copied\n"]
            await application.approve(new)

    monkeypatch.setenv("DATABASE_URL", database := new_store("postgres"))
    monkeypatch.chdir(tmp_path)
    asyncio.run(main())


async def test_the_other_kinds_are_copied(urls, new_store, random, tmp_path, monkeypatch):
    exec(OTHERS, names := {})
    monkeypatch.chdir(tmp_path)
    async with AsyncClient(*urls, timeout=50) as client:
        for application, function in [(Memory(), "move_langgraph_memory"), (Adk(), "move_adk")]:
            async with opened(application, new_store("sqlite")) as old:
                await application.use(old, random)
                await names[function](old, client)
                assert await application.contents(application.on_raftd(client)) == await application.contents(old)
        async with opened(application := OpenAI(), new_store("sqlite")) as old:
            await application.pause(old)
            await names["move_openai"](old, client, {"approval": "ada"})
        page = await RaftdSession.user(client, "ada").conversations()
        assert [each.session_id for each in page.conversations] == ["ada/approval"]


def test_a_customer_moves_to_a_second_cluster(urls, node, programs, tmp_path):
    async def main():
        async with AsyncClient(*urls, timeout=50) as first, AsyncClient(second.url, timeout=50) as moved:
            for id in ("acme/chat", "other/chat"):
                model = ScriptedModel([[function_call("refund", {}, call_id="1")]])
                session = RaftdSession(first, id)
                result = await Runner.run(Agent(name="clerk", tools=[refund], model=model), "Pay", session=session)
                await save_paused(session, result.to_state())
            subprocess.run(["bash", "-c", script], cwd=tmp_path, check=True)
            assert await pending_approvals(moved, "acme") == await pending_approvals(first, "acme") != []
            assert await RaftdSession(moved, "other/chat").get_items() == []

    with Cluster.on_free_ports(programs, tmp_path / "second", count=1) as cluster:
        cluster.start(timeout=60)
        [second] = cluster.nodes
        script = f"""set -e; FIRST={node.url} SECOND={second.url}
            raftctl() {{ "{programs.raftctl}" "$@" --timeout=90; }}
            {manual.checked(manual.blocks(PAGE)[0])}"""
        asyncio.run(main())
