"""Three nodes find each other, whichever flags people give them."""

from testbed.support.callers import api
from testbed.support.healing import wait_unready
from testbed.support.nodes import start
from testbed.support.waiting import wait_logged, wait_status, wait_voters


def expect_one_cluster(cluster):
    start(*cluster.nodes)
    cluster.wait_ready()
    wait_voters(cluster, 3)
    assert api(cluster.nodes[2]).put("key", "value").status == 201
    assert api(cluster.nodes[1]).get("key").text == "value"


def addresses(cluster):
    return [node.cluster_address for node in cluster.nodes]


def test_the_first_lists_the_others_and_they_join_it(new_cluster):
    cluster = new_cluster(joins=True)
    cluster.nodes[0].peers = [f"{node.node_id}@{node.cluster_address}" for node in cluster.nodes[1:]]
    expect_one_cluster(cluster)


def test_all_have_one_list(new_cluster):
    """No node is told its address: each finds itself in the list by asking."""
    cluster = new_cluster()
    for node in cluster.nodes:
        node.arguments.remove(f"--advertise-addr={node.cluster_address}")
        node.peers = addresses(cluster)
    expect_one_cluster(cluster)
    assert cluster.nodes[0].status(timeout=60)["peer_addrs"]["node1"] == cluster.nodes[0].cluster_address


def test_all_move_at_once(cluster, new_cluster):
    """As after a restart of all containers: no node is where the log says."""
    assert api(cluster.nodes[0]).put("key", "value").status == 201
    for node in cluster.nodes:
        node.stop()
    # The same directories, other ports.
    moved = new_cluster()
    for node in moved.nodes:
        node.peers = addresses(moved)
        start(node)
    for node in moved.nodes:
        moved.wait_ready([node])
        assert api(node).get("key").text == "value"
        wait_status(
            node, "to know where all are", lambda s: sorted(s["peer_addrs"].values()) == sorted(addresses(moved))
        )


def test_before_there_is_a_cluster_the_status_shows_the_list(new_cluster):
    cluster = new_cluster()
    start(cluster.nodes[0])
    status = cluster.nodes[0].status(timeout=60)
    assert status["peers"] == addresses(cluster)[1:]
    assert sorted(status["peer_addrs"]) == ["node1", "node2", "node3"]
    assert status.get("cluster_id") is None


def test_two_wiped_members_wait_for_the_third(cluster):
    *wiped, third = cluster.nodes
    assert api(third).put("key", "value").status == 201
    for node in cluster.nodes:
        node.kill()
    for node in wiped:
        node.wipe()
    start(*wiped)
    for node in wiped:
        wait_logged(node, f"waits for {third.node_id}@{third.cluster_address}")
        assert api(node).get("key", stale=True).status == api(node).put("key", "other").status == 503
    start(third)
    for node in wiped:
        wait_unready(node, f"raftctl replace {node.node_id}")
