"""Adding, running, retrying and removing jobs with asyncio."""

import asyncio
import gc
from collections.abc import Callable
from contextlib import suppress
from math import inf, nan
from typing import Any

import pytest
from raftd import (
    AsyncClient,
    AsyncQueue,
    Conflict,
    InvalidRequest,
    Job,
    LeaseLost,
    Put,
    QueueStats,
    ReplyError,
    Unavailable,
)
from replies import LONG

from .support import drained, keys, run_all, until, worker


async def fail(job: Job) -> None:
    raise KeyError(job.attempt)


async def test_jobs_run_oldest_first_and_leave_nothing(client: AsyncClient, queue: AsyncQueue) -> None:
    ids = ["10", "9", " ", "0", "a/b", "..", "😀" * 128, "%2F?#\n"]
    for id in ids:
        assert await queue.add({"id": id, "big": 2**70, "text": "\ud800"}, id=id)
        assert not await queue.add("ignored", id=id)
    stats = await queue.stats()
    assert stats.waiting == len(ids) and stats.oldest_age is not None
    jobs = await run_all(queue, concurrency=1)
    assert [(job.id, job.data, job.attempt) for job in jobs] == [
        (id, {"id": id, "big": 2**70, "text": "\ud800"}, 1) for id in ids
    ]
    assert await keys(queue) == [] and await queue.stats() == QueueStats(0, 0, 0, 0, 0, None)
    assert [each async for each in client.holders(f"queues/{queue.name}/")] == []


async def test_the_size_of_data_is_that_of_its_utf8(queue: AsyncQueue) -> None:
    assert await queue.add("ü" * 500_000)
    assert [job.data for job in await run_all(queue)] == ["ü" * 500_000]
    with pytest.raises(ValueError, match="exceeds 1 MiB"):
        await queue.add("ü" * 2**19)


async def test_bad_input_changes_nothing(client: AsyncClient, queue: AsyncQueue) -> None:
    calls: list[Callable[[], Any]] = [
        *(lambda id=id: queue.add(1, id=id) for id in ["", "x" * 513, "\ud800", "\0", 7]),
        *(lambda delay=delay: queue.add(1, delay=delay) for delay in [-1, nan, inf, "1"]),
        *(lambda data=data: queue.add(data) for data in [nan, b"", "x" * 2**20]),
        *(lambda name=name: client.queue(name) for name in ["", "a/b", "x" * 201, None]),
        lambda: queue.work(fail, concurrency=0),
        lambda: queue.work(fail, attempts=0),
        lambda: queue.work(fail, lease_ttl=1e6),
        lambda: queue.work(fail, backoff=nan),
        lambda: queue.work(None),  # type: ignore[arg-type]
        lambda: queue.work(fail, timeout=0),
        lambda: queue.remove(""),
        lambda: queue.cancel(""),
        lambda: client.session(queue.name).reply("r").start(job=queue.job(1), log_ttl=0.5),
        lambda: client.session(queue.name).reply("r").start(job={"chat": 1}),  # type: ignore[arg-type]
    ]
    for call in calls:
        with pytest.raises((TypeError, ValueError, InvalidRequest)):
            await call()
    assert await keys(queue) == [] and await client.session(queue.name).info() is None


async def test_an_id_can_be_reused_once_its_job_has_ended(queue: AsyncQueue) -> None:
    async def add_while_running(job: Job) -> None:
        assert not await queue.add("ignored", id=job.id)

    assert sum(await asyncio.gather(*(queue.add("first", id="x") for _ in range(20)))) == 1
    await run_all(queue, fail, attempts=2)
    (stale,) = [job async for job in queue.failed()]
    assert sum(await asyncio.gather(*(queue.add("second", id="x") for _ in range(20)))) == 1
    assert not await stale.delete() and not await stale.retry()
    assert [(job.data, job.attempt) for job in await run_all(queue, add_while_running)] == [("second", 1)]
    assert await queue.add("third", id="x", delay=LONG) and not await queue.add("ignored", id="x")


async def test_a_failed_job_is_retried_or_deleted(queue: AsyncQueue) -> None:
    tokens = []

    async def handle(job: Job) -> None:
        if job.id == "final":
            raise ReplyError("No credit")
        tokens.append(job.lease.token)
        raise KeyError(job.attempt)

    await queue.add([1], id="again")
    await queue.add([2], id="final")
    await run_all(queue, handle, attempts=3)
    again, final = [job async for job in queue.failed()]
    assert (again.data, again.attempts, again.reason) == ([1], 3, "KeyError: 3")
    assert (final.attempts, final.reason) == (1, "raftd.ReplyError: No credit")
    assert len(tokens) == 3 and tokens == sorted(set(tokens))
    assert [await again.retry(), await again.retry(), await final.delete()] == [True, False, True]
    assert [(job.id, job.attempt) for job in await run_all(queue)] == [("again", 1)] and await keys(queue) == []


class Unprintable(Exception):
    def __str__(self) -> str:
        raise ValueError


@pytest.mark.parametrize("error", [asyncio.CancelledError, TimeoutError, LeaseLost("another"), Unprintable, SystemExit])
async def test_any_exception_uses_an_attempt_and_spares_other_jobs(queue: AsyncQueue, error: Any) -> None:
    async def handle(job: Job) -> None:
        if job.id == "bad":
            raise error
        await until(lambda: anext(queue.failed(), None))

    for id in [*"abc", "bad"]:
        await queue.add(None, id=id)
    assert len(await run_all(queue, handle, attempts=1)) == 4
    assert [job.id async for job in queue.failed()] == ["bad"] and await drained(queue)


async def test_an_outage_in_a_handler_uses_no_attempt(queue: AsyncQueue) -> None:
    attempts = []

    async def handle(job: Job) -> None:
        attempts.append(job.attempt)
        if len(attempts) == 1:
            raise ExceptionGroup("tasks", [ValueError()]) from Unavailable("no node")

    await queue.add(None)
    await queue.work(handle, attempts=1, lease_ttl=LONG, until_empty=True)
    assert attempts == [1, 1]


async def test_delayed_jobs_block_nothing(client: AsyncClient, queue: AsyncQueue) -> None:
    root = f"queues/{queue.name}/"
    for batch in range(20):
        names = [f"{9 * 10**15 + 64 * batch + number}/late{batch}-{number}" for number in range(64)]
        records = [Put(f"{root}jobs/{name[17:]}", '{"data":0}') for name in names]
        await client.transaction([], records + [Put(f"{root}live/delayed/{name}", "{}") for name in names])
    started: asyncio.Queue[str] = asyncio.Queue()
    async with worker(queue, lambda job: started.put(job.id)):
        for id, delay in ("now", 0), ("soon", 0.2):
            await queue.add(None, id=id, delay=delay)
            assert await started.get() == id
    assert (await queue.stats()).delayed == 1280 and started.empty()


async def test_damaged_jobs_stop_no_worker(client: AsyncClient, queue: AsyncQueue) -> None:
    root = f"queues/{queue.name}/"
    damage = [b"", b"\xff", b"[]", b"{}", b'{"data":', b"[" * 200_000]
    damage.append(rb'{"reply": {"conversation": "\ud800", "id": "r", "framework": false}}')
    for number, value in enumerate(damage):
        await queue.add(None, id=f"bad{number}")
        await client.put(f"{root}jobs/bad{number}", value)
    await queue.add(None, id="good")
    for key in [
        *await keys(queue, "live/"),
        *(f"{root}live/{kind}/x" for kind in ["ready", "running", "new"]),
    ]:
        await client.put(key, '{"failures": "many", "deaths": -1, "lease": 5, "rank": []}')
    await client.put(f"{root}live/running/y", r'{"lease": "\ud800", "token": 1, "worker": "\u0000"}')
    assert [(job.id, job.attempt) for job in await run_all(queue)] == [("good", 1)]
    failed = [(job.data, job.reason) async for job in queue.failed()]
    assert failed == [(None, "the job cannot be decoded")] * len(damage)


async def test_a_lease_ends_with_its_attempt(client: AsyncClient, queue: AsyncQueue) -> None:
    claims = []

    async def handle(job: Job) -> None:
        if job.data == "fenced":
            claims.append(job.lease.claim)
            await client.put(f"{queue.name}/{job.id}", "", ends_with=job.lease, lease=job.lease)
        if job.data == "ending":
            await client.put(queue.name, "", lease=job.lease.ending)

    for data in ["plain", "fenced", "plain", "ending", "fenced"]:
        await queue.add(data)
    jobs = await run_all(queue, handle, concurrency=1)
    assert len(jobs) == 5 and len(set(claims)) == 2 and not await anext(client.list(f"{queue.name}/"), None)
    for job in jobs:
        with pytest.raises(LeaseLost):
            await queue.add(None, lease=job.lease)


async def test_a_job_that_is_handed_back_keeps_its_place(queue: AsyncQueue) -> None:
    async def hang(_: Job) -> None:
        has_begun.set()
        with suppress(asyncio.CancelledError):
            await asyncio.Event().wait()

    has_begun = asyncio.Event()
    for id in "cba":
        await queue.add(None, id=id)
    async with worker(queue, hang, concurrency=1):
        await has_begun.wait()
    assert [(job.id, job.attempt) for job in await run_all(queue, concurrency=1)] == [("c", 1), ("b", 1), ("a", 1)]


async def test_removal_erases_a_user_and_waits_for_the_handlers(client: AsyncClient, queue: AsyncQueue) -> None:
    async def slow_to_end(job: Job) -> None:
        has_begun.set()
        try:
            await asyncio.Event().wait()
        finally:
            await may_end.wait()

    has_begun, may_end = asyncio.Event(), asyncio.Event()
    await queue.add(None, id="ada/failed")
    await run_all(queue, fail, attempts=1)
    await queue.add(None, id="ada/running")
    async with worker(queue, slow_to_end, concurrency=1, lease_ttl=4):
        await has_begun.wait()
        await asyncio.gather(*(queue.add(None, id=f"ada/{number}", delay=LONG * (number % 2)) for number in range(150)))
        await queue.add(None, id="adam/kept", delay=LONG)
        with pytest.raises(Conflict, match="'ada/running' is still running"):
            await queue.remove("ada/", wait=0.2)
        may_end.set()
        assert await queue.remove("ada/") == 0
        assert not [key for key in await keys(queue) if "ada/" in key]
    assert await queue.remove("adam/") == 1 and await keys(queue) == []


async def test_an_idle_worker_writes_nothing_and_keeps_no_garbage(client: AsyncClient, queue: AsyncQueue) -> None:
    async with worker(queue, lambda _: asyncio.sleep(0)):
        await queue.add(None)
        await until(lambda: drained(queue))
        before = await client.put(queue.name, "")
        await asyncio.sleep(0.2)
        gc.collect()
        objects = len(gc.get_objects())
        await asyncio.sleep(1)
        gc.collect()
        assert len(gc.get_objects()) < objects + 30
        assert await client.put(queue.name, "") == before + 1
        assert [each async for each in client.holders(f"queues/{queue.name}/")] == []


@pytest.mark.parametrize("concurrency", [16, 1000])
async def test_a_busy_worker_reports_and_claims_in_batches(
    client: AsyncClient, queue: AsyncQueue, concurrency: int
) -> None:
    async def handle(job: Job) -> None:
        running.add(job.id)
        assert len(running) <= concurrency
        await asyncio.sleep(0)
        running.remove(job.id)

    running: set[str] = set()
    await asyncio.gather(*(queue.add(None) for _ in range(480)))
    before = await client.put(queue.name, "")
    await queue.work(handle, concurrency=concurrency, attempts=1, lease_ttl=LONG, until_empty=True)
    assert await client.put(queue.name, "") - before < 480 / 4 and await keys(queue) == []


async def test_replace_changes_a_job_in_any_state(queue: AsyncQueue) -> None:
    async def handle(job: Job) -> None:
        if job.data < 3:
            assert await queue.add(job.data + 1, id="x", replace=True, lease=job.lease)
            await asyncio.sleep(0.1)
        steps.append((job.data, job.attempt))
        if job.data == 2:
            raise ReplyError

    steps: list[tuple[int, int]] = []
    await queue.add(0, id="x", delay=LONG)
    assert await queue.add(1, id="x", replace=True)
    await queue.work(handle, lease_ttl=LONG, until_empty=True)
    assert steps == [(1, 1), (2, 1), (3, 1)] and await keys(queue) == []


async def test_cancel_deletes_exactly_one_job(client: AsyncClient, queue: AsyncQueue) -> None:
    await queue.add(None, id="failed")
    await run_all(queue, fail, attempts=1)
    for id, delay in ("a", 0), ("a/1", 0), ("..", LONG):
        await queue.add(None, id=id, delay=delay)
    reply = client.session(queue.name).reply("r")
    await reply.start(job=queue.job(None, id="reply"))
    assert [await queue.cancel(id) for id in ["a", "a", "..", "failed", "reply"]] == [True, False, True, True, True]
    assert (await reply.read()).status == "stopped"
    assert [job.id for job in await run_all(queue)] == ["a/1"] and await keys(queue) == []
