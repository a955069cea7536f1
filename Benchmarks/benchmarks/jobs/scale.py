"""What a job costs with many workers, and behind many jobs."""

import asyncio
import multiprocessing
import time
import tracemalloc
from collections.abc import Iterator
from contextlib import contextmanager
from multiprocessing.synchronize import Event
from random import expovariate
from uuid import uuid4

from raftd import AsyncClient, AsyncQueue, Job
from testbed.cluster import Cluster
from testbed.figures import table

PROCESSES = 5
JOBS = 2000
SAMPLE = 1000
"""The jobs that run from the front of a backlog."""


async def measure(cluster: Cluster) -> bool:
    urls = [node.url for node in cluster.nodes]
    async with AsyncClient(*urls, timeout=50) as client:
        rows = [["log entries per job", "1 worker", "50 workers"]]
        is_met = True
        for load, seconds in [("backlog", 0.0), ("backlog", 0.5), ("burst", 0.0), ("trickle", 0.0)]:
            one, fifty = [await entries_per_job(client, urls, workers, load, seconds) for workers in (1, 50)]
            rows.append([f"{load}, jobs of {seconds:g} s", f"{one:.2f}", f"{fifty:.2f}"])
            is_met &= fifty <= 1.5 * one
        print(table(rows), flush=True)
        few, many = [await cost_behind(client, cluster, waiting) for waiting in (1000, 100_000)]
    rows = [[name, f"{few[name]:.2f}", f"{many[name]:.2f}"] for name in few]
    print("", table([["waiting jobs", "1,000", "100,000"], *rows]), sep="\n")
    return is_met and all(many[name] <= 1.5 * few[name] for name in few)


async def add(queue: AsyncQueue, count: int) -> None:
    async def producer(share: range) -> None:
        for _ in share:
            await queue.add({})

    await asyncio.gather(*(producer(range(number, count, 32)) for number in range(32)))


async def entries_per_job(client: AsyncClient, urls: list[str], workers: int, load: str, seconds: float) -> float:
    """A backlog is there before the workers, whose start then counts too. A burst or a trickle finds them idle."""
    queue = client.queue(uuid4().hex)
    count = 300 if load == "trickle" or (seconds and workers == 1) else JOBS
    before = await client.put("revision", "")
    if load == "backlog":
        await add(queue, count)
    with running(urls, queue.name, workers, seconds):
        if load != "backlog":
            while (await queue.stats()).workers < workers:
                await asyncio.sleep(0.2)
            await asyncio.sleep(1)
            before = await client.put("revision", "")
        if load == "burst":
            await add(queue, count)
        for _ in range(count if load == "trickle" else 0):
            await asyncio.sleep(expovariate(30))
            await queue.add({})
        while (stats := await queue.stats()).waiting or stats.running:
            await asyncio.sleep(0.2)
        return (await client.put("revision", "") - before - 1) / count


@contextmanager
def running(urls: list[str], name: str, workers: int, seconds: float) -> Iterator[None]:
    context = multiprocessing.get_context("spawn")
    stop = context.Event()
    count = min(workers, PROCESSES)
    arguments = (urls, name, workers // count, seconds, stop)
    processes = [context.Process(target=work, args=arguments, daemon=True) for _ in range(count)]
    for process in processes:
        process.start()
    try:
        yield
    finally:
        stop.set()
        for process in processes:
            process.join()


def work(urls: list[str], name: str, workers: int, seconds: float, stop: Event) -> None:
    async def worker() -> None:
        async with AsyncClient(*urls, timeout=50) as client:
            await client.queue(name).work(lambda _: asyncio.sleep(seconds), stop=stop)

    async def main() -> None:
        await asyncio.gather(*(worker() for _ in range(workers)))

    asyncio.run(main())


async def cost_behind(client: AsyncClient, cluster: Cluster, waiting: int) -> dict[str, float]:
    """Memory is measured in a second pass, since tracing it takes CPU time."""
    queue = client.queue(uuid4().hex)
    await add(queue, waiting)
    before = await client.put("revision", "")
    worker_cpu = time.process_time()
    node_cpu = cluster.processor_seconds
    await run_sample(queue)
    cost = {
        "worker's CPU ms per job": 1000 * (time.process_time() - worker_cpu) / SAMPLE,
        "nodes' CPU ms per job": 1000 * (cluster.processor_seconds - node_cpu) / SAMPLE,
        "log entries to run a job": (await client.put("revision", "") - before - 1) / SAMPLE,
    }
    await add(queue, SAMPLE)
    tracemalloc.start()
    await run_sample(queue)
    cost["worker's peak heap, MB"] = tracemalloc.get_traced_memory()[1] / 1e6
    tracemalloc.stop()
    return cost


async def run_sample(queue: AsyncQueue) -> None:
    stop = asyncio.Event()
    done = 0

    async def handle(_: Job) -> None:
        nonlocal done
        done += 1
        if done == SAMPLE:
            stop.set()

    await queue.work(handle, stop=stop)
