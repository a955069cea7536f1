"""The short form of ReplicaTests.AdminModelTests: a first installation with drawn mistakes, on real daemons."""

from itertools import count
from random import Random

import pytest
from testbed.ports import free_ports
from testbed.support.callers import api, peer
from testbed.support.commands import run
from testbed.support.nodes import start
from testbed.support.waiting import eventually, wait_voters


def restart(node, **flags):
    """Changes these flags for good. None removes one."""
    if node.is_running:
        node.stop()
    for name, value in flags.items():
        flag = f"--{name.replace('_', '-')}="
        node.arguments = [word for word in node.arguments if not word.startswith(flag)]
        node.arguments += [f"{flag}{value}"] if value else []
    node.node_id = flags.get("node_id", node.node_id)
    start(node)
    eventually(f"{node.node_id} to run", lambda: (node.status() or {}).get("role"))


def change(via, kind, node_id, **more):
    def is_done():
        response = peer(via).change(kind, node_id=node_id, **more)
        assert response.status in (200, 503, 504), response.text
        return response.status == 200 or f"there is no member {node_id}" in response.text

    eventually(f"{node_id} to {kind}", is_done)


def assert_withholds(node, advice):
    for response in (api(node).put("key", "lost"), api(node).get("key", stale=True), node.get("/readyz")):
        assert response.status == 503 and advice in response.text, response.text


@pytest.mark.extended
@pytest.mark.parametrize("run", [pytest.param(0, marks=pytest.mark.ci), *range(1, 4)])
def test_an_admin_who_follows_the_advice_gets_one_cluster(new_cluster, seed, run):
    random, values = Random(seed + run), count()
    cluster = new_cluster(founders=1)
    first, *others = cluster.nodes

    def assert_serve(*nodes):
        cluster.wait_ready(list(nodes), timeout=60)
        for node in nodes:
            value = str(next(values))
            eventually("a write", lambda node=node, value=value: api(node).put("key", value).status in (200, 201))
            eventually("a read", lambda value=value: all(api(each).get("key").text == value for each in nodes))

    # The first node advertises an address at which nothing listens, or another node.
    cluster.start(others)
    restart(first, advertise_addr=random.choice([f"127.0.0.1:{free_ports(1)[0]}", others[1].cluster_address]))
    assert_serve(first)
    own_cluster = others[0].status()["cluster_id"]
    response = peer(first).change("join", node_id="node2", addr=others[0].cluster_address)
    assert response.status == 503 and "restart node1 with an --advertise-addr" in response.text, response.text
    assert first.status()["peers"] == [] and others[0].status()["cluster_id"] == own_cluster

    # The others get --join while it is down.
    for node in cluster.nodes:
        node.stop()
    random.shuffle(others)
    restart(others[0], join=first.cluster_address)
    restart(others[1], join=random.choice([first, others[0]]).cluster_address)
    for node in others:
        assert_withholds(node, "--join")
    restart(first, advertise_addr=first.cluster_address)
    wait_voters(cluster, 3)
    assert_serve(*cluster.nodes)

    restart(first, node_id="db1", join=random.choice([None, others[0].cluster_address]))
    assert_withholds(first, "--node-id node1")
    change(others[0], "leave", "node1")
    change(others[0], "join", "db1", addr=first.cluster_address)
    assert_serve(*cluster.nodes)

    # The node in the others' --join is retired, and returns empty.
    change(random.choice(others), "leave", "db1")
    first.stop()
    first.wipe()
    restart(first, join=None)
    cluster.wait_ready([first])
    restart(others[0])
    eventually("the warning", lambda: "belongs to another cluster" in others[0].logged)
    assert_serve(*others)


def test_nodes_that_have_run_alone_unite_when_they_get_peers(new_cluster):
    cluster = new_cluster(founders=1)
    cluster.start()
    for node in cluster.nodes:
        node.stop()
        node.arguments.append("--peers=" + ",".join(each.cluster_address for each in cluster.nodes))
    start(*cluster.nodes)
    wait_voters(cluster, 3)
    eventually("a write", lambda: api(cluster.nodes[0]).put("key", "value").status in (200, 201))
    eventually("a read", lambda: all(api(node).get("key").text == "value" for node in cluster.nodes))


def test_a_join_to_a_client_port_names_the_mistake_also_to_a_watch(new_cluster):
    cluster = new_cluster(founders=1)
    first, second, _ = cluster.nodes
    cluster.start([first, second])
    restart(second, join=first.url.removeprefix("http://"))
    eventually("the advice", lambda: "this is a client port" in second.logged)
    watch = second.get("/v1/watch?prefix=a")
    assert watch.status == 503 and "this is a client port" in watch.text and "removed" not in watch.text


def test_a_voter_is_told_how_to_become_a_learner(cluster, programs):
    first, _, last = cluster.nodes
    endpoints = f"--endpoints={first.cluster_address}"
    join = [programs.raftctl, "join", last.node_id, last.cluster_address, "--as-learner", endpoints]
    status, output = run(*join)
    assert status == 3 and "stays a voter" in output
    change(first, "leave", last.node_id)
    status, output = run(*join)
    assert status == 0 and "voter" not in output
    eventually("a learner", lambda: first.status()["learners"] == ["node3"])


def test_a_cluster_that_was_stopped_as_a_whole_leaves_its_ports_free(cluster):
    cluster.stop()
    node = cluster.nodes[0]
    node.peers = []
    restart(node, node_id="db1")
    cluster.wait_ready([node])
    assert api(node).put("key", "value").status == 201
