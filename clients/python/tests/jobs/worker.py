"""Usage: worker.py asyncio|blocking FOLDER QUEUE SETTINGS URL...

A worker of the judge, like worker.mjs. It records what its handlers do in FOLDER/journal, and stops at SIGTERM.
With the SETTINGS `{"read": CHAT}`, it instead records the status of that chat's reply."""

import asyncio
import json
import os
import signal
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from raftd import AsyncClient, Client, Job, LeaseLost

STEP_SECONDS = 0.05


def record(event: str, **facts: object) -> None:
    with open(FOLDER / "journal", "a") as journal:
        journal.write(json.dumps({"event": event, "pid": os.getpid(), "at": time.time(), **facts}) + "\n")


@contextmanager
def recording(job: Job) -> Iterator[None]:
    claim = job.lease.claim if job.data.get("fenced") else None
    record("start", job=job.id, attempt=job.attempt, claim=claim)
    try:
        yield
    except (asyncio.CancelledError, LeaseLost):
        record("cancelled", job=job.id)
        raise
    except Exception as error:
        record("raised" if isinstance(error, KeyError) else "broken", job=job.id)
        raise
    record("done", job=job.id)


def steps(job: Job) -> Iterator[bool]:
    """Whether to write in each step."""
    yield from [bool(job.data.get("fenced"))] * job.data.get("steps", 0)
    while job.data.get("held") and not (FOLDER / f"release-{job.id}").exists():
        yield False
    if job.data.get("fatal"):
        os.kill(os.getpid(), signal.SIGKILL)
    if job.attempt <= job.data.get("fails", 0):
        raise KeyError("secret")


async def work_with_asyncio(name: str, settings: dict[str, Any], urls: list[str]) -> None:
    async def perform(job: Job) -> None:
        for writes in steps(job):
            if writes:
                await client.session(f"trace/{name}/{job.id}").append_message(job.lease.token, lease=job.lease)
            await asyncio.sleep(STEP_SECONDS)

    async def handle(job: Job) -> None:
        with recording(job):
            if job.reply_id is None:
                return await perform(job)
            async with client.session(job.data["chat"]).reply(job.reply_id, lease_ttl=settings["lease_ttl"]) as reply:
                await reply.write("an")
                await perform(job)
                await reply.write("swer")

    def stop() -> None:
        worker.cancel()
        asyncio.get_running_loop().call_later(0.01, record, "stopping")

    async with AsyncClient(*urls) as client:
        worker = asyncio.create_task(client.queue(name).work(handle, **settings))
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop)
        record("ready")
        await asyncio.wait([worker])
        assert worker.cancelled(), worker.exception()


def work_in_threads(name: str, settings: dict[str, Any], urls: list[str]) -> None:
    def perform(job: Job) -> None:
        for writes in steps(job):
            if writes:
                client.session(f"trace/{name}/{job.id}").append_message(job.lease.token, lease=job.lease)
            if job.data.get("fenced"):
                job.lease.check()
            time.sleep(STEP_SECONDS)

    def handle(job: Job) -> None:
        with recording(job):
            if job.reply_id is None:
                return perform(job)
            with client.session(job.data["chat"]).reply(job.reply_id, lease_ttl=settings["lease_ttl"]) as reply:
                reply.write("an")
                perform(job)
                reply.write("swer")

    def stop(*_: object) -> None:
        stopping.set()
        record("stopping")

    stopping = threading.Event()
    signal.signal(signal.SIGTERM, stop)
    record("ready")
    with Client(*urls) as client:
        client.queue(name).work(handle, **settings, stop=stopping)


if __name__ == "__main__":
    KIND, FOLDER, QUEUE, SETTINGS = sys.argv[1], Path(sys.argv[2]), sys.argv[3], json.loads(sys.argv[4])
    if "read" in SETTINGS:
        record("read", status=Client(*sys.argv[5:], timeout=50).session(SETTINGS["read"]).reply("r").read().status)
    elif KIND == "asyncio":
        asyncio.run(work_with_asyncio(QUEUE, SETTINGS, sys.argv[5:]))
    else:
        work_in_threads(QUEUE, SETTINGS, sys.argv[5:])
