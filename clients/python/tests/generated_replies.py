"""Judges `stream_reply` by the framework itself.

A generated agent first runs on the framework's own store. Then it runs in replies, once for each of its steps, with a
fault at that step. A step is a token, either end of a tool, or a write to raftd.
CI runs the same few agents for every commit. The nightly job draws others, as many as RAFTD_SEEDS says."""

import asyncio
import os
from contextlib import suppress
from itertools import count
from random import Random
from uuid import uuid4

from raftd import AsyncClient, ReplyEnded
from replies import LONG, shown

GREETING, QUESTION, SKIPPED, FOLLOW_UP = QUESTIONS = ["Hello", "Do the work", "One more thing", "What has happened?"]
"""Only QUESTION makes an agent use tools or pause. The job of SKIPPED never runs."""
PRIVATE = "secret"
"""In all instructions, reasoning, arguments and results, and in what inner agents say."""
FAULTS = ["kill", "stop", "cancel", "question"]
"""A killed job writes nothing more, whereas a cancelled one may clean up."""
MAX_DECISIONS = 20


class World:
    """What the models and tools of one conversation report to."""

    def __init__(self, fault_at=None):
        self.steps = []
        self.computed = []
        """The names of the tool calls and model calls that have begun. Each name is used once in a run."""
        self.tools = []
        self.approved = set()
        self.denied = set()
        """The tools, as readers get their names, for which the framework reports a denial."""
        self.prompts = []
        """The input of each call of a public model, as text."""
        self.violations = []
        """Frameworks catch a tool's exceptions."""
        self.is_counting = self.is_killed = False
        self.fault_at = fault_at
        self.has_paused, self.has_fault, self.has_ended = asyncio.Event(), asyncio.Event(), asyncio.Event()

    async def step(self, label, is_write=False):
        if self.is_counting:
            self.steps.append(label)
            if len(self.steps) - 1 == self.fault_at:
                self.is_counting = False
                self.has_paused.set()
                await (self.has_fault if is_write else self.has_ended).wait()

    async def tool(self, name, needs_approval=False):
        await self.step(f"before {name}")
        if needs_approval and name not in self.approved:
            self.violations.append(f"{name} ran without an approval")
        self.computed.append(name)
        self.tools.append(name)
        await self.step(f"after {name}")
        return f"{PRIVATE} result of {name}"


class Chat:
    """One conversation with the agent that `seed` generates. Without a client, it uses the framework's own store.

    An input is one of QUESTIONS, or what `decide` has returned."""

    def __init__(self, seed, world, client):
        self.seed, self.world, self.client = seed, world, client
        self.name = str(uuid4())

    def replies(self):
        raise NotImplementedError

    async def run_alone(self, input):
        """Runs the framework without raftd. Returns the texts of the public messages."""
        raise NotImplementedError

    async def start(self, input, keep_partial):
        reply = self.replies().reply(uuid4().hex)
        await reply.start(append=[input] if input in QUESTIONS else [], keep_partial=keep_partial)
        return reply

    async def job(self, client, id, input):
        """Runs the reply's job on this client."""
        raise NotImplementedError

    async def decide(self):
        """Returns the input that continues a paused run, or None. Adds what it approves to `world.approved`."""

    async def history(self):
        """Pairs of a role and a text, without random ids. Questions have the role `user`."""
        raise NotImplementedError

    async def stored_results(self):
        """The names in `world.computed` whose results are stored."""
        raise NotImplementedError

    def is_visible(self, tool):
        """Whether the model that answers FOLLOW_UP would see this call after an undisturbed run."""
        return True

    def ordered(self, items):
        """Sorts texts or a history, if the framework does not define their order."""
        return items


class Trial:
    """One conversation in replies, with at most one fault."""

    def __init__(self, chat, url, fault, random):
        self.chat, self.world, self.url, self.fault = chat, chat.world, url, fault
        self.keep_partial, self.skips_a_job = random.random() < 0.5, random.random() < 0.5
        self.asked, self.stored, self.computed_before = [], set(), 0
        self.open_calls = {}

    async def start(self, input):
        self.asked += [input] if input in QUESTIONS else []
        return await self.chat.start(input, self.keep_partial)

    async def job(self, reply, input):
        async with AsyncClient(self.url, timeout=50) as client:
            send = client._transport.send

            async def send_as_step(step):
                request = step.request
                if request.method == "GET" or request.path.startswith("/v1/leases"):
                    return await send(step)
                if self.world.is_killed:
                    raise RuntimeError("the worker is dead")
                response = await send(step)
                if reply.id not in request.path:
                    await self.world.step(f"after {request.method} {request.path}", is_write=True)
                return response

            client._transport.send = send_as_step
            await self.chat.job(client, reply.id, input)

    async def ask(self, input):
        """Returns the texts that a reader ends with, or None if the fault has ended the conversation."""
        reply = await self.start(input)
        reader = asyncio.create_task(shown(reply))
        job = asyncio.create_task(self.job(reply, input))
        if not self.world.has_fault.is_set():
            pause = asyncio.create_task(self.world.has_paused.wait())
            await asyncio.wait([job, pause], return_when=asyncio.FIRST_COMPLETED)
            pause.cancel()
        if self.world.has_fault.is_set() or not self.world.has_paused.is_set():
            await job
        elif self.fault in ("kill", "cancel"):
            await self.crash(job)
            with suppress(ReplyEnded):
                await self.job(reply, input)
        else:
            return await self.interrupt(reply, job, reader)
        parts, end = await reader
        assert end["status"] == "complete" and PRIVATE not in str(parts), (parts, end)
        assert all(parts.count(each) == 1 for each in parts if isinstance(each, dict)), parts
        self.check_results([each for each in parts if isinstance(each, dict)])
        return texts_of(parts)

    def check_results(self, activities):
        """Over all replies, a call has one result, which is an error if the call was denied."""
        for each in activities:
            if each["type"] in ("tool_call", "approval"):
                self.open_calls[each["call_id"]] = each["name"]
            elif each["type"] == "tool_result":
                assert each["call_id"] in self.open_calls, activities
                is_denied = self.open_calls.pop(each["call_id"]) in self.world.denied
                assert each.get("is_error", False) == is_denied, activities

    async def crash(self, job):
        self.world.is_killed = self.fault == "kill"
        job.cancel()
        self.world.has_fault.set()
        await asyncio.gather(job, return_exceptions=True)
        self.world.has_ended.set()
        self.world.is_killed = False
        self.stored, self.computed_before = await self.chat.stored_results(), len(self.world.computed)

    async def interrupt(self, reply, job, reader):
        if self.fault == "stop":
            await reply.stop()
        if self.skips_a_job:
            await self.start(SKIPPED)
        following = await self.start(FOLLOW_UP)
        current = await self.chat.replies().current_reply()
        self.world.has_fault.set()
        if current.id == reply.id:
            # The question waits for a reply that carries out a decision.
            self.world.has_ended.set()
            await job
        with suppress(ReplyEnded):
            await job
        self.world.has_ended.set()
        tools, self.world.prompts = list(self.world.tools), []
        await self.job(following, FOLLOW_UP)
        answer, (parts, end) = await following.read(), await reader
        assert answer.status == "complete" and answer.text and PRIVATE not in str([answer, parts]), (answer, parts)
        assert self.world.tools == tools, "a tool of the stopped run ran later"
        unknown = [name for name in tools if self.chat.is_visible(name) and name not in str(self.world.prompts)]
        assert not unknown, f"the model was not told of {unknown}: {self.world.prompts}"
        history = str(await self.chat.history())
        # A reply that had already paused has no partial text, and the framework decides what it stores of that turn.
        had_paused = end["status"] == "complete" and any(
            isinstance(each, dict) and each["type"] == "approval" for each in parts
        )
        if self.keep_partial and not had_paused:
            assert all(text.strip() in history for text in texts_of(parts)), (parts, history)

    async def check(self, greets, expected_answers, expected_history):
        chat, world = self.chat, self.world
        answers = await converse(chat, self.ask, greets)
        history = await chat.history()
        assert not world.violations, world.violations
        assert [text for role, text in history if role == "user" and text in QUESTIONS] == self.asked, history
        assert not await chat.replies().pending()
        if answers is not None:
            repeated = self.stored & set(world.computed[self.computed_before :])
            assert not repeated, f"{repeated} was stored, and computed again"
            assert answers == expected_answers, (answers, expected_answers)
            assert chat.ordered(history) == expected_history, (history, expected_history)


def texts_of(parts):
    text = "".join(each for each in parts if isinstance(each, str))
    return text.split("\n\n") if text else []


async def converse(chat, ask, greets):
    """Returns the texts of each reply, or None if one was interrupted."""
    if greets:
        await ask(GREETING)
    chat.world.is_counting = True
    answers, input = [], QUESTION
    for _ in range(MAX_DECISIONS):
        if (texts := await ask(input)) is None:
            return None
        answers.append(chat.ordered(texts))
        if (input := await chat.decide()) is None:
            return answers
    raise AssertionError("the agent keeps pausing")


async def judge(kind, url, seed):
    """Returns the number of faults that it has injected."""
    random = Random(seed)
    greets, offset = random.random() < 0.3, random.randrange(len(FAULTS))
    alone = kind(seed, World(), None)
    answers = await converse(alone, alone.run_alone, greets)
    history = alone.ordered(await alone.history())
    async with AsyncClient(url, timeout=50) as client:
        for step in count():
            world, fault = World(step), FAULTS[(step + offset) % len(FAULTS)]
            try:
                async with asyncio.timeout(LONG):
                    await Trial(kind(seed, world, client), url, fault, random).check(greets, answers, history)
            except Exception as error:
                error.add_note(f"RAFTD_TEST_SEED={seed} RAFTD_SEEDS=1: {fault} at step {step} of {world.steps}")
                raise
            if not world.has_fault.is_set():
                return step


def check_agents(kind, url, seed, default_count):
    seeds = range(seed, seed + int(os.environ.get("RAFTD_SEEDS", default_count)))
    faults = sum(asyncio.run(judge(kind, url, each)) for each in seeds)
    print(f"seeds {seeds.start} to {seeds.stop - 1}: {faults} faults")
    assert faults >= len(seeds)
