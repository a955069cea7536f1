"""Disks are wiped under load, with TLS and tokens, and nobody intervenes. Prints the time of each healing."""

import time
from statistics import median

import pytest
from testbed.cluster import Cluster
from testbed.links import Link, Network
from testbed.namespaces import obstacle
from testbed.support.healing import Workload, wait_healthy, wipe
from testbed.support.nodes import PATIENCE
from testbed.support.secure import Authority
from testbed.support.tokens import new_caller, require_tokens

HANG_SECONDS = 300


@pytest.fixture
def secured_cluster(programs, tmp_path, cleanup):
    """Makes a healthy cluster, on loopback or on a `Network`. Returns it and its workload."""

    def make(replace_after, count=3, network=None):
        ca = Authority(programs.raftctl, tmp_path).file
        flags = [f"--cluster-ca={ca}", "--http-cert=auto", "--archive-after=0", *PATIENCE]
        flags += ["--auto-join", f"--replace-after={replace_after}"]
        if network:
            cluster = network.cluster(programs, tmp_path, flags, authorities=ca)
        else:
            cluster = Cluster.on_free_ports(programs, tmp_path, flags, count, authorities=ca)
        cluster.poll_seconds = 0.1
        cleanup.callback(lambda: [node.kill() for node in cluster.running])
        cluster.start(timeout=60)
        admin = require_tokens(cluster.wait_leader())
        writer = new_caller(admin, "writer", write=["kv/*", "sessions/*", "heaps/*"])
        wait_healthy(cluster.nodes)
        return cluster, Workload(writer.access.token)

    return make


def wipe_in_turn(cluster, workload, times, disks=1):
    """Begins with the leader."""
    nodes = cluster.nodes
    first = nodes.index(cluster.wait_leader())
    durations = []
    for turn in range(times):
        victims = [nodes[(first + turn * disks + offset) % len(nodes)] for offset in range(disks)]
        with workload.running(nodes):
            leader = cluster.wait_leader()
            began = time.monotonic()
            wipe(*victims)
            wait_healthy(nodes, HANG_SECONDS)
            durations.append(time.monotonic() - began)
        names = " and ".join(node.node_id + (" (the leader)" if node is leader else "") for node in victims)
        print(f"\n{turn + 1}. {names}: healthy after {durations[-1]:.1f} s", end="")
    for node in nodes:
        workload.verify(node)
    print(f"\nmedian {median(durations):.1f} s, max {max(durations):.1f} s; {len(workload.acknowledged)} writes")


@pytest.mark.ci
@pytest.mark.extended
def test_the_disk_of_the_leader_is_wiped(secured_cluster):
    wipe_in_turn(*secured_cluster("2s"), times=1)


@pytest.mark.nightly(job="faults")
def test_each_of_three_disks_is_wiped_ten_times(secured_cluster):
    wipe_in_turn(*secured_cluster("2s"), times=30)


@pytest.mark.nightly(job="faults")
def test_two_of_five_disks_are_wiped_at_once(secured_cluster):
    wipe_in_turn(*secured_cluster("2s", count=5), times=10, disks=2)


@pytest.mark.nightly(job="faults")
@pytest.mark.root
@pytest.mark.debian("iproute2")
def test_disks_are_wiped_on_slow_links(secured_cluster, cleanup):
    if reason := obstacle():
        pytest.skip(reason)
    network = cleanup.enter_context(Network(3))
    network.set_all(Link(rtt_ms=100, mbit=20))
    wipe_in_turn(*secured_cluster("2s", network=network), times=10)


@pytest.mark.nightly(job="faults")
def test_disks_are_wiped_with_the_delay_of_the_kubernetes_manifest(secured_cluster):
    wipe_in_turn(*secured_cluster("1m"), times=2)
