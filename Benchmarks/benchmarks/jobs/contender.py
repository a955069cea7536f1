"""Usage: contender.py SYSTEM JOBS SAMPLES URL...

One round of one system, which prints its figures as JSON. It runs in the environment of the group `queue-peers`, and
so imports nothing from the repository except the client."""

import asyncio
import json
import logging
import sys
import time
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from random import uniform
from statistics import median
from typing import Any, NamedTuple
from uuid import uuid4

CONCURRENCY = 16
LIMIT_SECONDS = 300


class System(NamedTuple):
    add: Callable[[], Awaitable[object]]
    work: Callable[[], Awaitable[object]]


@asynccontextmanager
async def raftd(urls: list[str], started: Callable[[], None], uses_lease: bool = False) -> AsyncIterator[System]:
    from raftd import AsyncClient, Job

    async def handle(job: Job) -> None:
        started()
        if uses_lease:
            job.lease.check()

    async with AsyncClient(*urls) as client:
        queue = client.queue(uuid4().hex)
        yield System(lambda: queue.add({}), lambda: queue.work(handle, concurrency=CONCURRENCY))


@asynccontextmanager
async def arq(urls: list[str], started: Callable[[], None]) -> AsyncIterator[System]:
    from arq.connections import RedisSettings, create_pool
    from arq.worker import Worker, func

    async def handle(_: Any) -> None:
        started()

    pool = await create_pool(RedisSettings.from_dsn(urls[0]))
    await pool.flushall()
    functions = [func(handle, name="handle")]
    worker = Worker(
        functions, redis_pool=pool, max_jobs=CONCURRENCY, poll_delay=0.01, keep_result=0, handle_signals=False
    )
    yield System(lambda: pool.enqueue_job("handle"), worker.async_run)


@asynccontextmanager
async def procrastinate(urls: list[str], started: Callable[[], None]) -> AsyncIterator[System]:
    import psycopg
    from procrastinate import App, PsycopgConnector

    async def handle() -> None:
        started()

    with psycopg.connect(urls[0], autocommit=True) as connection:
        connection.execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
    app = App(connector=PsycopgConnector(conninfo=urls[0], min_size=CONCURRENCY + 2, max_size=CONCURRENCY + 2))
    task = app.task(name="handle")(handle)
    async with app.open_async():
        await app.schema_manager.apply_schema_async()
        yield System(
            task.defer_async, lambda: app.run_worker_async(concurrency=CONCURRENCY, install_signal_handlers=False)
        )


async def measure(name: str, jobs: int, samples: int, urls: list[str]) -> dict[str, float]:
    starts: asyncio.Queue[float] = asyncio.Queue()

    def started() -> None:
        starts.put_nowait(time.perf_counter())

    systems = {"raftd": raftd, "arq": arq, "procrastinate": procrastinate}
    opened = raftd(urls, started, uses_lease=True) if name == "raftd-lease" else systems[name](urls, started)
    async with asyncio.timeout(LIMIT_SECONDS), opened as system:
        for _ in range(jobs):
            await system.add()
        worker = asyncio.ensure_future(system.work())
        first = last = await starts.get()
        cpu = time.process_time()
        for _ in range(jobs - 1):
            last = await starts.get()
        cpu = time.process_time() - cpu
        await asyncio.sleep(0.5)
        delays = []
        for _ in range(samples):
            # At random, so that it is not in step with a polling worker.
            await asyncio.sleep(uniform(0.02, 0.04))
            added_at = time.perf_counter()
            await system.add()
            delays.append(await starts.get() - added_at)
        worker.cancel()
        await asyncio.wait([worker])
    assert starts.empty(), "a job has run twice"
    return {"rate": (jobs - 1) / (last - first), "delay_ms": 1000 * median(delays), "cpu_ms": 1000 * cpu / jobs}


if __name__ == "__main__":
    logging.basicConfig(level=logging.ERROR)
    print(json.dumps(asyncio.run(measure(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), sys.argv[4:]))))
