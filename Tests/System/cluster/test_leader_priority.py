"""Leader placement on loopback. network/test_leader_placement.py has the cases with distance."""

import pytest
from testbed.support.callers import api
from testbed.support.nodes import roles
from testbed.support.waiting import eventually, wait_logged


@pytest.mark.ci
@pytest.mark.extended
def test_leadership_moves_to_the_highest_priority(steady_cluster):
    leader, (preferred, _) = roles(steady_cluster)
    assert api(leader).put("key", "value").status == 201
    preferred.arguments.append("--leader-priority=1")
    steady_cluster.restart(preferred)
    wait_logged(leader, "has a higher --leader-priority")
    eventually(f"{preferred.node_id} to lead", lambda: steady_cluster.wait_leader() is preferred)
    assert api(preferred).get("key").text == "value"
