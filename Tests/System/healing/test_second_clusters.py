"""Members that have lost their disks, and clusters that are not theirs."""

import re

import pytest
from testbed.support.callers import api, peer
from testbed.support.commands import output_of
from testbed.support.healing import until_served, wait_unready
from testbed.support.nodes import grow, start
from testbed.support.waiting import eventually, wait_logged, wait_status, wait_voters


def test_a_cluster_that_two_wiped_members_formed_is_suspended_and_keeps_its_writes(new_cluster):
    cluster = grow(new_cluster(count=5, joins=True))
    first, *others, last = cluster.nodes
    assert api(first).put("key", "of-the-real-cluster").status == 201
    cluster.wait_caught_up()
    for node in cluster.nodes:
        node.kill()
    for node in first, last:
        node.wipe()
        cluster.start([node], timeout=60)
    wait_voters(cluster, 2)
    assert api(last).put("key", "of-the-second-cluster").status == 201

    start(*others)
    for node in first, last:
        wait_unready(node, "is in a second cluster")
        eventually("the suspension to be stored", (node.directory / "suspended").exists)
        # The restart that follows closes every connection.
        eventually("its restart", lambda node=node: re.search(r"(?s): restarting\n.* ready ", node.logged))
        assert api(node).get("key", stale=True).status == 503
        assert api(node).ask("PUT", "/v1/leases/task", json={"owner": "second", "ttl": 300}).status == 503
        assert any(b"of-the-second-cluster" in file.read_bytes() for file in node.directory.glob("raft_log/*.segment"))
    for node in others:
        assert until_served(api(node).get, "key").text == "of-the-real-cluster"
        assert not (node.directory / "suspended").exists()


def test_a_wiped_member_joins_the_cluster_that_was_recovered_without_it(programs, new_cluster):
    """The old cluster has invited it before."""
    cluster = grow(new_cluster(count=2, joins=True))
    wiped, survivor = cluster.nodes
    assert api(survivor).put("key", "value").status == 201
    wiped.kill()
    wiped.wipe()
    start(wiped)
    wait_unready(wiped, "raftctl replace node1")
    for node in cluster.nodes:
        node.kill()

    output_of(programs.raftd, "recover", "--force-single", "--node-id=node2", "--data-dir", survivor.data, "--yes")
    cluster.start([survivor], timeout=60)
    wiped.start("--join", survivor.cluster_address)
    cluster.wait_ready(timeout=60)
    wait_voters(cluster, 2)
    assert until_served(api(wiped).get, "key").text == "value"


@pytest.mark.extended
def test_a_member_that_missed_its_removal_suspends_no_successor_of_a_former_member(new_cluster):
    cluster = grow(new_cluster(joins=True))
    reused, remaining, absent = cluster.nodes
    absent.kill()
    for node in absent, reused:
        assert peer(remaining).change("leave", node_id=node.node_id).status == 200
    wait_status(remaining, "to be alone", lambda status: len(status["peer_addrs"]) == 1)
    for node in reused, remaining:
        node.kill()
    reused.wipe()
    cluster.start([reused], timeout=60)
    assert api(reused).put("key", "unrelated").status == 201

    start(absent)
    wait_logged(reused, "rejected a message from node3")
    # No event marks a suspension that does not happen. This warning follows several seconds of pings.
    wait_logged(absent, "node3 has no leader")
    assert api(reused).get("key").text == "unrelated"
    assert not (reused.directory / "suspended").exists()
