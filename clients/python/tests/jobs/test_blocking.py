"""The blocking worker, and how workers of both kinds end with their programs."""

import signal
import sys
import threading
from subprocess import PIPE
from uuid import uuid4

import pytest
from raftd import Client, Job, QueueStats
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
PROGRAMS = {"blocking": BLOCKING, "asyncio": ASYNCIO % "worker", "abandoned task": ASYNCIO % "has_begun.wait()"}


def test_handlers_run_in_threads(node: Node) -> None:
    def handle(job: Job) -> None:
        together.wait()
        stop.set()

    together, stop = threading.Barrier(4, timeout=LONG), threading.Event()
    with Client(node.url, timeout=50) as client:
        queue = client.queue(uuid4().hex)
        for _ in range(5):
            queue.add(None)
        queue.work(handle, concurrency=4, lease_ttl=LONG, grace=LONG, stop=stop)
        assert queue.stats().waiting == 1


@pytest.mark.filterwarnings("ignore:coroutine.*never awaited")
def test_an_asynchronous_handler_does_not_complete_its_job(node: Node) -> None:
    async def handle() -> None:
        pass

    stop = threading.Event()
    with Client(node.url, timeout=50) as client:
        queue = client.queue(uuid4().hex)
        queue.add(None)
        queue.work(lambda _: stop.set() or handle(), attempts=1, lease_ttl=LONG, grace=LONG, stop=stop)  # type: ignore[func-returns-value]
        assert "returned an awaitable" in next(queue.failed()).reason


@pytest.mark.parametrize("program", PROGRAMS)
def test_the_end_of_a_program_hands_jobs_back(node: Node, program: str) -> None:
    def record(job: Job) -> None:
        attempts.append(job.attempt)
        stop.set()

    attempts: list[int] = []
    stop = threading.Event()
    with Client(node.url, timeout=50) as client:
        queue = client.queue(uuid4().hex)
        queue.add(None)
        prelude = "import asyncio, raftd, signal, sys, time\nurl, name = sys.argv[1:]\n"
        prelude += "signal.signal(signal.SIGINT, signal.default_int_handler)\n"
        command = [sys.executable, "-c", prelude + PROGRAMS[program], node.url, queue.name]
        with children.start(command, stdout=PIPE) as child:
            assert child.stdout and child.stdout.readline()
            if program != "abandoned task":
                child.send_signal(signal.SIGINT)
            child.wait(LONG)
        stats = queue.stats()
        assert stats == QueueStats(1, 0, 0, 0, 0, stats.oldest_age)
        queue.work(record, lease_ttl=LONG, stop=stop)
        assert attempts == [1]
