"""All nodes start together on the directories of an older disk format, from Tests/System/released/directories."""

import fcntl
import json
import os
import shutil
import tempfile
from functools import partial
from itertools import permutations

import pytest
from testbed.cluster import Cluster
from testbed.comparison import agreement, compare_contents
from testbed.history import DIRECTORIES
from testbed.node import Node
from testbed.ports import free_ports
from testbed.support.callers import api
from testbed.support.commands import output_of
from testbed.support.healing import until_served
from testbed.support.nodes import PATIENCE, start
from testbed.support.waiting import eventually

from .rolling import NEWEST_FORMAT, wait_format

CLUSTERS = ["0.1-uneven", "0.3-uneven", "0.4-uneven", "0.5-uneven", "0.6-uneven", "0.11-held-at-8"]
WITH_TAIL, BEHIND = 1, 2
"""The nodes' places. The recordings' README describes them."""


def tiered(cases, in_ci):
    """Each case waits 10 s for a comparison of the states."""
    ci, nightly = [pytest.mark.extended, pytest.mark.ci], pytest.mark.nightly(job="upgrades")
    return [pytest.param(*case, marks=ci if case in in_ci else nightly) for case in cases]


@pytest.fixture
def recorded_cluster(programs, tmp_path, cleanup):
    """Makes a cluster that is not started. Its ports are part of its data, so its tests run one at a time."""

    def make(name):
        lock = os.open(f"{tempfile.gettempdir()}/raftd-{name}-{os.getuid()}", os.O_RDWR | os.O_CREAT, 0o600)
        cleanup.callback(os.close, lock)
        fcntl.flock(lock, fcntl.LOCK_EX)
        shutil.unpack_archive(DIRECTORIES / f"{name}.tar.xz", tmp_path)
        peers = json.loads((tmp_path / "cluster-node1/raft_peers").read_text())
        ports = [int(address.rpartition(":")[2]) for _, address in sorted(peers.items())]
        return cleanup.enter_context(Cluster(programs, tmp_path, ports, free_ports(3), PATIENCE))

    return make


def has(found, expected):
    """Later releases add fields."""
    if isinstance(expected, dict):
        return isinstance(found, dict) and all(has(found.get(name), value) for name, value in expected.items())
    if isinstance(expected, list):
        return len(found) == len(expected) and all(map(has, found, expected))
    return found == expected


def expect_recorded_data(node: Node) -> None:
    for read in json.loads((node.data / "reads.json").read_text()):
        ask = partial(api(node).ask, "POST" if read["body"] else "GET", body=read["body"] or None)
        answer = until_served(ask, read["path"])
        assert answer.status == 200, (node.node_id, read["path"], answer.text)
        found = answer.json()[read["field"]] if read["field"] else answer.text
        assert has(found, read["expected"]), (node.node_id, read["path"])


def expect_upgraded(cluster: Cluster) -> None:
    nodes = cluster.running
    cluster.wait_ready(nodes, timeout=60)
    wait_format(nodes, NEWEST_FORMAT)
    for node in nodes:
        expect_recorded_data(node)
        assert until_served(partial(api(node).put, value="value"), f"new/{node.node_id}").status in (200, 201)
    cluster.wait_caught_up(nodes)
    compare_contents(nodes)
    agreement(cluster, nodes)


@pytest.mark.parametrize(
    ("name", "order"),
    tiered(
        [(name, "".join(order)) for name in CLUSTERS for order in permutations("012")],
        in_ci=[("0.4-uneven", "021"), ("0.11-held-at-8", "210")],
    ),
)
def test_an_uneven_cluster_converges(recorded_cluster, name, order):
    """The first two nodes elect the leader, and so decide whether the tail is kept, and how the third catches up."""
    cluster = recorded_cluster(name)
    *majority, last = (cluster.nodes[int(place)] for place in order)
    start(*majority)
    cluster.wait_leader(timeout=60)
    cluster.wait_caught_up(majority)
    start(last)
    expect_upgraded(cluster)
    assert api(last).get("tail").status == (404 if last is cluster.nodes[WITH_TAIL] else 200)


def test_a_majority_serves_the_data_of_format_9(recorded_cluster):
    """The member that is down has announced a release that cannot read format 10."""
    cluster = recorded_cluster("0.11-uneven")
    *majority, last = cluster.nodes
    start(*majority)
    cluster.wait_ready(majority, timeout=60)
    assert until_served(partial(api(majority[0]).put, value="value"), "early").status == 201
    start(last)
    cluster.wait_ready(timeout=60)
    wait_format(cluster.nodes, NEWEST_FORMAT)
    expect_recorded_data(last)


@pytest.mark.parametrize(
    ("name", "place"),
    tiered([(name, place) for name in CLUSTERS for place in (WITH_TAIL, BEHIND)], in_ci=[("0.1-uneven", BEHIND)]),
)
def test_writes_wait_until_a_dead_member_has_left(recorded_cluster, programs, name, place):
    cluster = recorded_cluster(name)
    dead = cluster.nodes[place]
    living = [node for node in cluster.nodes if node is not dead]
    start(*living)
    remedy = f"raftctl leave {dead.node_id}"
    for node in living:
        eventually("the dead member to be named", lambda node=node: remedy in node.get("/readyz").text)
        assert not node.is_ready
        expect_recorded_data(node)
    rejected = api(living[0]).put("early", "value")
    assert rejected.status == 503 and remedy in rejected.text, rejected.text

    output_of(programs.raftctl, "leave", dead.node_id, "--endpoints", living[0].cluster_address, "--timeout", "60")
    expect_upgraded(cluster)
    assert api(living[0]).get("early").status == 404


@pytest.mark.parametrize(
    "name",
    ["0.11-keys-only"]
    + [pytest.param(name, marks=pytest.mark.extended) for name in ("0.1-full-table", "0.4-etcd-limits")],
)
def test_a_lone_node_upgrades_its_state(new_node, tmp_path, name):
    shutil.unpack_archive(DIRECTORIES / f"{name}.tar.xz", tmp_path)
    node = new_node()
    start(node)
    wait_format([node], NEWEST_FORMAT)
    expect_recorded_data(node)
    assert api(node).put("new", "value").status == 201
