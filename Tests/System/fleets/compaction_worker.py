"""A reader, and a run that replaces the history and triggers its own fault."""

import asyncio
import os
import time
from signal import SIGKILL
from types import SimpleNamespace
from typing import Any

from agents import Agent, Runner
from agents.memory import OpenAIResponsesCompactionSession
from agents.testing import ScriptedModel, assistant_message
from raftd import AsyncClient, Client
from raftd.openai_agents import RaftdSession

from .compactions import LOG, SESSION_ID, TURN, Round, stored_generation
from .journal import Journal
from .supervisor import TIMEOUT_SECONDS

READER_PAUSE_SECONDS = 0.05
LEASE_TTL = 3600
"""So long that only a release frees the lease."""


def read(urls: list[str]) -> None:
    log = Client(*urls, timeout=TIMEOUT_SECONDS).session(LOG)
    newest = 0
    while (generation := stored_generation(log)) >= newest:
        newest = generation
        time.sleep(READER_PAUSE_SECONDS)
    raise AssertionError(f"generation {generation} was read after {newest}")


def work(urls: list[str], leader_pid: int, plan: Round, journal: Journal) -> None:
    if (seconds := asyncio.run(Worker(urls, leader_pid, plan).run())) is None:
        journal.record("succeeded", plan.history.generation)
    else:
        journal.record("cancelled", seconds)


class Worker:
    def __init__(self, urls: list[str], leader_pid: int, plan: Round):
        self._client = AsyncClient(*urls, timeout=TIMEOUT_SECONDS)
        self._leader_pid = leader_pid
        self._plan = plan
        self._items = plan.history.items()
        self._is_counting = plan.fault == "cancel early"
        self._requests = 0
        self._cancelled_at = 0.0

    async def run(self) -> float | None:
        """Returns the seconds from the cancellation until the lease was free, or None if the run has succeeded."""
        send = self._client._transport.send
        task = asyncio.create_task(self._compact())

        async def counting(step: Any) -> Any:
            if self._is_counting:
                if self._requests == self._plan.request:
                    asyncio.get_running_loop().call_later(self._plan.delay, self._inject, task)
                self._requests += 1
            return await send(step)

        self._client._transport.send = counting  # type: ignore[method-assign]
        async with self._client:
            await asyncio.wait([task])
            assert await self._client.holder(LOG) is None, "the run has kept its lease"
            return time.monotonic() - self._cancelled_at if task.cancelled() else task.result()

    def _inject(self, task: asyncio.Task[None]) -> None:
        if self._plan.fault.startswith("cancel"):
            self._cancelled_at = time.monotonic()
            task.cancel()
        else:
            os.kill(self._leader_pid if self._plan.fault == "kill leader" else os.getpid(), SIGKILL)

    async def _summarize(self, **_: object) -> SimpleNamespace:
        self._is_counting = True
        return SimpleNamespace(output=self._items)

    async def _compact(self) -> None:
        service: Any = SimpleNamespace(responses=SimpleNamespace(compact=self._summarize))
        async with RaftdSession(self._client, SESSION_ID).exclusive(wait=0, lease_ttl=LEASE_TTL) as held:
            session = OpenAIResponsesCompactionSession(
                SESSION_ID, held, client=service, compaction_mode="input", should_trigger_compaction=lambda _: True
            )
            if self._plan.method == "automatic":
                agent = Agent(name="assistant", model=ScriptedModel([[assistant_message(TURN)]]))
                await Runner.run(agent, TURN, session=session)
            elif self._plan.method == "manual":
                await session.run_compaction({"force": True})
            else:
                await held.replace_items((await self._summarize()).output)
