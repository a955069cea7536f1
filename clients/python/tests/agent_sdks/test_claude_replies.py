"""The runs of the Claude Agent SDK in replies."""

import asyncio
from uuid import uuid4

import claude_agent_sdk as claude
import pytest
from framework_replies import QUESTION, Framework
from raftd import ReplyError, claude_agent
from replies import LONG, crash, shown, status_of, until_text

from .test_replies import with_node


class Claude(Framework):
    """The stand-in's script has no places but the last."""

    def __init__(self, client, cli, folder):
        super().__init__(client)
        self.store = claude_agent.RaftdSessionStore(client)
        self.options = claude.ClaudeAgentOptions(cli_path=cli, cwd=folder, session_store_flush="eager")
        self.key = {"project_key": claude.project_key_for_directory(folder), "session_id": str(uuid4())}
        self.replies = self.store.replies(self.key)
        self.data = self.store.user(self.key["project_key"])

    def held(self, owner=None):
        return self.store.exclusive(self.key, owner=owner)

    async def run(self, reply, held):
        await claude_agent.stream_reply(reply, held, self.key, QUESTION, self.options)

    async def delete(self):
        assert await self.store.list_subkeys(self.key) == []
        await self.store.delete(self.key)


def test_claude(node, scripted_cli, tmp_path):
    async def stalled(agent, id):
        (tmp_path / "stall").touch()
        count = len(await agent.store.load(agent.key) or [])
        await agent.replies.reply(id).start()
        job = asyncio.create_task(agent.job(id))
        await until_text(agent.replies.reply(id), "Checking. ")
        async with asyncio.timeout(LONG):
            while len(await agent.store.load(agent.key) or []) == count:
                await asyncio.sleep(0.01)
        return job

    async def test(client):
        agent = Claude(client, scripted_cli, tmp_path)
        await crash(await stalled(agent, "r1"))
        await agent.job("r1")
        await crash(await agent.stalled_job("r2", "after the run"))
        await agent.job("r2")
        activity = [
            {"type": "tool_call", "name": "send_mail", "call_id": "c1"},
            {"type": "tool_result", "call_id": "c1"},
        ]
        for id in ("r1", "r2"):
            assert (await shown(agent.replies.reply(id)))[0] == ["Checking. ", *activity, "Sent."]
        assert [entry["message"]["content"] for entry in await agent.store.load(agent.key)].count(QUESTION) == 2

        job = await stalled(agent, "r3")
        await agent.replies.reply("r3").stop()
        assert await status_of(job) == "stopped" and not (tmp_path / "stall").exists()

        (tmp_path / "fail").touch()
        await agent.replies.reply("r4").start()
        with pytest.raises(ReplyError, match="the agent failed"):
            await agent.job("r4")

    with_node(node, test)
