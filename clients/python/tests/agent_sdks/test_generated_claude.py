"""Generated Claude agents, with a fault at each step."""

import pytest
from generated_replies import check_agents

from .generated_claude import ClaudeChat, SmallClaudeChat


@pytest.mark.ci
def test_a_small_agent(node, claude_home):
    check_agents(SmallClaudeChat, node.url, 1, 1)


@pytest.mark.nightly(job="generated-agents")
def test_many_agents(node, claude_home, seed):
    check_agents(ClaudeChat, node.url, seed, 20)
