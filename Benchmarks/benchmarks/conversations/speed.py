"""Appending and loading through the SDK's session interface, on raftd, PostgreSQL and Redis."""

import asyncio
import gc
import time
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from random import Random
from statistics import median
from typing import Any
from unittest.mock import patch
from uuid import uuid4

from testbed.cluster import Cluster

from benchmarks.comparisons import Comparison

from . import items
from .backends import Backend, on_postgres, on_raftd, on_redis

HISTORY = items.turns(Random(0), 100)
TURNS = [items.turn(Random(seed)) for seed in range(256)]


@dataclass(frozen=True)
class Sample:
    """One round of one row on one backend."""

    rate: float
    """Calls a second, by all workers."""
    latency: float
    """The median, in seconds."""
    client_time: float
    """The CPU seconds that this process spent on each call."""


async def compare(
    cluster: Cluster, postgres_url: str, redis_url: str, workers: int, rounds: int, seconds: float
) -> list[Comparison]:
    """Prints the table. In the result, raftd's rate is the lower of those through the leader and a follower."""
    leader = cluster.wait_leader()
    follower = next(node for node in cluster.nodes if node is not leader)
    async with (
        on_raftd("raftd, via the leader", leader.url) as via_leader,
        on_raftd("raftd, via a follower", follower.url) as via_follower,
        on_postgres(postgres_url, workers) as postgres,
        on_redis(redis_url) as redis,
    ):
        backends = [via_leader, via_follower, postgres, redis]
        print(f"A turn has {items.json_size(TURNS[0]):,} bytes of JSON, and a history {items.json_size(HISTORY):,}.")
        print(f"Medians of {rounds} rounds: calls a second (latency; the client's CPU time for a call).\n")
        print(f"| | {' | '.join(backend.name for backend in backends)} |\n|{' --- |' * (1 + len(backends))}")
        rows = []
        load = f"Load {len(HISTORY)} items"
        for title, measure in [("Append a turn", _append), (load, _load), (f"{load}, uncached", _load_uncached)]:
            for count in (1, workers):
                row = await _interleaved(backends, measure, count, rounds, seconds)
                workload = f"{title}, {count} worker{'s' * (count > 1)}"
                print(f"| {workload} | {' | '.join(map(_cell, row))} |", flush=True)
                rates = [round(sample.rate) for sample in row]
                peers: dict[str, float] = {postgres.name: rates[2], redis.name: rates[3]}
                rows.append(Comparison(workload, "/s", min(rates[:2]), peers))
    if cluster.wait_leader() is not leader:
        raise SystemExit("the leader changed during the measurement: run it again on a quiet machine")
    return rows


async def _interleaved(
    backends: Sequence[Backend],
    measure: Callable[[Backend, int, float], Awaitable[Sample]],
    workers: int,
    rounds: int,
    seconds: float,
) -> list[Sample]:
    """The medians for each backend. Each round starts with another one."""
    samples: list[list[Sample]] = [[] for _ in backends]
    for number in range(rounds):
        for offset in range(len(backends)):
            index = (number + offset) % len(backends)
            samples[index].append(await measure(backends[index], workers, seconds))
    return [
        Sample(median(s.rate for s in each), median(s.latency for s in each), median(s.client_time for s in each))
        for each in samples
    ]


async def _append(backend: Backend, workers: int, seconds: float) -> Sample:
    sessions = [backend.session(uuid4().hex) for _ in range(workers)]
    stored: dict[int, list[items.Item]] = {id(session): [] for session in sessions}

    async def append(session: Any) -> None:
        history = stored[id(session)]
        turn = TURNS[len(history) // 2 % len(TURNS)]
        await session.add_items(turn)
        history += turn

    sample = await _timed(sessions, append, seconds)
    for session in sessions:
        await _verify(backend, session, stored[id(session)])
    return sample


async def _load(backend: Backend, workers: int, seconds: float) -> Sample:
    sessions = [backend.session(uuid4().hex) for _ in range(workers)]
    for session in sessions:
        await session.add_items(HISTORY)
        await _verify(backend, session, HISTORY)
    await backend.settle()
    return await _timed(sessions, lambda session: session.get_items(), seconds)


async def _load_uncached(backend: Backend, workers: int, seconds: float) -> Sample:
    """As for a worker that has not seen the conversation before. Only raftd's client has a cache."""
    with patch("raftd._adapters.cache.MAX_BYTES", 0):
        return await _load(backend, workers, seconds)


async def _timed(sessions: Sequence[Any], call: Callable[[Any], Awaitable[object]], seconds: float) -> Sample:
    """Each session has a task that makes one call after the other. Two calls beforehand open connections and fill
    caches."""
    for _ in range(2):
        await asyncio.gather(*map(call, sessions))
    gc.collect()
    latencies: list[float] = []
    start = time.perf_counter()
    cpu_start = time.process_time()

    async def work(session: Any) -> None:
        while (before := time.perf_counter()) < start + seconds:
            await call(session)
            latencies.append(time.perf_counter() - before)

    await asyncio.gather(*map(work, sessions))
    rate = len(latencies) / (time.perf_counter() - start)
    return Sample(rate, median(latencies), (time.process_time() - cpu_start) / len(latencies))


async def _verify(backend: Backend, session: Any, expected: list[items.Item]) -> None:
    if await session.get_items() != expected:
        raise SystemExit(f"{backend.name} did not return the items that were stored")


def _cell(sample: Sample) -> str:
    return f"{sample.rate:,.0f} ({sample.latency * 1000:.2f} ms; {sample.client_time * 1000:.2f} ms)"
