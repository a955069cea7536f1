"""Leadership moves to a better node by itself, and otherwise stays."""

import time
from functools import partial

import pytest
from testbed.links import Link
from testbed.members import transfer
from testbed.recorder import Writers
from testbed.support.nodes import STEADY, roles
from testbed.support.waiting import eventually

pytestmark = [pytest.mark.nightly(job="faults"), pytest.mark.root, pytest.mark.debian("iproute2")]

LAN = Link(rtt_ms=0.5, mbit=100, jitter_ms=0.5)
DISTANT = Link(rtt_ms=80)
OBSERVED_SECONDS = 75
"""A move takes 30 to 45 s."""


@pytest.fixture(autouse=True)
def lan(network):
    network.set_all(LAN)


def wait_new_leader(cluster, old):
    return eventually("another leader", lambda: (leader := cluster.wait_leader()) is not old and leader)


def expect_to_stay(cluster, leader):
    term = cluster.term
    deadline = time.monotonic() + OBSERVED_SECONDS
    while time.monotonic() < deadline:
        assert (cluster.wait_leader().node_id, cluster.term) == (leader.node_id, term)
        time.sleep(1)


def prioritize(cluster, node, priority):
    node.arguments += ["--leader-priority", str(priority)]
    cluster.restart(node)


def test_a_distant_leader_moves_once(network, formed_cluster):
    cluster = formed_cluster(*STEADY)
    distant, term = cluster.wait_leader(), cluster.term
    network.set_around(distant.site, DISTANT)
    leader = wait_new_leader(cluster, distant)
    assert cluster.term == term + 1
    expect_to_stay(cluster, leader)


def test_distance_does_not_undo_an_operators_transfer(network, formed_cluster):
    cluster = formed_cluster(*STEADY)
    leader, (_, distant) = roles(cluster)
    network.set_around(distant.site, DISTANT)
    transfer(distant, leader)
    assert wait_new_leader(cluster, leader) is distant
    expect_to_stay(cluster, distant)


def test_the_highest_priority_attracts_leadership_despite_distance(network, formed_cluster):
    cluster = formed_cluster(*STEADY)
    leader, (near, distant) = roles(cluster)
    network.set_around(distant.site, DISTANT)
    prioritize(cluster, distant, 1000)
    prioritize(cluster, near, 1)
    assert wait_new_leader(cluster, leader) is distant
    expect_to_stay(cluster, distant)


def test_without_placement_neither_distance_nor_priority_moves_the_leader(network, formed_cluster):
    cluster = formed_cluster(*STEADY, "--leader-placement", "off")
    leader, (follower, _) = roles(cluster)
    network.set_around(leader.site, DISTANT)
    prioritize(cluster, follower, 1000)
    expect_to_stay(cluster, leader)


def test_the_leader_of_equal_nodes_stays_while_its_links_are_saturated(network, formed_cluster):
    cluster = formed_cluster(*STEADY)
    leader = cluster.wait_leader()
    network.set_all(Link(rtt_ms=0.5, mbit=10, jitter_ms=0.5))
    connect = partial(leader.client, leader.client_port, 60)
    with Writers(4, connect, lambda client, _: client.put("/v1/kv/key", bytes(100_000))) as writers:
        expect_to_stay(cluster, leader)
    assert writers.acknowledged


def test_the_leader_of_equal_idle_nodes_stays(formed_cluster):
    cluster = formed_cluster(*STEADY)
    expect_to_stay(cluster, cluster.wait_leader())
