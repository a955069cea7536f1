"""Generated graphs in replies, with a fault at each step, with clicks on earlier replies, or with questions."""

import pytest
from generated_decisions import check_decisions
from generated_failures import check_failures
from generated_replies import check_agents

from .generated_approvals import GraphApplication
from .generated_clicks import check_clicks
from .generated_graphs import GraphChat


@pytest.mark.ci
def test_a_few_agents(node):
    check_agents(GraphChat, node.url, 7, 2)


@pytest.mark.nightly(job="replies")
def test_many_agents(node, seed):
    check_agents(GraphChat, node.url, seed, 200)


@pytest.mark.ci
def test_old_clicks_in_a_few_agents(node):
    assert check_clicks(node.url, 13, 2)


@pytest.mark.nightly(job="replies")
def test_old_clicks_in_many_agents(node, seed):
    check_clicks(node.url, seed, 100)


@pytest.mark.ci
def test_questions_during_the_approvals_of_a_few_agents(node):
    assert check_decisions(GraphApplication, node.url, 1, 2)


@pytest.mark.nightly(job="replies")
def test_questions_during_the_approvals_of_many_agents(node, seed):
    check_decisions(GraphApplication, node.url, seed, 200)


@pytest.mark.extended
def test_retried_jobs_of_a_few_agents(node):
    check_failures(GraphApplication, node.url, 1, 3)


@pytest.mark.nightly(job="replies")
def test_retried_jobs_of_many_agents(node, seed):
    check_failures(GraphApplication, node.url, seed, 50)
