"""The blocking worker, and how workers of both kinds end with their programs."""

import signal
import sys
import threading
import time
from contextlib import closing
from subprocess import PIPE
from uuid import uuid4

import pytest
from raftd import Client, Job, LeaseLost, QueueStats
from replies import LONG
from testbed import children
from testbed.node import Node

BLOCKING = """
def handle(job):
    print("started", flush=True)
    time.sleep(600)
raftd.Client(url, timeout=50).queue(name).work(handle, grace=0.1, lease_ttl=600)
"""
ASYNCIO = """
async def handle(job):
    print("started", flush=True)
    has_begun.set()
    await asyncio.sleep(600)
async def main():
    worker = asyncio.create_task(raftd.AsyncClient(url, timeout=50).queue(name).work(handle, grace=0.1, lease_ttl=600))
    await %s
has_begun = asyncio.Event()
asyncio.run(main())
"""
SIGNALLED = """
signal.signal(signal.SIGINT, lambda *_: sys.exit())
async def handle(job):
    print("started", flush=True)
    time.sleep(600)
asyncio.run(raftd.AsyncClient(url, timeout=50).queue(name).work(handle, grace=0.1, lease_ttl=600))
"""
PROGRAMS = {
    "blocking": BLOCKING,
    "asyncio": ASYNCIO % "worker",
    "exit in a signal handler": SIGNALLED,
    "abandoned task": ASYNCIO % "has_begun.wait()",
    "abandoned task at an exit": ASYNCIO % "has_begun.wait(); sys.exit()",
}


def test_handlers_run_in_threads(client: Client) -> None:
    def handle(job: Job) -> None:
        together.wait()
        stop.set()

    together, stop = threading.Barrier(4, timeout=LONG), threading.Event()
    queue = client.queue(uuid4().hex)
    for _ in range(5):
        queue.add(None)
    queue.work(handle, concurrency=4, lease_ttl=LONG, grace=LONG, stop=stop)
    assert queue.stats().waiting == 1


def test_a_hung_thread_is_fenced_and_frees_its_slot(client: Client) -> None:
    def handle(job: Job) -> None:
        jobs.append(job)
        may_end.wait(LONG)

    jobs: list[Job] = []
    may_end = threading.Event()
    queue = client.queue(uuid4().hex)
    queue.add(None)
    queue.work(handle, concurrency=1, attempts=2, timeout=0.1, backoff=0, lease_ttl=LONG, until_empty=True)
    may_end.set()
    assert [job.attempt for job in jobs] == [1, 2] and "time limit of 0.1 s" in next(queue.failed()).reason
    with pytest.raises(LeaseLost):
        client.put(queue.name, "", lease=jobs[0].lease.claim)


@pytest.mark.parametrize(("has_looked", "runs"), [(False, 1), (True, 2)])
def test_a_return_after_a_lost_lease_counts_unless_the_handler_knew(
    client: Client, node: Node, has_looked: bool, runs: int
) -> None:
    def handle(job: Job) -> None:
        attempts.append(job.attempt)
        if job.attempt == 1:
            with node.client(node.client_port, LONG) as http:
                http.request("DELETE", f"/v1/leases/{job.lease.claim.replace(';', '?token=')}")
            while job.lease.seconds_left:
                time.sleep(0.01)
            assert not has_looked or job.lease.lost

    attempts: list[int] = []
    queue = client.queue(uuid4().hex)
    queue.add(None)
    queue.work(handle, concurrency=1, lease_ttl=4, until_empty=True)
    assert attempts == [1, 2][:runs] and queue.stats().failed == 0


def test_an_asynchronous_handler_does_not_complete_its_job(node: Node) -> None:
    async def handle() -> None:
        pass

    with Client(node.url, timeout=50) as client, closing(handle()) as coroutine:
        queue = client.queue(uuid4().hex)
        queue.add(None)
        queue.work(lambda _: coroutine, attempts=1, lease_ttl=LONG, until_empty=True)
        assert "returned an awaitable" in next(queue.failed()).reason


@pytest.mark.parametrize("program", PROGRAMS)
def test_the_end_of_a_program_hands_jobs_back(client: Client, node: Node, program: str) -> None:
    def record(job: Job) -> None:
        attempts.append(job.attempt)
        stop.set()

    attempts: list[int] = []
    stop = threading.Event()
    queue = client.queue(uuid4().hex)
    queue.add(None)
    prelude = "import asyncio, raftd, signal, sys, time\nurl, name = sys.argv[1:]\n"
    prelude += "signal.signal(signal.SIGINT, signal.default_int_handler)\n"
    command = [sys.executable, "-c", prelude + PROGRAMS[program], node.url, queue.name]
    with children.start(command, stdout=PIPE) as child:
        assert child.stdout and child.stdout.readline()
        if "abandoned" not in program:
            child.send_signal(signal.SIGINT)
        child.wait(LONG)
    stats = queue.stats()
    assert stats == QueueStats(1, 0, 0, 0, 0, stats.oldest_age)
    queue.work(record, lease_ttl=LONG, stop=stop)
    assert attempts == [1]
