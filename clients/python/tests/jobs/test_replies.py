"""Replies whose jobs are queued."""

import asyncio

import pytest
from raftd import AsyncClient, AsyncQueue, Job, ReplyError, ReplyInfo, SessionChanged
from replies import LONG, shown

from .support import keys, run_all, until, worker

OVERDUE = {"status": "failed", "reason": "no job has worked on it"}


@pytest.mark.parametrize(
    ("errors", "parts", "end"),
    [
        ([KeyError("secret")], ["2"], {"status": "complete", "reason": None}),
        ([KeyError("secret")] * 2, ["2"], {"status": "failed", "reason": "KeyError"}),
        ([ReplyError("No credit")], ["1"], {"status": "failed", "reason": "No credit"}),
    ],
)
async def test_a_reply_ends_with_the_last_attempt(
    client: AsyncClient, queue: AsyncQueue, errors: list[Exception], parts: list[str], end: dict[str, str]
) -> None:
    async def handle(job: Job) -> None:
        async with chat.reply(str(job.reply_id), lease_ttl=LONG) as reply:
            await reply.write(str(job.attempt))
            if job.attempt <= len(errors):
                raise errors[job.attempt - 1]

    chat = client.session(queue.name)
    reply = chat.reply("r")
    await asyncio.gather(*(reply.start(append=["Hi"], job=queue.job(None), log_ttl=600) for _ in range(3)))
    assert len(await keys(queue, "live/")) == 1 and await keys(queue, "jobs/") == [
        f"queues/{queue.name}/jobs/{reply.name}"
    ]
    async with worker(queue, handle, attempts=2, grace=LONG):
        assert await shown(reply) == (parts, end)
    info = await client.session(reply.name).info()
    assert info and info.ttl == 600 and (await queue.stats()).failed == (end["status"] == "failed")


async def test_a_reply_waits_for_as_long_as_its_job_is_queued(client: AsyncClient, queue: AsyncQueue) -> None:
    queued, plain = (client.session(f"{queue.name}/{name}").reply("r") for name in ["queued", "plain"])
    await queued.start(job=queue.job(None), timeout=0.1, log_ttl=1)
    await plain.start(timeout=0.1, log_ttl=1)
    reader = asyncio.create_task(shown(queued))

    async def has_expired() -> bool:
        return await client.session(plain.name).info() is None

    await until(has_expired)
    assert not reader.done() and await queued.read() == ReplyInfo("open")
    assert await queue.remove(f"{queue.name}/queued/") == 1
    assert await reader == ([], OVERDUE)


async def test_a_rejected_or_superseded_question_leaves_no_job(client: AsyncClient, queue: AsyncQueue) -> None:
    async def handle(job: Job) -> None:
        async with chat.reply(str(job.reply_id), lease_ttl=LONG) as reply:
            await reply.write(reply.id)

    chat = client.session(queue.name)
    with pytest.raises(SessionChanged):
        await chat.reply("rejected").start(append=["0"], job=queue.job(None), if_revision=1)
    for id in "12":
        await chat.reply(id).start(append=[id], job=queue.job(None))
    assert [job.reply_id for job in await run_all(queue, handle, concurrency=1)] == ["1", "2"]
    assert [entry.data async for entry in chat.entries()] == ["1", "2", {"role": "assistant", "content": "2"}]
    assert await keys(queue) == []


async def test_a_job_that_replaces_a_running_one_runs_after_it(client: AsyncClient, queue: AsyncQueue) -> None:
    async def handle(job: Job) -> None:
        steps.append(job.data)
        if job.data == "old":
            await client.session(queue.name).reply("r").start(job=queue.job("new", id="x"))
            await asyncio.sleep(0.2)
        steps.append(job.data)

    steps: list[str] = []
    await queue.add("old", id="x")
    await run_all(queue, handle)
    assert steps == ["old", "old", "new", "new"]


@pytest.mark.parametrize("is_queued", [False, True])
async def test_readers_get_a_reply_error_from_a_group(client: AsyncClient, queue: AsyncQueue, is_queued: bool) -> None:
    reply = client.session(queue.name).reply("r")
    await reply.start(job=queue.job(None) if is_queued else None)
    with pytest.raises(ExceptionGroup):
        async with reply:
            raise ExceptionGroup("outer", [KeyError("secret"), ExceptionGroup("inner", [ReplyError("No credit")])])
    assert await reply.read() == ReplyInfo("failed", "No credit")
