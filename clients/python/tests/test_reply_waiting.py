"""Questions that arrive while a reply carries out a decision, with a plain log in place of a framework."""

import asyncio
from uuid import uuid4

import pytest
from guide import working
from javascript_actor import javascript
from raftd import AsyncClient, ReplyInfo
from raftd._adapters.conversations.run import framework_run
from replies import LONG, shown, status_of
from test_reply_pending import STEPS, Chat

IN_JAVASCRIPT = """
    const replies = new RaftdSessionStore(client, { prefix }).replies({ projectKey: "p", sessionId: "s" });
    const reply = replies.reply(id);
"""


async def until_attended(chat, id):
    while not await chat.client.holder(chat.reply(id).name):
        await asyncio.sleep(0.01)


@pytest.mark.parametrize("step", [each for each in STEPS if each != "storing"])
@pytest.mark.parametrize("then", ["rerun", "stop"])
async def test_questions_follow_the_decided_reply(node, step, then):
    async with AsyncClient(node.url) as client, asyncio.timeout(LONG):
        chat = Chat(client)
        decided = await chat.replies.resume("d", keep_partial=True)
        await chat.ask("a")
        first = asyncio.create_task(chat.job("a"))
        await chat.job("d", step)
        for id in "bab":
            await chat.ask(id)
        await first
        second = asyncio.create_task(chat.job("b"))
        assert await chat.pending() == ["a?", "b?"] and (await chat.replies.current_reply()).id == "d"
        assert (await chat.replies.resume("d")).id == "d" and await chat.replies.resume("other") is None
        await (chat.job("d") if then == "rerun" else decided.stop())
        await second
        answer = ["d:!"] if then == "rerun" or step == "answered" else ["d:"] if step == "streamed" else []
        assert await chat.history() == [*answer, "a?", "b?", "b:!"]
        statuses = [(await chat.reply(id).read()).status for id in "dab"]
        assert statuses == ["complete" if then == "rerun" else "stopped", "superseded", "complete"]
        assert (await chat.queue.info()).state == {}


async def test_a_decided_job_delivers_its_own_messages_and_keeps_later_ones(node):
    async with AsyncClient(node.url) as client, asyncio.timeout(LONG):
        chat = Chat(client)
        await chat.ask("d")
        async with chat.reply("d") as reply, framework_run(reply, None, 0) as run:
            await run.note_decision()
            await chat.ask("a")
            [own] = await run.pending(None, None)
            await run.deliver(0, [own])
            await chat.ask("b")
        assert own.reply == "d" and await chat.pending() == ["a?", "b?"]
        assert (await chat.replies.current_reply()).id == "b"


@pytest.mark.parametrize("end", ["stop", "delete"])
async def test_a_waiting_job_is_cancelled(node, end):
    async def job():
        async with chat.reply("a"):
            raise AssertionError("it has not waited")

    async with AsyncClient(node.url) as client, asyncio.timeout(LONG):
        chat = Chat(client)
        await chat.replies.resume("d")
        await chat.reply("a").start()
        waiting = asyncio.create_task(job())
        await until_attended(chat, "a")
        assert not [name async for name in client.sessions(chat.prefix)]
        await (chat.reply("a").stop() if end == "stop" else chat.log.delete())
        assert await status_of(waiting) == ("stopped" if end == "stop" else "gone")
        await chat.job("d")
        assert await chat.history() == (["d:!"] if end == "stop" else [])
        assert await chat.replies.current_reply() is None


async def test_the_timeout_of_a_waiting_reply_begins_with_its_turn(node):
    async with AsyncClient(node.url) as client, asyncio.timeout(LONG):
        chat = Chat(client)
        await chat.replies.resume("d", timeout=10 * LONG)
        await (waiting := chat.reply("a")).start(timeout=0.05)
        assert "event: end" not in "".join([each async for each in waiting.events(duration=0.5)])
        await chat.job("d")
        assert await shown(waiting) == ([], {"status": "failed", "reason": "no job has worked on it"})


async def test_a_decision_without_a_job_fails_and_frees_the_question(node):
    async with AsyncClient(node.url) as client, asyncio.timeout(LONG):
        chat = Chat(client)
        decided = await chat.replies.resume("d", timeout=0.2)
        await chat.ask("a")
        await chat.job("a")
        assert await decided.read() == ReplyInfo("failed", "no job has worked on it")
        assert await chat.history() == ["a?", "a:!"]


@pytest.mark.ci
@pytest.mark.extended
@pytest.mark.parametrize(("failures", "answer"), [(1, ["d:!"]), (2, [])])
async def test_a_waiting_job_leaves_the_only_slot_to_a_retry(node, failures, answer):
    async def handle(job):
        attempts.append((job.reply_id, job.attempt))
        if job.reply_id == "d" and job.attempt <= failures:
            raise ConnectionError
        await chat.job(job.reply_id)

    attempts = []
    async with AsyncClient(node.url) as client, asyncio.timeout(LONG):
        chat, queue = Chat(client), client.queue(uuid4().hex)
        await chat.replies.resume("d", job=queue.job(None))
        await chat.ask("a", job=queue.job(None))
        async with working(queue.work(handle, concurrency=1, attempts=2, backoff=0.2, lease_ttl=LONG)):
            assert (await shown(chat.reply("a")))[1]["status"] == "complete"
        assert await chat.history() == [*answer, "a?", "a:!"]
        assert attempts[:2] == [("d", 1), ("a", 1)] and attempts[-1] == ("a", 1)


@pytest.mark.debian("nodejs")
@pytest.mark.ci
async def test_javascript_waits_and_settles_like_python(node):
    async with AsyncClient(node.url) as client, asyncio.timeout(LONG):
        chat = Chat(client)
        with javascript(node.url) as run:

            def in_javascript(id, body):
                return asyncio.to_thread(run, IN_JAVASCRIPT + body, prefix=chat.prefix, id=id)

            await chat.replies.resume("d", keep_partial=True, timeout=10 * LONG)
            await chat.job("d", "streamed")
            await chat.ask("a")
            await in_javascript("b", "await reply.start({ job: client.queue('unused').job(null) })")
            name = await in_javascript("b", "return await reply.run(() => {}).catch((error) => error.name)")
            assert name == "Postponed"
            await in_javascript("c", "await reply.start()")
            assert [(await chat.reply(id).read()).status for id in "dab"] == ["open", "superseded", "superseded"]
            waiting = asyncio.create_task(in_javascript("c", "return await reply.run(() => 1).catch((e) => e.status)"))
            await until_attended(chat, "c")
            assert await chat.reply("c").stop() and await waiting == "stopped"
            await chat.ask("e")
            await in_javascript("d", "await reply.stop()")
            assert await chat.pending() == ["d:", "a?", "e?"] and (await chat.replies.current_reply()).id == "e"
