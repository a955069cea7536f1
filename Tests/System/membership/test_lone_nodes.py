"""Clusters of one that have data, beside the cluster of their listed peers."""

import pytest
from testbed.support.callers import api
from testbed.support.commands import output_of
from testbed.support.healing import until_served
from testbed.support.waiting import wait_logged

pytestmark = pytest.mark.extended
FOUND = "listed in --peers or --join"


def listed(*nodes):
    return ",".join(f"{node.node_id}@{node.cluster_address}" for node in nodes)


def restart(node, *flags):
    """Until it has found another cluster."""
    node.stop()
    node.start(*flags)
    wait_logged(node, FOUND)


def lone_nodes(new_cluster, count):
    cluster = new_cluster(count=count, founders=1)
    cluster.start(timeout=60)
    cluster.wait_upgraded()
    return cluster


def test_a_node_with_data_that_cannot_join_stays_out_of_the_load_balancer(new_cluster):
    member, stray = lone_nodes(new_cluster, 2).nodes
    assert api(member).put("key", "value").status == 201
    assert api(stray).put("smoke-test", "1").status == 201
    restart(stray, "--join", member.cluster_address)
    assert until_served(api(stray).get, "smoke-test").status == 200
    assert stray.get("/readyz").status == 503


def test_a_backup_restored_at_a_new_address_stays_out_of_the_load_balancer(programs, new_cluster, tmp_path):
    cluster = new_cluster(founders=2)
    *members, copy = cluster.nodes
    cluster.start(members, timeout=60)
    cluster.wait_upgraded()
    assert api(members[0]).put("key", "old").status == 201
    backup = tmp_path / "cluster.backup"
    output_of(programs.raftctl, "backup", backup, "--endpoints", members[0].cluster_address)
    assert api(members[0]).put("key", "new").status == 200
    identity = ["--node-id", copy.node_id, "--advertise-addr", copy.cluster_address]
    output_of(programs.raftctl, "restore", backup, copy.data, *identity)
    copy.start("--peers", listed(*cluster.nodes))
    wait_logged(copy, FOUND)
    assert until_served(api(copy).get, "key").text == "old"
    assert copy.get("/readyz").status == 503


@pytest.mark.parametrize("command", ["backup", "export"])
def test_the_data_of_a_node_that_is_apart_can_be_saved_without_its_peers(programs, new_cluster, tmp_path, command):
    cluster = new_cluster(founders=2)
    stray = cluster.nodes[-1]
    cluster.start(timeout=60)
    cluster.wait_upgraded()
    assert api(stray).put("only-here", "value").status == 201
    restart(stray, "--peers", listed(*cluster.nodes))
    assert "without --peers" in api(stray).get("only-here").text
    stray.stop()
    stray.start()
    saved = tmp_path / "saved"
    output_of(programs.raftctl, command, saved, "--endpoints", stray.cluster_address, "--timeout", "60")
    assert b"only-here" in saved.read_bytes()
