"""Nodes that come, go and hand leadership over."""

import pytest
from testbed.support.callers import api, peer, refusal
from testbed.support.nodes import grow, roles, start
from testbed.support.waiting import eventually, wait_status


@pytest.mark.smoke
def test_one_node_grows_to_three_and_shrinks_again(new_cluster):
    first, second, third = grow(new_cluster(joins=True)).nodes
    wait_status(first, "to hear both others", lambda s: s.get("fault_tolerance") == 1)
    assert api(third).put("key", "value").status == 201
    for node in (first, second, third):
        assert api(node).get("key").text == "value"
        wait_status(node, "to know where clients reach the others", lambda s: len(s["client_addrs"]) == 3)

    assert peer(second).change("leave", node_id="node3").status == 200
    wait_status(third, "to know that it is removed", lambda s: s.get("removed") is True)
    assert api(third).ask("GET", "/readyz").status == 503
    assert refusal(peer(second).change("leave", node_id="node3")) == (503, "not_found")
    third.kill()
    assert peer(second).change("leave", node_id="node2").status == 200
    second.kill()
    assert refusal(peer(first).change("leave", node_id="node1")) == (409, "conflict")
    assert api(first).get("key").text == "value"
    assert api(first).put("key", "alone").status == 200


def test_a_learner_stays_one(new_cluster):
    cluster = new_cluster(count=2, joins=True)
    voter, learner = cluster.nodes
    learner.arguments.append("--join-as-learner")
    start(voter, learner)
    cluster.wait_ready()
    wait_status(voter, "to list node2", lambda s: s["learners"] == ["node2"])
    assert learner.status(timeout=60)["is_learner"] is True
    assert api(learner).put("key", "through a learner").status == 201
    assert peer(voter).change("transfer", to="node2").status == 409


def test_another_nodes_id_or_address_is_a_conflict(new_cluster):
    first, second = grow(new_cluster(count=2, joins=True)).nodes
    assert peer(first).change("join", node_id="node2", addr=second.cluster_address).status == 200
    assert peer(second).change("join", node_id="node3", addr=second.cluster_address).status == 409
    assert len(first.status(timeout=60)["peers"]) == 1


def test_leadership_moves_where_it_is_asked(steady_cluster):
    _, (target, _) = roles(steady_cluster)
    other = next(node for node in steady_cluster.nodes if node is not target)
    assert peer(other).change("transfer", to=target.node_id).status == 200
    assert steady_cluster.wait_leader() is target
    assert peer(other).change("transfer", to="node9").status == 409


def test_a_leader_that_is_stopped_hands_over(steady_cluster):
    leader = steady_cluster.wait_leader()
    api(leader).put("key", "value")
    assert leader.stop() == 0
    assert "shutting down: transferring leadership to node" in leader.logged
    assert api(steady_cluster.wait_leader()).get("key").text == "value"


def test_a_killed_leaders_port_tells_that_it_is_gone(steady_cluster):
    """Nobody waits for an election time-out."""
    leader, others = roles(steady_cluster)
    leader.kill()
    news = f"the leader {leader.node_id} is down: its port refuses connections"
    # The first to notice may be elected before the other has noticed anything.
    eventually(f"a survivor to say that {news}", lambda: any(news in node.logged for node in others))
    assert api(others[0]).put("key", "value").status == 201
