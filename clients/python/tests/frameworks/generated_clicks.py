"""Clicks on the buttons of earlier replies, in generated graphs whose threads are pruned and whose replies expire."""

import asyncio
import os
import string
from itertools import count
from random import Random
from uuid import UUID

from generated_replies import GREETING, QUESTION, World, converse
from raftd import AsyncClient
from replies import LONG, shown

from .generated_graphs import Decision, GraphChat

WORDS = ["web", "sms", "mail", "slack", "reply", "msg", "turn", "review"]
ID_FORMS = {
    "uuid": lambda random, _: str(UUID(int=random.getrandbits(128), version=4)),
    "hex": lambda random, _: random.randbytes(16).hex(),
    "counter": lambda _, number: str(number),
    "timestamp": lambda _, number: f"2027-01-04T10:{number:02}:00Z",
    "ulid": lambda random, _: "01" + "".join(random.choices("0123456789ABCDEFGHJKMNPQRSTVWXYZ", k=24)),
    "nanoid": lambda random, _: "".join(random.choices(string.ascii_letters + string.digits + "_-", k=21)),
    "letters": lambda random, _: "".join(random.choices(string.ascii_lowercase, k=12)),
    "prefix": lambda random, _: f"msg_{random.randbytes(8).hex()}",
    "channel": lambda random, number: f"{random.choice(WORDS)}-{number}",
    "slug": lambda random, number: f"{random.choice(WORDS)}_{random.choice(WORDS)}.{number}",
}


class Person:
    """Has one conversation. Before each decision, they click on replies that the thread has left."""

    def __init__(self, chat, form, prunes, random):
        self.chat, self.form, self.prunes, self.random = chat, form, prunes, random
        self.replies = chat.replies()
        self.numbers = count(1)
        self.latest = None
        self.outdated = []
        self.clicks = 0

    async def ask(self, input):
        if isinstance(input, str):
            reply = self.replies.reply(ID_FORMS[self.form](self.random, next(self.numbers)))
            await reply.start(append=[input])
        elif input.bound:
            await self.click_outdated()
            reply = await self.chat.start(input, keep_partial=False)
        else:
            await self.click_outdated()
            await self.may_expire(self.latest)
            reply = await self.replies.resume(f"after-{self.latest}")
        await self.chat.job(self.chat.client, reply.id, input)
        assert (await shown(reply))[1]["status"] == "complete"
        self.latest = reply.id
        self.outdated += [reply.id] if input == GREETING else []
        return []

    async def click_outdated(self):
        if self.prunes:
            await self.chat.saver.aprune([self.chat.name])
        # Without this record, only the job stops a click.
        await self.may_expire("@approvals")
        for id in self.outdated:
            await self.may_expire(id)
            before = await self.position()
            if reply := await self.replies.resume(f"after-{id}"):
                await self.chat.job(self.chat.client, reply.id, Decision(None, None))
                assert await self.position() == before, f"the click on {id} has continued the graph"
                await self.may_expire(reply.id)
                self.clicks += 1

    async def may_expire(self, id):
        if self.random.random() < 0.7:
            await self.chat.client.session(self.replies.reply(id).name).delete()

    async def position(self):
        checkpoints = [saved.checkpoint["id"] async for saved in self.chat.saver.alist(self.chat.config)]
        return checkpoints, list(self.chat.world.computed)


async def work_of(chat):
    """The history after the greeting. If that has paused, a reply keeps messages that LangGraph alone would drop."""
    history = await chat.history()
    return history[history.index(("user", QUESTION)) :]


async def judge(url, seed):
    """Returns the number of outdated clicks. The current ones must lead to the same history as without raftd."""
    random = Random(seed)
    alone = GraphChat(seed, World(), None)
    await converse(alone, alone.run_alone, greets=True)
    # If the greeting pauses in a subgraph with its own checkpointer, LangGraph alone appends that subgraph's answer
    # after the next question. A reply keeps it before the question.
    history = [(role, text) for role, text in await work_of(alone) if not text.endswith(f" on {len(GREETING)}")]
    clicks = 0
    async with AsyncClient(url, timeout=50) as client:
        for form in ID_FORMS:
            chat = GraphChat(seed, World(), client)
            person = Person(chat, form, random.random() < 0.7, random)
            try:
                async with asyncio.timeout(LONG):
                    await converse(chat, person.ask, greets=True)
                assert not chat.world.violations, chat.world.violations
                assert (found := await work_of(chat)) == history, (found, history)
            except Exception as error:
                error.add_note(f"RAFTD_TEST_SEED={seed} RAFTD_SEEDS=1: ids of the form {form}")
                raise
            clicks += person.clicks
    return clicks


def check_clicks(url, seed, default_count):
    seeds = range(seed, seed + int(os.environ.get("RAFTD_SEEDS", default_count)))
    clicks = sum(asyncio.run(judge(url, each)) for each in seeds)
    print(f"seeds {seeds.start} to {seeds.stop - 1}: {clicks} outdated clicks")
    return clicks
