"""Judges approvals in an application whose handlers have only default arguments, with two workers.

A person lets a generated agent work, and decides each of its pauses. Then the same conversation is repeated, and new
questions arrive at a drawn step: a request of a worker, a token, either end of a tool, or either side of a click.
An accepted decision must run the same tools as before, and none twice unless its job has failed."""

import asyncio
import os
from collections import Counter
from contextlib import AsyncExitStack
from random import Random
from uuid import uuid4

from generated_replies import FOLLOW_UP, MAX_DECISIONS, PRIVATE, QUESTION, QUESTIONS, SKIPPED, World
from guide import working
from raftd import AsyncClient
from replies import LONG, parsed

TRIALS = 3
"""For each agent."""


class Application:
    """One conversation. Its agent is that of `seed`, and reports to `world`. The workers of one instance also run the
    conversations of later instances with that seed."""

    takes_several_questions = True

    def __init__(self, seed, world, client):
        raise NotImplementedError

    def replies(self):
        raise NotImplementedError

    def work(self, client):
        """The coroutine of a worker."""
        raise NotImplementedError

    async def ask(self, reply_id, question):
        raise NotImplementedError

    async def next_click(self, paused_reply_id):
        """Returns an async function that decides one pause and returns the handler's result, or None if the run has
        finished. Adds what it approves to `world.approved`."""
        raise NotImplementedError

    async def history(self):
        """Pairs of a role and a text. Questions have the role `user`."""
        raise NotImplementedError

    async def check(self):
        """The framework's own checks at the end."""


class Crash(Exception):
    pass


class Trial:
    def __init__(self, app, world, random):
        self.app, self.world = app, world
        self.questions = random.choice([[FOLLOW_UP], [FOLLOW_UP], [SKIPPED, FOLLOW_UP]])
        self.questions = self.questions if app.takes_several_questions else [FOLLOW_UP]
        self.holds_the_step = random.random() < 0.7
        self.crashes = random.random() < 0.15
        self.clicks = random.randint(1, 2)
        self.crash_after = random.randrange(4)
        self.tools = []
        """Those that had run at the end of each accepted decision."""
        self.last_click = None

    def observe(self, send):
        async def send_as_step(step):
            request = step.request
            if request.method == "GET" or request.path.startswith("/v1/leases"):
                return await send(step)
            if self.crashes and self.world.has_fault.is_set() and request.path.startswith("/v1/sessions"):
                self.crash_after -= 1
                if self.crash_after == -1:
                    raise Crash
            response = await send(step)
            await self.world.step(f"after {request.method} {request.path[-20:]}", is_write=True)
            return response

        return send_as_step

    async def status_of(self, reply):
        """No reader may get private text, even if a reset follows."""
        body = [each async for each in reply.events(duration=LONG)]
        assert PRIVATE not in "".join(data for kind, data, _ in parsed(body) if kind == "message"), body
        return ": ".join(filter(None, parsed(body)[-1][1].values()))

    async def decide(self):
        world, reply = self.world, self.app.replies().reply(uuid4().hex)
        await self.app.ask(reply.id, QUESTION)
        world.is_counting = True
        if await self.status_of(reply) == "superseded":
            return
        for _ in range(MAX_DECISIONS):
            if world.has_paused.is_set() or not (click := await self.app.next_click(reply.id)):
                return
            await world.step("before a click")
            accepted = [each for each in await asyncio.gather(*(click() for _ in range(self.clicks))) if each]
            if not accepted:
                assert world.has_paused.is_set(), "a current click has returned None"
                self.last_click = click
                return
            await world.step("after a click")
            reply = accepted[0]
            assert {each.id for each in accepted} == {reply.id}
            assert (status := await self.status_of(reply)) == "complete", f"an accepted decision has ended as {status}"
            self.tools.append(list(world.tools))
        raise AssertionError("the agent keeps pausing")

    async def interrupt(self):
        await self.world.has_paused.wait()
        ids = [uuid4().hex for _ in self.questions]
        for id, question in zip(ids, self.questions, strict=True):
            if not self.holds_the_step:
                self.release()
            await self.app.ask(id, question)
        self.release()
        assert await self.status_of(self.app.replies().reply(ids[-1])) == "complete"

    def release(self):
        self.world.has_fault.set()
        self.world.has_ended.set()

    async def check(self, expected_tools):
        app, world = self.app, self.world
        async with asyncio.TaskGroup() as group:
            group.create_task(self.interrupt())
            await self.decide()
            world.is_counting = False
            world.has_paused.set()
        assert not (self.last_click and await self.last_click()), "a withdrawn click has returned a reply"
        assert not world.violations, world.violations
        for tools, expected in zip(self.tools, expected_tools, strict=False):
            assert set(tools) == set(expected), f"a decision has run {tools} instead of {expected}"
        repeated = [name for name, count in Counter(world.tools).items() if count > 1]
        assert not repeated or self.crashes, f"{repeated} ran twice"
        asked = [text for role, text in await app.history() if role == "user" and text in QUESTIONS]
        assert asked == [QUESTION, *self.questions] and not await app.replies().pending(), asked
        await app.check()


async def judge(kind, url, seed):
    """Returns the number of decisions that were accepted before a question."""
    random, accepted = Random(seed), 0
    async with AsyncExitStack() as stack:
        client, *workers = [await stack.enter_async_context(AsyncClient(url, timeout=50)) for _ in range(3)]
        trial = plain = Trial(kind(seed, world := World(), client), world, random)
        for each in workers:
            each._transport.send = lambda step, send=each._transport.send: trial.observe(send)(step)
            await stack.enter_async_context(working(plain.app.work(each)))
        async with asyncio.timeout(LONG):
            await plain.decide()
        world.is_counting = False
        steps = plain.world.steps
        # The last steps of the reply that pauses belong to the approval too.
        first = max(0, steps.index("before a click") - 6) if plain.tools else len(steps)
        clicks = [place for place, label in enumerate(steps) if label.endswith("a click")]
        for _ in range(TRIALS if plain.tools else 0):
            step = random.choice(clicks) if random.random() < 0.25 else random.randrange(first, len(steps))
            trial = Trial(kind(seed, world := World(step), client), world, random)
            try:
                async with asyncio.timeout(LONG):
                    await trial.check(plain.tools)
            except Exception as error:
                error.add_note(f"RAFTD_TEST_SEED={seed} RAFTD_SEEDS=1: a question at step {step} of {world.steps}")
                raise
            finally:
                trial.release()
            accepted += len(trial.tools)
    return accepted


def check_decisions(kind, url, seed, default_count):
    seeds = range(seed, seed + int(os.environ.get("RAFTD_SEEDS", default_count)))
    accepted = sum(asyncio.run(judge(kind, url, each)) for each in seeds)
    print(f"seeds {seeds.start} to {seeds.stop - 1}: {accepted} accepted decisions")
    return accepted
