"""Generated approvals, with a plain log in place of a framework, and questions from both languages."""

import asyncio
from functools import partial
from random import Random
from uuid import uuid4

import pytest
from generated_decisions import Application, check_decisions
from generated_replies import QUESTION
from javascript_actor import javascript
from raftd._adapters.conversations.conversations import Conversations
from raftd._adapters.conversations.run import framework_run
from test_reply_waiting import IN_JAVASCRIPT


class Shop(Application):
    """Each decision runs one tool, and the run pauses until all have run or another question has come."""

    newest = None

    def __init__(self, seed, world, client):
        self.world, self.client, self.prefix = world, client, f"{uuid4()}/"
        self.name = f"{self.prefix}p/s/"
        self.calls = [f"call{number}" for number in range(Random(seed).randint(1, 3))]
        Shop.newest = self

    def replies(self, client=None):
        conversations = Conversations(client or self.client, self.prefix, None, None)
        return conversations.replies(self.name, is_settled=self.is_settled)

    async def is_settled(self, id):
        return id != await self.waiting_call()

    async def waiting_call(self):
        history = [text for _, text in await self.history()]
        count = len(history) - 1
        return self.calls[count] if history == [QUESTION, *self.calls[:count]] and count < len(self.calls) else None

    def work(self, client):
        async def handle(job):
            if job.data["chat"] == Shop.newest.name:
                await Shop.newest.job(client, job)

        return client.queue("chat").work(handle)

    async def job(self, client, job):
        async def count_stored(position, messages):
            return min(len(history) - position, len(messages))

        log = client.session(self.name)
        async with self.replies(client).reply(job.reply_id) as reply, framework_run(reply, None, 0) as run:
            history = await self.history()
            questions = await run.pending(count_stored, None)
            await run.deliver(len(history), questions)
            for each in questions:
                await log.write(append=[["user", each.message["content"]]], lease=reply.lease)
            await run.confirm_delivery()
            if (call := job.data.get("call")) and call == await self.waiting_call():
                await self.world.tool(call, needs_approval=True)
                await log.write(append=[["tool", call]], lease=reply.lease)
            await run.finish(["Done"])

    async def ask(self, reply_id, question):
        job = self.client.queue("chat").job({"chat": self.name})
        await self.replies().reply(reply_id).start(append=[question], job=job)

    async def next_click(self, paused_reply_id):
        if call := await self.waiting_call():
            self.world.approved.add(call)
            job = self.client.queue("chat").job({"chat": self.name, "call": call})
            return partial(self.replies().resume, call, job=job)

    async def history(self):
        return [each.data for each in (await self.client.session(self.name).read(empty_if_absent=True)).entries]


class MixedShop(Shop):
    """JavaScript starts and answers the later question."""

    takes_several_questions = False
    run = None

    async def ask(self, reply_id, question):
        if question == QUESTION:
            return await super().ask(reply_id, question)
        body = """
            await reply.start();
            const append = [{ data: ["user", question] }];
            reply.run(() => client.session(name).write({ append, lease: reply.lease })).catch(console.error);
        """
        values = {"prefix": self.prefix, "id": reply_id, "name": self.name, "question": question}
        await asyncio.to_thread(MixedShop.run, IN_JAVASCRIPT + body, **values)


COUNTS = [pytest.param(2, marks=pytest.mark.ci), pytest.param(200, marks=pytest.mark.nightly(job="replies"))]


@pytest.mark.extended
@pytest.mark.parametrize("count", COUNTS)
def test_questions_from_python(node, seed, count):
    check_decisions(Shop, node.url, seed, count)


@pytest.mark.debian("nodejs")
@pytest.mark.parametrize("count", COUNTS)
def test_questions_from_javascript(node, seed, count):
    with javascript(node.url) as MixedShop.run:
        check_decisions(MixedShop, node.url, seed, count)
