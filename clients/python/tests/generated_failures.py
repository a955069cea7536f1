"""Judges an operator's retry in the applications of `generated_decisions`, with their real workers.

A job is set aside at a drawn token or tool, and the log of its reply may expire. After the retry, the conversation must
run the same tools as an undisturbed one, and have its question once."""

# mypy: allow-untyped-calls

import asyncio
import os
from random import Random
from typing import Any
from unittest.mock import patch

from generated_decisions import TRIALS, Trial
from generated_replies import QUESTION, QUESTIONS, World
from guide import working
from raftd import AsyncClient, AsyncQueue, AsyncReply, Job, ReplyError
from replies import LONG


class FailingTrial(Trial):
    def __init__(self, app: Any, world: World, random: Random):
        super().__init__(app, world, random)
        self.expires = random.random() < 0.5
        self.retries = 0

    async def attempt(self, handler: Any, job: Job) -> None:
        task = asyncio.create_task(handler(job))
        pause = asyncio.create_task(self.world.has_paused.wait())
        try:
            await asyncio.wait([task, pause], return_when=asyncio.FIRST_COMPLETED)
        finally:
            pause.cancel()
            is_cut = task.cancel()
            await asyncio.wait([task])
        if not is_cut:
            task.result()
            return
        self.world.has_paused.clear()
        raise ReplyError("outage")

    async def status_of(self, reply: AsyncReply) -> Any:
        if (status := await super().status_of(reply)) != "failed: outage":
            return status
        queue = self.app.client.queue("chat")
        if self.expires:
            while not isinstance((await self.app.replies()._chat.info()).state.get("reply"), dict):
                await asyncio.sleep(0.01)
            await self.app.client.session(reply.name).delete()
        assert [await job.retry() async for job in queue.failed() if job.id == reply.name] == [True]
        self.retries += 1
        while (await reply.read()).status in ("failed", "gone"):
            assert not [job.reason async for job in queue.failed() if job.id == reply.name]
            await asyncio.sleep(0.01)
        return await super().status_of(reply)

    async def check(self, expected_tools: list[str]) -> None:
        await self.decide()
        assert not self.world.violations, self.world.violations
        assert set(self.world.tools) == set(expected_tools), (self.world.tools, expected_tools)
        asked = [text for role, text in await self.app.history() if role == "user" and text in QUESTIONS]
        assert asked == [QUESTION] and not await self.app.replies().pending(), asked


async def judge(kind: Any, url: str, seed: int) -> int:
    """Returns the number of retries."""

    def work(queue: AsyncQueue, handler: Any, real: Any = AsyncQueue.work) -> Any:
        return real(queue, lambda job: trial.attempt(handler, job))

    random, retries = Random(seed), 0
    async with AsyncClient(url, timeout=50) as client:
        trial = plain = FailingTrial(kind(seed, world := World(), client), world, random)
        with patch.object(AsyncQueue, "work", work):
            async with working(plain.app.work(client)), asyncio.timeout(LONG * TRIALS):
                await plain.decide()
                steps = [place for place, label in enumerate(plain.world.steps) if not label.endswith("a click")]
                for step in random.sample(steps, min(TRIALS, len(steps))):
                    trial = FailingTrial(kind(seed, world := World(step), client), world, random)
                    try:
                        await trial.check(plain.world.tools)
                    except BaseException as error:
                        error.add_note(f"RAFTD_TEST_SEED={seed} RAFTD_SEEDS=1: a failure after {world.steps}")
                        raise
                    retries += trial.retries
    return retries


def check_failures(kind: Any, url: str, seed: int, default_count: int) -> None:
    seeds = range(seed, seed + int(os.environ.get("RAFTD_SEEDS", default_count)))
    retries = sum(asyncio.run(judge(kind, url, each)) for each in seeds)
    print(f"seeds {seeds.start} to {seeds.stop - 1}: {retries} retries")
    assert retries
