"""Usage: contender.py LOAD

Runs a `trial.Load`, given as JSON with the `urls` and the `queue`. Prints an empty line after the warm-up, and the
figures as JSON after the last job has started. The workers then run until stdin closes. Each peer has its own
environment, so this imports nothing from the repository except the client."""

import asyncio
import json
import logging
import sys
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine
from contextlib import asynccontextmanager
from random import uniform
from types import SimpleNamespace
from typing import Any

LIMIT_SECONDS = 300
Handler = Callable[..., Awaitable[None]]
Add = Callable[[], Awaitable[object]]
Work = Callable[[], Coroutine[Any, Any, object]]


@asynccontextmanager
async def raftd(load: Any, handle: Handler) -> AsyncIterator[tuple[Add, Work]]:
    from raftd import AsyncClient

    async def work() -> None:
        async with AsyncClient(*load.urls) as own:
            await own.queue(load.queue).work(handle, concurrency=load.concurrency)

    async with AsyncClient(*load.urls) as client:
        queue = client.queue(load.queue)
        yield lambda: queue.add({}), work


@asynccontextmanager
async def nats(load: Any, handle: Handler) -> AsyncIterator[tuple[Add, Work]]:
    """Pulls `setting` messages whenever as many slots are free. `fetch` would wait for a batch to fill."""
    from nats import connect

    connection = await connect(load.urls[0])
    stream = connection.jetstream()
    inbox = connection.new_inbox()
    tasks: set[asyncio.Task[None]] = set()
    free = load.concurrency

    async def pull() -> None:
        nonlocal free
        while free >= load.setting:
            free -= load.setting
            await connection.publish("$JS.API.CONSUMER.MSG.NEXT.jobs.workers", b"%d" % load.setting, inbox)

    async def run(message: Any) -> None:
        nonlocal free
        await handle(json.loads(message.data))
        await message.ack_sync(timeout=10)
        free += 1
        await pull()

    async def receive(message: Any) -> None:
        tasks.add(task := asyncio.create_task(run(message)))
        task.add_done_callback(tasks.discard)

    async def work() -> None:
        await connection.subscribe(inbox, cb=receive)
        await pull()

    yield lambda: stream.publish("jobs", b"{}"), work
    await asyncio.gather(*tasks)
    await connection.close()


@asynccontextmanager
async def bullmq(load: Any, handle: Handler) -> AsyncIterator[tuple[Add, Work]]:
    from bullmq import Queue, Worker

    queue = Queue(load.queue, {"connection": load.urls[0]})
    options = {"connection": load.urls[0], "concurrency": load.concurrency, "autorun": False}
    # With a third parameter, each job would get an abort signal.
    worker = Worker(load.queue, lambda job, _token: handle(job), options)
    yield lambda: queue.add("handle", {}, {"removeOnComplete": True}), worker.run
    await worker.close(force=True)
    await queue.close()


@asynccontextmanager
async def arq(load: Any, handle: Handler) -> AsyncIterator[tuple[Add, Work]]:
    """Polls every `setting` ms."""
    from arq.connections import RedisSettings, create_pool
    from arq.worker import Worker, func

    pool = await create_pool(RedisSettings.from_dsn(load.urls[0]), default_queue_name=load.queue)
    options = {"max_jobs": load.concurrency, "poll_delay": load.setting / 1000, "keep_result": 0}
    functions = [func(handle, name="handle")]
    worker = Worker(functions, queue_name=load.queue, redis_pool=pool, handle_signals=False, **options)
    yield lambda: pool.enqueue_job("handle"), worker.async_run


class Meter:
    """The handler, which measures from the start of the warm-up's last job to that of the last job."""

    def __init__(self, load: Any):
        self.first = load.warm_up
        self.last = load.warm_up + load.jobs
        self.count = 0
        self.added_at: float | None = None
        self.delays: list[float] = []
        self.started = asyncio.Event()
        self.finished = asyncio.Event()

    async def handle(self, _job: object) -> None:
        self.count += 1
        if self.added_at is not None:
            self.delays.append(time.perf_counter() - self.added_at)
            self.started.set()
        if self.count == self.first:
            print(flush=True)
            self.time = time.perf_counter()
            self.cpu = time.process_time()
        if self.count == self.last:
            times = {"seconds": time.perf_counter() - self.time, "cpu": time.process_time() - self.cpu}
            print(json.dumps(times | {"delays": self.delays[self.first :]}), flush=True)
            self.finished.set()

    async def trickle(self, add: Add) -> None:
        while not self.finished.is_set():
            # At random, so that it is not in step with a polling worker.
            await asyncio.sleep(uniform(0.01, 0.02))
            self.started.clear()
            self.added_at = time.perf_counter()
            await add()
            await self.started.wait()


async def main(load: Any) -> None:
    meter = Meter(load)
    system = {"raftd": raftd, "nats": nats, "bullmq": bullmq, "arq": arq}[load.system]
    async with asyncio.timeout(LIMIT_SECONDS), system(load, meter.handle) as (add, work), asyncio.TaskGroup() as group:
        for added in range(0, 0 if load.system == "raftd" else load.backlog, 50):
            await asyncio.gather(*(add() for _ in range(min(50, load.backlog - added))))
        workers = [group.create_task(work()) for _ in range(load.workers)]
        # The workers connect meanwhile.
        await asyncio.sleep(0.01 * load.workers)
        await (meter.finished.wait() if load.backlog else meter.trickle(add))
        await asyncio.to_thread(sys.stdin.read)
        for worker in workers:
            worker.cancel()
    assert meter.count <= (load.backlog or meter.last), "a job has run twice"


if __name__ == "__main__":
    logging.basicConfig(level=logging.ERROR)
    asyncio.run(main(SimpleNamespace(**json.loads(sys.argv[1]))))
