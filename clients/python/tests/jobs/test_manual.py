"""The programs in the pages on job queues."""

import os
import re
import signal
import subprocess
import sys
from collections.abc import AsyncIterator
from typing import Any

import pytest
from guide import REPOSITORY, pointed_at, programs, working
from raftd import AsyncClient, AsyncQueue, Job, ReplyError
from replies import LONG, shown
from testbed import children, manual
from testbed.node import Node

from .support import drained, run_all, until

FIRST, *OTHERS = programs(REPOSITORY / "docs/agents/jobs.md")
REFERENCE = "docs/reference/jobs.md"


def test_the_first_program_runs_a_job_and_stops(node: Node) -> None:
    command = [sys.executable, "-u", "-c", pointed_at([node.url] * 3, FIRST)]
    with children.start(command, stdout=subprocess.PIPE) as program:
        assert program.stdout and [program.stdout.readline().decode().strip()] == re.findall(
            r"print\(.*\)  # (.+)", FIRST
        )
        program.terminate()
        assert program.wait(LONG) == 0


async def test_a_question_is_answered_and_a_failed_job_retried(client: AsyncClient, queue: AsyncQueue) -> None:
    async def model(chat: Any) -> AsyncIterator[str]:
        yield f"Re: {chat.entries[-1].data}"

    async def fail(_: Job) -> None:
        raise ReplyError

    names: dict[str, Any] = {}
    exec("\n".join(OTHERS), names)
    async with working(names["work"](client, model)):
        await names["ask"](client, queue.name, "r1", "Hi")
        assert (await shown(client.session(queue.name).reply("r1")))[0] == ["Re: Hi"]
    await queue.add(None)
    await run_all(queue, fail)
    await names["inspect"](queue)
    assert (await queue.stats()).waiting == 1


async def test_a_job_schedules_its_next_run(queue: AsyncQueue) -> None:
    names: dict[str, Any] = {}
    exec("\n".join(programs(REPOSITORY / REFERENCE)), names)
    await queue.add(1, id="report")
    assert [job.data for job in await run_all(queue, lambda job: names["report"](queue, job))] == [1]
    assert (await queue.stats()).delayed == 1


@pytest.mark.debian("jq")
async def test_curl_adds_and_runs_jobs(client: AsyncClient) -> None:
    def command(block: str) -> list[str]:
        return ["bash", "-c", block.replace("http://127.0.0.1:8001", client._transport.cluster.urls[0])]

    async def has_retried() -> bool:
        job = await queue._call("GET", "/jobs/bad")
        return job["failures"] >= 2 and await drained(queue)

    queue = client.queue("mail")
    await queue.add({"to": 7}, id="bad")
    for block in manual.blocks(REFERENCE):
        assert block.rpartition("  # ")[2].strip() in subprocess.check_output(command(block), text=True)
    with children.start(command(*manual.blocks(REFERENCE, "bash")), stdout=subprocess.PIPE) as script:
        try:
            await until(has_retried)
        finally:
            os.killpg(script.pid, signal.SIGKILL)
        assert script.communicate()[0] == b"Welcome, ada\n" * 2
    assert await queue.remove("bad") == 1
    assert [each.key async for each in client.list("queues/mail/jobs/")] == []
