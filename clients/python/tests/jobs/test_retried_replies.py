"""Replies whose jobs fail, and are retried by the queue or by an operator."""

from contextlib import AbstractAsyncContextManager, nullcontext
from typing import Any

import pytest
from framework_replies import Framework
from generated_retries import check_retries
from javascript_actor import javascript
from raftd import AsyncClient, AsyncReplies, AsyncReply
from raftd._conversations.conversations import Conversations
from raftd._conversations.run import framework_run
from testbed.node import Node

COUNTS = [pytest.param(25, marks=pytest.mark.ci), pytest.param(2000, marks=pytest.mark.nightly(job="replies"))]


class Plain(Framework):
    """No framework: the reply stores the question and the answer."""

    def __init__(self, client: AsyncClient):
        super().__init__(client)
        self.chat = client.session(self.user)
        self.replies = AsyncReplies(self.chat, self.user)

    def held(self, owner: str | None = None) -> AbstractAsyncContextManager[Any]:
        return nullcontext()

    async def run(self, reply: AsyncReply, held: Any) -> None:
        await self.reach("before the text")
        await reply.write("Checking. ")
        await self.reach("before the tool")
        await reply.write({"type": "tool_call"})
        await self.reach("before the answer")
        await reply.write("Sent.")

    async def texts(self) -> list[str]:
        contents = [entry.data["content"] async for entry in self.chat.entries()]
        return [text for each in contents for text in each.replace(". ", ". |").split("|")]

    async def delete(self) -> None:
        await self.chat.delete()


class Minimal(Plain):
    """A framework that stores the question first, and then its whole answer."""

    def __init__(self, client: AsyncClient):
        super().__init__(client)
        self.replies = Conversations(client, "", None, None).replies(self.user)

    async def run(self, reply: AsyncReply, held: Any) -> None:
        async def count_stored(position: int, messages: list[Any]) -> int:
            return len(messages) if end > position else 0

        async def last_answers() -> list[str]:
            return []

        end = (await self.chat.read(empty_if_absent=True)).next_index
        async with framework_run(reply, None, end) as run:
            pending = await run.pending(count_stored, last_answers)
            if end == run.start:
                await run.deliver(end, pending)
                await self.chat.write(append=[{"content": "Write to Bob"}])
                await run.confirm_delivery()
            await super().run(reply, held)
            if end < run.start + 2:
                self.mails += 1
                await self.chat.write(append=[{"content": "Checking. Sent."}])


@pytest.mark.extended
@pytest.mark.parametrize("count", COUNTS)
@pytest.mark.parametrize("kind", [Plain, Minimal])
def test_generated_retries(node: Node, seed: int, kind: type[Plain], count: int) -> None:
    check_retries(kind, node.url, seed, count)


@pytest.mark.debian("nodejs")
@pytest.mark.parametrize("count", COUNTS)
@pytest.mark.parametrize("kind", [Plain, Minimal])
def test_generated_retries_in_javascript(node: Node, seed: int, kind: type[Plain], count: int) -> None:
    with javascript(node.url) as run:
        check_retries(kind, node.url, seed, count, run)
