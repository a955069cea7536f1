"""One run that replaces the history, and triggers its own fault."""

import asyncio
import os
import time
from dataclasses import dataclass
from random import Random
from signal import SIGKILL
from types import SimpleNamespace
from typing import Any

from agents import Agent, Runner  # type: ignore[import-not-found]
from agents.memory import OpenAIResponsesCompactionSession  # type: ignore[import-not-found]
from agents.testing import ScriptedModel, assistant_message  # type: ignore[import-not-found]
from raftd import AsyncClient
from raftd.openai_agents import RaftdSession

from .history import LOG, SESSION_ID, TURN, History

FAULTS = ("cancel early", "kill leader", "cancel", "kill worker", "cancel")
METHODS = ("replace_items", "automatic", "manual")
TIMEOUT_SECONDS = 50
LEASE_TTL = 3600
"""So long that only a release frees the lease."""


@dataclass(frozen=True)
class Round:
    history: History
    method: str
    fault: str
    request: int
    """The number of requests before the fault: of the replacement, or with `cancel early` of the whole run."""
    delay: float
    """In seconds, from the start of the next request to the fault."""

    @classmethod
    def draw(cls, random: Random, number: int, max_items: int, max_bytes: int) -> "Round":
        """Every other history has the full size."""
        count = max_items if number % 2 else round(max_items ** random.random())
        item_bytes = min((max_bytes if number % 2 else random.randrange(max_bytes)) // count, 500_000)
        fault = FAULTS[number % len(FAULTS)]
        requests = 8 if fault == "cancel early" else max(count // 1000, count * item_bytes // 10**6) + 4
        # Half of the faults are near the commit.
        request = random.randrange(random.choice([0, requests - 4]), requests)
        method = METHODS[number % len(METHODS)]
        return cls(History(number, count, item_bytes), method, fault, request, random.uniform(0, 0.005))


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
        service = SimpleNamespace(responses=SimpleNamespace(compact=self._summarize))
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
