"""Generated ADK agents in replies, with a fault at each step."""

import pytest
from generated_replies import check_agents

from .generated_adk import AdkChat

pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning", "ignore:.*EXPERIMENTAL")


@pytest.mark.ci
def test_a_few_agents(node):
    check_agents(AdkChat, node.url, 1000, 2)


@pytest.mark.extended
@pytest.mark.parametrize("agent", [85, 185], ids=["subagent", "overtaken workflow node"])
def test_a_node_that_continues_after_a_confirmation(node, agent):
    check_agents(AdkChat, node.url, agent, 1)


@pytest.mark.extended
def test_a_cancellation_beside_a_finished_call_with_skip_summarization(node):
    check_agents(AdkChat, node.url, 94, 1)


@pytest.mark.nightly(job="replies")
def test_many_agents(node, seed):
    check_agents(AdkChat, node.url, seed, 200)
