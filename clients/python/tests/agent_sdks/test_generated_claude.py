"""Generated Claude agents, with a fault at each step."""

from random import Random

import pytest
from generated_replies import FOLLOW_UP, Trial, World, check_agents, converse
from raftd import AsyncClient
from raftd.claude_agent._mirror import Mirror

from .generated_claude import ClaudeChat, SmallClaudeChat


@pytest.mark.ci
def test_a_small_agent(node, claude_home):
    check_agents(SmallClaudeChat, node.url, 1, 1)


@pytest.mark.extended
async def test_an_answer_after_a_decision_survives_without_the_marker_of_its_branch(node, claude_home, monkeypatch):
    """The CLI writes that marker last, so a stop can lose it."""
    append = Mirror.append

    async def append_without_later_markers(mirror, key, entries):
        has_result = "tool_result" in str([each.get("message") for each in mirror._transcript + entries])
        await append(mirror, key, [each for each in entries if not (has_result and each["type"] == "last-prompt")])

    monkeypatch.setattr(Mirror, "append", append_without_later_markers)
    async with AsyncClient(node.url, timeout=50) as client:
        trial = Trial(chat := ClaudeChat(19, World(), client), node.url, None, Random(0))
        await converse(chat, trial.ask, greets=False)
        before = await chat.history()
        await trial.ask(FOLLOW_UP)
        assert (await chat.history())[: len(before)] == before


@pytest.mark.nightly(job="replies")
def test_many_agents(node, claude_home, seed):
    check_agents(ClaudeChat, node.url, seed, 20)
