"""Generated graphs in replies, with a fault at each step."""

import pytest
from generated_replies import check_agents

from .generated_graphs import GraphChat


@pytest.mark.ci
def test_a_few_agents(node):
    check_agents(GraphChat, node.url, 7, 2)


@pytest.mark.nightly(job="generated-agents")
def test_many_agents(node, seed):
    check_agents(GraphChat, node.url, seed, 200)
