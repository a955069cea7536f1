"""The programs in CONVERSATIONS.md, and the example."""

import re
import subprocess
import sys

import pytest
from guide import CLIENT, REPOSITORY, output, programs

PROGRAMS = programs(CLIENT / "CONVERSATIONS.md") + programs(REPOSITORY / "docs/reference/clients.md")
EXAMPLE = REPOSITORY / "examples" / "conversation.py"
STAND_IN = """
import functools, claude_agent_sdk, raftd.claude_agent
claude_agent_sdk.ClaudeAgentOptions = functools.partial(claude_agent_sdk.ClaudeAgentOptions, cli_path={cli!r})
"""
"""Precedes a program that would start Claude Code."""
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
def test_a_program_of_the_manual(program, urls, scripted_cli):
    if "google.adk" in program:
        program = WARM_UP + program
    if "claude_agent_sdk" in program:
        program = STAND_IN.format(cli=str(scripted_cli)) + program
        expected = ["I remember 0 entries.", "I remember 2 entries."]
    else:
        expected = re.findall(r"print\(.*\)  # (.+)", program)
    assert expected and output(program, urls).splitlines() == expected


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
