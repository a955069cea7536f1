"""Replies whose jobs fail, and are retried by the queue or by an operator."""

import asyncio
import json
from collections.abc import AsyncIterator
from contextlib import AbstractAsyncContextManager, nullcontext
from typing import Any

import pytest
from framework_replies import Framework
from generated_retries import check_retries
from javascript_actor import javascript
from raftd import AsyncClient, AsyncQueue, AsyncReplies, AsyncReply, Job, ReplyInfo
from raftd._adapters.conversations.conversations import Conversations
from raftd._adapters.conversations.run import framework_run
from replies import LONG, parsed, shown
from testbed.node import Node

from .support import until, worker

COUNTS = [pytest.param(25, marks=pytest.mark.ci), pytest.param(500, marks=pytest.mark.nightly(job="replies"))]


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


async def events_in_javascript(url: str, chat: str, format: str) -> AsyncIterator[str]:
    opening = "globalThis.events = client.session(chat).reply('r').events(null, { format, duration: 120 })"
    with javascript(url) as run:
        run(opening, chat=chat, format=format)
        while text := await asyncio.to_thread(run, "return (await events.next()).value"):
            yield text


@pytest.mark.extended
@pytest.mark.parametrize("format", ["event-source", "ai-sdk"])
@pytest.mark.parametrize("language", ["python", pytest.param("javascript", marks=pytest.mark.debian("nodejs"))])
@pytest.mark.parametrize("first_text", ["", "Lost"])
async def test_readers_learn_of_a_retry(
    client: AsyncClient, queue: AsyncQueue, format: Any, language: str, first_text: str
) -> None:
    async def handle(job: Job) -> None:
        if job.attempt > 1:
            await has_read[True].wait()
        async with chat.reply("r", lease_ttl=LONG) as reply:
            if text := first_text if job.attempt == 1 else "Found":
                await reply.write(text)
            if job.attempt == 1:
                raise ConnectionError("secret")
            await has_read[False].wait()

    chat, body = client.session(queue.name), ""
    has_read = {True: asyncio.Event(), False: asyncio.Event()}
    notice = "event: retrying\ndata: {}\n" if format == "event-source" else '"messageMetadata":{{"retrying":{}}}'
    await chat.reply("r").start(append=["Hi"], job=queue.job(None))
    if language == "python":
        events: AsyncIterator[str] = chat.reply("r").events(format=format, duration=LONG)
    else:
        events = events_in_javascript(client._transport.cluster.urls[0], chat.name, format)
    async with worker(queue, handle, grace=LONG):
        async for text in events:
            body += text
            for value in True, False:
                if notice.format(json.dumps(value)).replace(" ", "") in text.replace(" ", ""):
                    assert (await chat.reply("r").read()).retrying == value and not has_read[value].is_set()
                    has_read[value].set()
    assert "secret" not in body and ("reset" in body) == bool(first_text)
    assert format == "ai-sdk" or [kind for kind, _, _ in parsed([body])][-3:] == ["message", "retrying", "end"]
    assert await chat.reply("r").read() == ReplyInfo("complete", None, "Found")


WORKER = """
    const chat = client.session(name);
    await client.queue(name).work((job) => chat.reply(job.replyId).run(async (reply) => {
        if (isDown) throw new RangeError("secret");
        await reply.write(job.replyId);
    }), { untilEmpty: true, attempts: 1 });
"""


@pytest.mark.parametrize("language", ["python", pytest.param("javascript", marks=pytest.mark.debian("nodejs"))])
async def test_an_operator_retries_the_jobs_of_an_outage(client: AsyncClient, queue: AsyncQueue, language: str) -> None:
    async def work(is_down: bool) -> None:
        async def handle(job: Job) -> None:
            async with chat.reply(str(job.reply_id), lease_ttl=LONG) as reply:
                if is_down:
                    raise KeyError("secret")
                await reply.write(reply.id)

        if language == "python":
            return await queue.work(handle, until_empty=True, attempts=1, lease_ttl=LONG)
        with javascript(client._transport.cluster.urls[0]) as run:
            await asyncio.to_thread(run, WORKER, name=queue.name, isDown=is_down)

    async def retry(id: str) -> list[str]:
        """Returns the jobs that are failed afterwards."""
        assert all([await job.retry() async for job in queue.failed() if job.id == id])
        await work(is_down=False)
        return [job.id async for job in queue.failed()]

    chat = client.session(queue.name)
    for id in "old", "new":
        await chat.reply(id).start(append=[id], job=queue.job(None, id=id), keep_partial=id == "new")
        await work(is_down=True)
    await client.session(chat.reply("new").name).delete()
    assert await retry("old") == ["new", "old"]
    assert [job.id async for job in queue.failed() if "may have changed" in job.reason] == ["old"]
    assert await retry("new") == ["old"]
    assert await retry("old") == []
    assert [entry.data async for entry in chat.entries()] == ["old", "new", {"role": "assistant", "content": "new"}]


@pytest.mark.parametrize("is_running", [False, True])
async def test_cancelling_a_job_stops_its_reply(client: AsyncClient, queue: AsyncQueue, is_running: bool) -> None:
    async def handle(job: Job) -> None:
        async with chat.reply("r", lease_ttl=LONG) as reply:
            await reply.write("Half")
            await asyncio.Event().wait()

    async def is_ready() -> bool:
        return bool((await chat.reply("r").read()).text) == is_running

    chat = client.session(queue.name)
    await chat.reply("r").start(job=queue.job(None, id="job", delay=0 if is_running else LONG), timeout=LONG)
    async with worker(queue, handle):
        await until(is_ready)
        assert await queue.cancel("job")
        assert (await shown(chat.reply("r")))[1] == {"status": "stopped", "reason": "its job was cancelled"}
    assert await chat.current_reply() is None


@pytest.mark.nightly(job="replies")
async def test_the_defaults_outlast_an_outage_of_two_minutes(node: Node) -> None:
    async def handle(job: Job) -> None:
        async with chat.reply(str(job.reply_id)) as reply:
            if loop.time() < back_at:
                raise ConnectionError
            await reply.write("Back")

    loop = asyncio.get_running_loop()
    back_at = loop.time() + 120
    async with AsyncClient(node.url) as client, asyncio.timeout(600), asyncio.TaskGroup() as group:
        chat, queue = client.session("outage"), client.queue("outage")
        await chat.reply("r").start(append=["Hi"], job=queue.job(None))
        group.create_task(queue.work(handle, until_empty=True))
        events: list[tuple[str, Any, str | None]] = []
        while not events or events[-1][0] != "end":
            events += parsed([each async for each in chat.reply("r").events()])
    assert ("retrying", True, None) in events and events[-1][1]["status"] == "complete"
