"""--replace-after and --auto-join."""

import pytest
from testbed.support.callers import api, peer
from testbed.support.commands import run
from testbed.support.healing import until_served, wait_event, wait_problem, wait_unready
from testbed.support.heaps import expect, store
from testbed.support.nodes import start
from testbed.support.waiting import eventually, wait_logged, wait_status, wait_voters


def lead(cluster, node):
    eventually(f"{node.node_id} to lead", lambda: peer(node).change("transfer", to=node.node_id).status == 200)
    cluster.wait_leader(cluster.nodes[:2])


@pytest.mark.smoke
def test_an_empty_disk_is_replaced_and_the_old_one_is_rejected(programs, new_cluster, tmp_path):
    """The leader's setting counts, so the countdown lasts until the test moves the leadership."""
    cluster = new_cluster()
    patient, eager, lost = cluster.nodes
    patient.arguments.append("--replace-after=1h")
    eager.arguments.append("--replace-after=1s")
    cluster.start(timeout=60)
    assert api(lost).put("key", "only-this-value").status == 201
    data = store(lost, "heap", b"contents")
    cluster.wait_caught_up()
    lead(cluster, patient)

    lost.kill()
    old_disk = lost.directory.rename(tmp_path / "old-disk")
    start(lost)
    countdown = "node3 has an empty disk; will be replaced in "
    wait_problem(eager, countdown)
    assert countdown in run(programs.raftctl, "status", "--endpoints", patient.cluster_address).output
    assert api(lost).get("key", stale=True).status == 503

    lead(cluster, eager)
    wait_logged(eager, "replaced the lost disk of node3 automatically")
    wait_event(patient, "replaced the lost disk of node3 automatically")
    cluster.wait_ready(timeout=60)
    wait_voters(cluster, 3)
    assert until_served(api(lost).get, "key").text == "only-this-value"
    expect(lost, "heap", data)

    lost.kill()
    lost.wipe()
    old_disk.rename(lost.directory)
    start(lost)
    wait_unready(lost, "node node3 was removed from cluster")
    wait_problem(patient, "node3 is running on a disk that was replaced")
    answer = api(lost).get("key", stale=True)
    assert answer.status == 503 and "was removed" in answer.text
    assert any(b"only-this-value" in file.read_bytes() for file in lost.directory.glob("raft_log/*.segment"))
    assert (patient.logged + eager.logged).count("replaced the lost disk") == 1


def test_a_fourth_node_joins_by_itself_until_it_is_told_to_leave(new_cluster):
    cluster = new_cluster("--auto-join", "--replace-after=1s", count=4, founders=3)
    *founders, fourth = cluster.nodes
    fourth.peers = [f"{node.node_id}@{node.cluster_address}" for node in founders]
    cluster.start(founders, timeout=60)
    assert api(founders[0]).put("key", "value").status == 201
    cluster.start([fourth], timeout=60)
    wait_voters(cluster, 4)
    assert until_served(api(fourth).get, "key").text == "value"

    eventually("the leave", lambda: peer(founders[0]).change("leave", node_id="node4").code in ("200", "not_found"))
    wait_unready(fourth, "node node4 was removed from cluster")
    fourth.kill()
    start(fourth)
    wait_unready(fourth, "node node4 was removed from cluster")
    for node in founders:
        wait_status(node, "to know three members", lambda status: len(status["peer_addrs"]) == 3)
