"""Puts at fixed times, whatever the cluster does, and how long each took from when it was due."""

import asyncio
import time

from .client import Answer
from .loop_client import LoopClient
from .recorder import Recorder

TIMEOUT_SECONDS = 10.0


class PacedLoad(Recorder):
    """`rate` puts a second over `connections`, one at a time on each. A write begins when it is due."""

    def __init__(
        self, ports: list[int], rate: float, connections: int = 16, keys: int = 10_000, value_bytes: int = 256
    ):
        super().__init__(lambda: asyncio.run(self._run()))
        self.ports = ports
        self.rate = rate
        self.connections = connections
        self.keys = keys
        self.value = b"." * value_bytes

    @property
    def failures(self) -> int:
        return len(self.failed)

    def between(self, begin: float, end: float) -> list[float]:
        """The seconds that each put took that was due then (time.monotonic())."""
        return [write.seconds for write in list(self.acknowledged) if begin <= write.began < end]

    async def write(self, client: LoopClient, count: int) -> Answer:
        return await client.request("PUT", f"/v1/kv/bench/{count % self.keys:08}", self.value)

    async def _run(self) -> None:
        began = time.monotonic()
        await asyncio.gather(*(self._drive(number, began) for number in range(self.connections)))

    async def _drive(self, number: int, began: float) -> None:
        count = number
        while not self.stopping.is_set():
            try:
                async with LoopClient(self.ports[number % len(self.ports)]) as client:
                    while not self.stopping.is_set():
                        due = began + count / self.rate
                        await asyncio.sleep(max(0.0, due - time.monotonic()))
                        reply = await asyncio.wait_for(self.write(client, count), TIMEOUT_SECONDS)
                        self.record(str(count), due, reply.status, self.value)
                        count += self.connections
            except (OSError, EOFError, TimeoutError):
                self.record(str(count), began + count / self.rate, None)
                count += self.connections
                await asyncio.sleep(0.05)
