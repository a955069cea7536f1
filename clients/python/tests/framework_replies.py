"""What a run of any framework must do in a reply. The agent says "Checking. ", sends a mail, and says "Sent."."""

import asyncio
from contextlib import AbstractAsyncContextManager
from typing import Any
from uuid import uuid4

import pytest
from guide import working
from raftd import AsyncClient, AsyncReplies, AsyncReply, Job, Lease
from replies import LONG, crash, shown, status_of

INSTRUCTIONS = "secret instructions"
QUESTION = "Write to Bob"
PLACES = ["before the text", "before the tool", "before the answer", "after the run"]


class Framework:
    """A conversation of one framework."""

    replies: AsyncReplies

    def __init__(self, client: AsyncClient, user: str | None = None):
        self.client = client
        self.user = user or uuid4().hex
        self.mails = 0
        self.lease: Lease | None = None
        self.stall_at: str | None = None
        self.fail_at: str | None = None
        self.has_stalled = asyncio.Event()
        self.may_continue = asyncio.Event()

    def held(self, owner: str | None = None) -> AbstractAsyncContextManager[Any]:
        raise NotImplementedError

    async def run(self, reply: AsyncReply, held: Any) -> None:
        raise NotImplementedError

    async def texts(self) -> list[str]:
        """Those in the conversation."""
        raise NotImplementedError

    async def delete(self) -> None:
        raise NotImplementedError

    async def reach(self, place: str) -> None:
        if place == self.fail_at:
            raise ConnectionError(INSTRUCTIONS)
        if place == self.stall_at:
            self.stall_at = None
            self.has_stalled.set()
            await self.may_continue.wait()

    async def job(self, id: str) -> None:
        async with self.replies.reply(id, lease_ttl=10 * LONG) as reply, self.held() as held:
            self.lease = getattr(held, "lease", held)
            await self.run(reply, held)
            await self.reach("after the run")

    async def stalled_job(self, id: str, place: str) -> asyncio.Task[None]:
        self.stall_at = place
        self.has_stalled = has_stalled = asyncio.Event()
        await self.replies.reply(id).start()
        job = asyncio.create_task(self.job(id))
        job.add_done_callback(lambda _: has_stalled.set())
        await asyncio.wait_for(has_stalled.wait(), LONG)
        assert not job.done(), job.exception()
        return job


async def check_reruns(framework: Framework) -> None:
    """In one conversation, a job dies at each place."""
    for turn, place in enumerate(PLACES, start=1):
        await crash(await framework.stalled_job(place, place))
        await framework.job(place)
        parts, end = await shown(framework.replies.reply(place))
        call_id = parts[1]["call_id"]
        call, result = {"type": "tool_call", "name": "send_mail"}, {"type": "tool_result"}
        assert call_id and parts == ["Checking. ", call | {"call_id": call_id}, result | {"call_id": call_id}, "Sent."]
        assert end["status"] == "complete" and framework.mails == turn
        assert await framework.texts() == [QUESTION, "Checking. ", "Sent."] * turn


async def check_stop(framework: Framework) -> None:
    job = await framework.stalled_job("r1", "before the tool")
    assert await framework.replies.reply("r1").stop()
    assert framework.lease and await framework.client.holder(framework.lease.name) is None
    assert await status_of(job) == "stopped"
    framework.may_continue.set()
    # A run that was left behind would have sent its mail before the next one ends.
    await framework.replies.reply("r2").start()
    await framework.job("r2")
    assert framework.mails == 1 and (await framework.texts()).count("Sent.") == 1

    async with framework.held(owner="another run"):
        waiting = framework.replies.reply("r3")
        await waiting.start()
        job = asyncio.create_task(framework.job("r3"))
        async with asyncio.timeout(LONG):
            while not await framework.client.holder(waiting.name):
                await asyncio.sleep(0.01)
        await framework.replies.reply("r4").start()
        assert await status_of(job) == "superseded" and framework.mails == 1


async def check_interrupted_tools(framework: Framework) -> None:
    """The models reject a call without a result, as the providers do."""
    await crash(await framework.stalled_job("r1", "in the tool"))
    await framework.job("r1")
    job = await framework.stalled_job("r2", "in the tool")
    await framework.replies.reply("r3").start()
    await crash(await framework.stalled_job("r3", "before the text"))
    await framework.job("r3")
    assert await status_of(job) == "superseded" and framework.mails == 2
    texts = await framework.texts()
    assert (texts.count(QUESTION), texts.count("Sent.")) == (3, 2), texts


async def check_failure(framework: Framework) -> None:
    framework.fail_at = "before the answer"
    await framework.replies.reply("r1").start()
    with pytest.raises(ConnectionError):
        await framework.job("r1")
    parts, end = await shown(framework.replies.reply("r1"))
    assert end == {"status": "failed", "reason": "ConnectionError"} and "secret" not in str(parts)
    with pytest.raises(ValueError, match="the framework writes"):
        await framework.replies.reply("r2").start(set={"title": "question"})


async def check_queued_retries(framework: Framework) -> None:
    """An exception at each place is retried. Then one at every attempt fails the reply."""

    async def handle(job: Job) -> None:
        framework.fail_at = job.data["place"] if job.attempt <= job.data["failures"] else None
        await framework.job(str(job.reply_id))

    async def ask(place: str, failures: int) -> dict[str, Any]:
        reply = framework.replies.reply(f"{place}, {failures}")
        await reply.start(job=queue.job({"place": place, "failures": failures}))
        return (await shown(reply))[1]

    queue = framework.client.queue(framework.user)
    async with working(queue.work(handle, attempts=2, backoff=0, lease_ttl=LONG)):
        for turn, place in enumerate(PLACES, start=1):
            assert (await ask(place, 1))["status"] == "complete" and framework.mails == turn
            assert await framework.texts() == [QUESTION, "Checking. ", "Sent."] * turn
        assert await ask(PLACES[0], 2) == {"status": "failed", "reason": "ConnectionError"}


CHECKS = [check_reruns, check_stop, check_interrupted_tools, check_failure, check_queued_retries]
