"""The programs in the pages on job queues."""

import asyncio
import re
import subprocess
import sys
from collections.abc import AsyncIterator
from typing import Any

from guide import REPOSITORY, pointed_at, programs, working
from raftd import AsyncClient, AsyncQueue, Job, ReplyError
from replies import LONG, shown
from testbed import children, manual
from testbed.node import Node

from .support import run_all, with_queue

FIRST, *OTHERS = programs(REPOSITORY / "docs/agents/jobs.md")


def test_the_first_program_runs_a_job_and_stops(node: Node) -> None:
    command = [sys.executable, "-u", "-c", pointed_at([node.url] * 3, FIRST)]
    with children.start(command, stdout=subprocess.PIPE) as program:
        assert program.stdout and [program.stdout.readline().decode().strip()] == re.findall(
            r"print\(.*\)  # (.+)", FIRST
        )
        program.terminate()
        assert program.wait(LONG) == 0


@with_queue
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


@with_queue
async def test_curl_adds_a_job(client: AsyncClient, _: AsyncQueue) -> None:
    (command,) = manual.blocks("docs/reference/jobs.md")
    command = command.replace("http://127.0.0.1:8001", client._transport.cluster.urls[0])
    assert b'"succeeded":true' in await asyncio.to_thread(subprocess.check_output, ["bash", "-c", command])
    assert [(job.id, job.data) for job in await run_all(client.queue("mail"))] == [("17", {"to": "ada"})]
