"""Generated graphs in replies, with a fault at each step."""

import pytest
from generated_replies import check_agents

from .generated_graphs import GraphChat

FEW = pytest.param(2, marks=pytest.mark.ci)


@pytest.mark.parametrize("count", [FEW, pytest.param(200, marks=pytest.mark.nightly(job="generated-agents"))])
def test_replies_agree_with_the_framework(node, seed, count):
    check_agents(GraphChat, node.url, seed, count)
