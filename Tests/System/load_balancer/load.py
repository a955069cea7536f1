"""All SDK clients, on one event loop."""

import asyncio
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from .agents import Agent
from .caller import Endpoint
from .changes import RESOURCES, WRITE_SECONDS, Listener, Write, Writer

MODES = ["auto", "legacy", "2026-07-28"]
CONCURRENT_CONNECTS = 20
CONNECT_SECONDS = 120.0
LISTENER_SECONDS = 60.0
"""How long the writer of an untimed run waits for a slow listener."""


class Load:
    def __init__(self, url: str, clients: int, listeners: int, period: float, is_untimed: bool):
        self.endpoint = Endpoint(url)
        self.writer = Writer()
        self.agents = [Agent(f"agent-{number}", MODES[number % len(MODES)], period) for number in range(clients)]
        self.listeners = [Listener(f"listener-{number}", MODES[number % len(MODES)]) for number in range(listeners)]
        self._is_untimed = is_untimed

    @asynccontextmanager
    async def running(self) -> AsyncIterator[None]:
        """Enters when all clients are connected. A client that fails cancels the block, and its error is raised."""
        may_begin, is_over, no_more_writes = (asyncio.Event() for _ in range(3))
        async with asyncio.TaskGroup() as tasks:
            async with asyncio.timeout(CONNECT_SECONDS):
                writing = tasks.create_task(self.writer.run(self.endpoint, no_more_writes, self._wait_read))
                await self.writer.is_ready.wait()
                listening = [tasks.create_task(listener.run(self.endpoint)) for listener in self.listeners]
                await asyncio.gather(*(listener.is_ready.wait() for listener in self.listeners))
                working = []
                for first in range(0, len(self.agents), CONCURRENT_CONNECTS):
                    batch = self.agents[first : first + CONCURRENT_CONNECTS]
                    working += [tasks.create_task(agent.run(self.endpoint, may_begin, is_over)) for agent in batch]
                    await asyncio.gather(*(agent.is_connected.wait() for agent in batch))
            may_begin.set()
            yield
            is_over.set()
            await asyncio.gather(*working)
            no_more_writes.set()
            await writing
            # The last notifications get as much time as the others.
            await asyncio.sleep(0 if self._is_untimed else RESOURCES * WRITE_SECONDS)
            for write in self.writer.writes[-RESOURCES:]:
                await self._wait_read(write)
            for task in listening:
                task.cancel()

    async def _wait_read(self, write: Write) -> None:
        deadline = time.monotonic() + (LISTENER_SECONDS if self._is_untimed else 0)
        while time.monotonic() < deadline and any(listener.will_see(write) for listener in self.listeners):
            await asyncio.sleep(0.05)
