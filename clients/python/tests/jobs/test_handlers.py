"""What a worker makes of its handlers' exceptions, exits, children and pauses."""

import asyncio
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import suppress
from contextvars import ContextVar
from random import Random

import pytest
from raftd import AsyncQueue, Job, ReplyEnded, ReplyError, RetryAfter, Unavailable
from raftd._jobs.outcomes import outcome_of
from replies import LONG

from .support import keys, run_all

PROGRAM = """
import asyncio, multiprocessing, raftd, signal, sys, time
async def exit_in_a_task():
    sys.exit(0)
async def handle(job):
    if job.id == "exit":
        await asyncio.create_task(exit_in_a_task())
    if job.id == "fork":
        context = multiprocessing.get_context("fork")
        has_begun = context.Event()
        (child := context.Process(target=lambda: (has_begun.set(), time.sleep(600)))).start()
        has_begun.wait()
        child.terminate()
        await asyncio.to_thread(child.join)
    await asyncio.sleep(0.2)
async def main():
    stop = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
    queue = raftd.AsyncClient(sys.argv[1], timeout=50).queue(sys.argv[2])
    await queue.work(handle, lease_ttl=600, stop=stop, until_empty=True)
    assert not stop.is_set()
asyncio.run(main())
"""


def run_program(queue: AsyncQueue) -> int:
    command = [sys.executable, "-c", PROGRAM, queue._transport.cluster.urls[0], queue.name]
    return subprocess.run(command, timeout=LONG).returncode


def test_a_group_counts_as_its_most_decisive_member(random: Random) -> None:
    def grouped(errors: list[Exception]) -> Exception:
        if len(errors) == 1 and random.random() < 0.5:
            return errors[0]
        cut = random.randint(1, len(errors))
        return ExceptionGroup("tasks", [grouped(part) for part in (errors[:cut], errors[cut:]) if part])

    ranked = [
        ReplyError("No credit"),
        RetryAfter(30),
        Unavailable("no node"),
        KeyError("customer"),
        ReplyEnded("stopped", status="stopped", reason=None),
    ]
    alone = [outcome_of(each, 0) for each in ranked]
    assert [each["result"] for each in alone] == ["fatal", "error", "release", "error", "done"]
    for _ in range(200):
        errors = random.sample(ranked, random.randint(1, len(ranked)))
        assert outcome_of(grouped(errors), 0) == alone[min(map(ranked.index, errors))]


async def test_a_handler_names_its_delay(queue: AsyncQueue, caplog: pytest.LogCaptureFixture) -> None:
    async def handle(job: Job) -> None:
        raise RetryAfter(job.data, "429 \ud800")

    caplog.set_level("ERROR", "raftd")  # pytest cannot report the surrogate.
    await queue.add(-1, id="now")
    await queue.add(10 * LONG, id="later")
    assert len(await run_all(queue, handle, attempts=3, backoff=LONG)) == 4
    assert [(job.id, job.reason) async for job in queue.failed()] == [("now", r"raftd.RetryAfter: 429 \ud800")]
    assert (await queue._call("GET", "/jobs/later"))["age"] < -5 * LONG


async def test_a_time_limit_counts_even_if_the_handler_returns(queue: AsyncQueue) -> None:
    async def handle(_: Job) -> None:
        with suppress(asyncio.CancelledError):
            await asyncio.Event().wait()

    await queue.add(None)
    await queue.work(handle, timeout=0.1, attempts=2, backoff=0, lease_ttl=LONG, until_empty=True)
    reason = "TimeoutError: the attempt exceeded its time limit of 0.1 s"
    assert [(job.attempts, job.reason) async for job in queue.failed()] == [(2, reason)]


async def test_a_plain_function_runs_once_and_a_generator_fails(queue: AsyncQueue) -> None:
    def generate(job: Job) -> Iterator[None]:
        yield

    jobs: list[Job] = []
    for handler in jobs.append, generate:
        await queue.add(None)
        await queue.work(handler, attempts=2, backoff=0, lease_ttl=LONG, until_empty=True)  # type: ignore[arg-type]
    assert len(jobs) == 1 and ["generator" in job.reason async for job in queue.failed()] == [True]


async def test_jobs_share_no_context(queue: AsyncQueue) -> None:
    async def handle(job: Job) -> None:
        seen.append(user.get())
        user.set(job.id)

    user = ContextVar("user", default="nobody")
    seen: list[str] = []
    for id in "ab":
        await queue.add(None, id=id)
    await run_all(queue, handle, concurrency=1)
    assert seen == ["nobody"] * 2


async def test_log_lines_escape_ids(queue: AsyncQueue, caplog: pytest.LogCaptureFixture) -> None:
    async def handle(job: Job) -> None:
        raise ReplyError(job.id)

    await queue.add(None, id="ada\x1b[2J\nforged")
    await run_all(queue, handle)
    assert [r"ada\x1b[2J\nforged" in each and each.isprintable() for each in caplog.messages] == [True, True]


async def test_terminating_a_forked_child_spares_the_worker(queue: AsyncQueue) -> None:
    await queue.add(None, id="fork")
    assert run_program(queue) == 0 and await keys(queue) == []


@pytest.mark.extended
async def test_an_exit_in_a_task_is_a_crash(queue: AsyncQueue) -> None:
    for id in "before", "exit", "after":
        await queue.add(None, id=id)
    assert [run_program(queue) for _ in range(6)] == [1, 1, 1, 1, 1, 0]
    assert [job.id async for job in queue.failed()] == ["exit"]


@pytest.mark.extended
@pytest.mark.parametrize(("count", "seconds"), [(16, 0.6), (1, 5)], ids=["together", "alone"])
async def test_handlers_that_block_the_loop_for_longer_than_the_lease_run_once(
    queue: AsyncQueue, count: int, seconds: float
) -> None:
    async def handle(job: Job) -> None:
        job.lease.check()
        attempts.append(job.attempt)
        time.sleep(seconds)

    attempts: list[int] = []
    for _number in range(count):
        await queue.add(None)
    await queue.work(handle, lease_ttl=4, until_empty=True)
    assert attempts == [1] * count
