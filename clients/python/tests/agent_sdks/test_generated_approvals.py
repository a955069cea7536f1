"""The manual's handlers with two workers, and a question at any moment of an approval."""

import pytest
from generated_decisions import check_decisions
from generated_failures import check_failures

from .generated_approvals import AdkGuide, ClaudeGuide, OpenAIGuide

pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning", "ignore:.*EXPERIMENTAL")

GUIDES = {"openai": OpenAIGuide, "adk": AdkGuide, "claude": ClaudeGuide}


@pytest.fixture(params=GUIDES)
def guide(request):
    if request.param == "claude":
        request.getfixturevalue("claude_home")
    return GUIDES[request.param]


@pytest.mark.ci
def test_a_few_agents(node, guide):
    assert check_decisions(guide, node.url, 1, 1 if guide is ClaudeGuide else 3)


@pytest.mark.nightly(job="replies")
def test_many_agents(node, guide, seed):
    assert check_decisions(guide, node.url, seed, 200)


@pytest.mark.extended
def test_retried_jobs_of_a_few_agents(node, guide):
    check_failures(guide, node.url, 1, 1 if guide is ClaudeGuide else 3)


@pytest.mark.nightly(job="replies")
def test_retried_jobs_of_many_agents(node, guide, seed):
    check_failures(guide, node.url, seed, 50)
