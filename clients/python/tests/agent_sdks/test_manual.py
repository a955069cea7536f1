"""The programs in CONVERSATIONS.md, and the example."""

import asyncio
import re
import subprocess
import sys

import pytest
from guide import CLIENT, REPOSITORY, output, programs

from .claude_api import count_answers, mock_api

PROGRAMS = programs(CLIENT / "CONVERSATIONS.md") + programs(REPOSITORY / "docs/reference/clients.md")
EXAMPLE = REPOSITORY / "examples" / "conversation.py"
WARM_UP = """
import asyncio
from google.adk import agents, runners
class Silent(agents.BaseAgent):
    async def _run_async_impl(self, ctx):
        return
        yield
asyncio.run(runners.InMemoryRunner(Silent(name="silent")).run_debug("", quiet=True))
"""
"""Precedes a program for ADK, whose first run imports 570 modules. On a busy machine that outlasts a lease."""


@pytest.mark.parametrize("program", PROGRAMS, ids=lambda program: re.search(r"from raftd\.(\w+)", program)[1])
def test_a_program_of_the_manual(program, urls, request):
    if "google.adk" in program:
        program = WARM_UP + program
    if "claude_agent_sdk" in program:
        request.getfixturevalue("claude_home")
        printed = asyncio.run(output_with_mock_api(program, urls))
        expected = ["I remember 0 answers.", "I remember 1 answers."]
    else:
        printed = output(program, urls)
        expected = re.findall(r"print\(.*\)  # (.+)", program)
    assert expected and printed.splitlines() == expected


async def output_with_mock_api(program, urls):
    async with mock_api(count_answers) as env:
        return await asyncio.to_thread(output, f"import os; os.environ.update({env})\n{program}", urls)


def test_the_second_worker_of_the_example_continues(urls):
    printed = subprocess.run([sys.executable, EXAMPLE, *urls], check=True, stdout=subprocess.PIPE, text=True).stdout
    assert printed.splitlines() == [
        "worker 1 holds the conversation, which has 0 items",
        "worker 1: How is the weather in Oslo? It is snowing.",
        "worker 1: And tomorrow? ...",
        "worker 1 was killed",
        "worker 2 holds the conversation, which has 3 items",
        "worker 2: And tomorrow? Clear and cold.",
        "worker 2: What should I pack? A warm coat.",
        "worker 2 is done, and the conversation has 6 items",
    ]
