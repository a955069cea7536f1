"""Generated agents of the OpenAI Agents SDK, with a fault at each step."""

import pytest
from generated_replies import check_agents

from .generated_openai import OpenAIChat


@pytest.mark.ci
def test_a_few_agents(node):
    check_agents(OpenAIChat, node.url, 1, 2)


@pytest.mark.extended
@pytest.mark.parametrize("agent", [321174, 1147], ids=["guarded", "ends with a denied tool"])
def test_an_inner_agent(node, agent):
    check_agents(OpenAIChat, node.url, agent, 1)


@pytest.mark.nightly(job="generated-agents")
def test_many_agents(node, seed):
    check_agents(OpenAIChat, node.url, seed, 200)
