"""What the tests of queues share."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import AbstractAsyncContextManager
from typing import Any

from guide import working
from raftd import AsyncQueue, Job
from raftd._kv.keys import revisions
from replies import LONG


def worker(
    queue: AsyncQueue, handler: Callable[[Job], Awaitable[object]], **settings: Any
) -> AbstractAsyncContextManager[None]:
    defaults: dict[str, Any] = {"lease_ttl": 10 * LONG, "backoff": 0, "grace": 0}
    return working(queue.work(handler, **defaults | settings))


async def until(probe: Callable[[], Awaitable[object]]) -> None:
    while not await probe():
        await asyncio.sleep(0.01)


async def drained(queue: AsyncQueue) -> bool:
    """Every job that is left has failed, or is delayed."""
    stats = await queue.stats()
    return not (stats.waiting or stats.running)


async def keys(queue: AsyncQueue, prefix: str = "") -> list[str]:
    return [key async for key, _ in queue._transport.items(revisions(f"queues/{queue.name}/{prefix}", 1000))]


async def run_all(
    queue: AsyncQueue, action: Callable[[Job], Awaitable[object]] | None = None, **settings: Any
) -> list[Job]:
    """Works until no job is waiting or running. Returns the attempts in the order of their starts."""
    jobs = []

    async def handle(job: Job) -> None:
        jobs.append(job)
        if action:
            await action(job)

    async with worker(queue, handle, **settings):
        await until(lambda: drained(queue))
    return jobs
