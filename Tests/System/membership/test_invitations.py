"""Running nodes that POST /raft/join adds, and members that return with an empty disk."""

import json

import pytest
from testbed.client import Access
from testbed.linearizability.load import Load
from testbed.support.callers import api, peer, refusal
from testbed.support.commands import output_of
from testbed.support.healing import wait_unready
from testbed.support.nodes import grow, roles, start
from testbed.support.secure import Authority
from testbed.support.tokens import require_tokens
from testbed.support.waiting import eventually, wait_logged, wait_voters


def post(via, change, **document):
    """Changes the membership with curl. Retries after 503 and 504, which an election causes."""
    command = [*peer(via).curl(f"/raft/{change}"), "--json", json.dumps(document)]

    def is_done():
        response = output_of(*command)
        status = response.split()[1]
        assert status in ("200", "503", "504"), response
        return status == "200" or f"there is no member {document['node_id']}" in response

    eventually(f"{document['node_id']} to {change}", is_done)


def join(node, via):
    post(via, "join", node_id=node.node_id, addr=node.cluster_address)
    eventually(f"{node.node_id} to be ready", lambda: node.is_ready)


def test_an_invited_node_restarts_in_its_own_process(programs, started_cluster, tmp_path):
    first, second = started_cluster(count=2, founders=1).nodes
    assert api(first).put("key", "value").status == 201
    assert api(second).get("key").status == 404
    output_of(programs.raftctl, "backup", tmp_path / "empty", "--endpoints", second.cluster_address)
    join(second, first)
    assert api(second).get("key").text == "value"
    assert second.stop(timeout=60) == 0


@pytest.mark.parametrize("is_secured", [False, True], ids=["plain", "secured"])
def test_the_join_flag_adds_an_empty_node_that_has_run_alone(programs, started_cluster, tmp_path, is_secured):
    ca = Authority(programs.raftctl, tmp_path).file if is_secured else None
    flags = [f"--cluster-ca={ca}", "--http-cert=auto"] if is_secured else []
    first, second = started_cluster(*flags, count=2, founders=1, authorities=ca).nodes
    assert (require_tokens(first) if is_secured else api(first)).put("key", "value").status == 201
    second.stop()
    second.start("--join", first.cluster_address)
    eventually("the node to have the key", lambda: (answer := second.ask("/v1/kv/key")) and answer.text == "value")


def test_a_node_that_its_peers_do_not_know_waits_to_be_added(new_cluster):
    cluster = new_cluster(count=2, founders=1)
    first, second = cluster.nodes
    cluster.start([first])
    assert api(first).put("key", "value").status == 201
    second.start("--peers", first.cluster_address)
    request = f"http://{first.cluster_address}/raft/join"
    wait_logged(second, request)
    wait_unready(second, request)
    assert api(second).get("key", stale=True).status == 503
    join(second, first)
    assert api(second).get("key").text == "value"


def test_a_wiped_member_serves_nothing_until_it_is_replaced(new_cluster):
    cluster = grow(new_cluster(joins=True))
    first, second, _ = cluster.nodes
    assert api(first).put("key", "value").status == 201
    first.stop()
    first.wipe()
    start(first)
    wait_unready(first, "raftctl replace node1")
    assert api(first).get("key", stale=True).status == 503
    eventually("the replacement", lambda: peer(second).change("replace", node_id="node1").status == 200)
    cluster.wait_ready()
    assert api(first).get("key").text == "value"


def test_a_wiped_member_that_acknowledged_a_write_is_suspended_and_keeps_it(new_cluster):
    cluster = grow(new_cluster(joins=True))
    first, *others = cluster.nodes
    for node in cluster.nodes:
        node.kill()
    first.wipe()
    cluster.start([first])
    assert api(first).put("key", "value").status == 201
    start(*others)
    wait_unready(first, "raftctl replace node1")
    marker = first.directory / "suspended"
    eventually("the suspension to be stored", marker.exists)

    for node in cluster.nodes:
        node.kill()
    start(first)
    wait_unready(first, "raftctl replace node1")
    assert api(first).get("key", stale=True).status == 503
    first.kill()
    marker.unlink()
    cluster.start([first])
    assert api(first).get("key").text == "value"


def test_a_cluster_without_a_majority_names_its_wiped_member(new_cluster):
    first, second = grow(new_cluster(count=2, joins=True)).nodes
    first.kill()
    first.wipe()
    start(first)
    wait_unready(first, "node1")
    wait_unready(second, "another data directory")

    def is_named():
        health = second.ask("/v1/cluster")
        member = health and health.json()["members"][0]
        return member and member["role"] != "silent" and member["silent_for"] is not None

    eventually("the health status to count node1 as unreachable", is_named)


def test_the_client_port_names_the_cluster_port(member):
    for change in ("join", "leave"):
        assert member.cluster_address in api(member).change(change, node_id="node2").json()["error"]


def test_a_node_of_another_ca_is_not_taken_over(programs, new_cluster, tmp_path):
    cluster = new_cluster("--http-cert=auto", count=2, founders=1)
    first, second = cluster.nodes
    for node in cluster.nodes:
        node.authorities = Authority(programs.raftctl, tmp_path).file
        node.start(f"--cluster-ca={node.authorities}")
    cluster.wait_ready()
    response = peer(first).change("join", node_id="node2", addr=second.cluster_address)
    assert refusal(response) == (503, "unavailable") and "certificate" in response.text
    assert api(second).put("key", "value").status == 201
    assert api(first).get("key").status == 404


@pytest.mark.extended
@pytest.mark.parametrize("has_tls", [False, True], ids=["plain", "tls"])
def test_curl_grows_one_node_to_five_and_back_under_load(programs, started_cluster, cleanup, tmp_path, has_tls):
    ca = Authority(programs.raftctl, tmp_path).file if has_tls else None
    flags = [f"--cluster-ca={ca}", "--http-cert=auto"] if has_tls else []
    cluster = started_cluster(*flags, count=5, founders=1, authorities=ca)
    # The load follows this list: a write to a node that has not joined yet would make its join fail.
    joined = cluster.nodes[:1]
    load = Load(cluster, joined, clients=4, rate=100, seed=1)
    load.use(Access(ca))
    cleanup.enter_context(load)

    def wait_writes():
        count = len(load.acknowledged) + 20
        eventually("more acknowledged writes", lambda: len(load.acknowledged) >= count)

    wait_writes()
    for node in cluster.nodes[1:]:
        join(node, via=joined[-1])
        joined.append(node)
        wait_writes()
    wait_voters(cluster, 5)
    for leader_leaves in (True, False, False, True):
        leader, followers = roles(cluster)
        node = leader if leader_leaves else followers[0]
        post(followers[-1], "leave", node_id=node.node_id)
        assert node.stop(timeout=60) == 0
        wait_voters(cluster, len(followers))
        wait_writes()
    load.stop()
    assert load.verify() == []
