"""Nodes die, or fall silent, while clients write and watch."""

import signal
from operator import ge
from random import Random

import pytest
from load import SYNC_KEY, Load
from raftd import Client, Unavailable
from testbed.cluster import Cluster
from testbed.ports import free_ports
from virtual import hastened, ignoring_stalls

STEPS = 30


def go_on(cluster: Cluster, load: Load) -> None:
    """Waits until every writer and every watch has done some more."""
    goals = [done + STEPS for done in load.progress]
    cluster.wait_for("every client to go on", lambda: all(map(ge, load.progress, goals)), timeout=60.0)


@pytest.mark.extended
def test_nothing_is_lost_doubled_or_out_of_order(cluster: Cluster, urls: list[str], random: Random) -> None:
    """Each node is killed once and stopped once, so every client loses its node."""
    nodes = random.sample(cluster.nodes, 3)
    with Load(urls) as load:
        go_on(cluster, load)
        for node in nodes:
            node.kill()
            go_on(cluster, load)
            cluster.start([node])
        for node in nodes:
            node.send_signal(signal.SIGSTOP)
            go_on(cluster, load)
            node.send_signal(signal.SIGCONT)
            cluster.wait_ready()
    load.verify()

    # The check detects a lost write.
    with Client(*urls) as client:
        client.delete(SYNC_KEY)
    with pytest.raises(AssertionError, match=f"{SYNC_KEY} differs"):
        load.verify()


@pytest.mark.extended
def test_a_watch_begins_though_a_node_is_silent(cluster: Cluster, urls: list[str]) -> None:
    cluster.nodes[0].send_signal(signal.SIGSTOP)
    try:
        cluster.wait_leader(cluster.nodes[1:])
        # Each client begins with a node at random.
        for _ in range(8):
            with Client(*urls[:2]) as client, client.watch("begin") as changes:
                client.put("begin", "")
                assert next(changes).key == "begin"
    finally:
        cluster.nodes[0].send_signal(signal.SIGCONT)
    cluster.wait_ready()


def test_a_silent_cluster_leaves_a_write_unknown(cluster: Cluster, urls: list[str]) -> None:
    with ignoring_stalls(Client(*urls, timeout=1.0)) as client:
        for node in cluster.nodes:
            node.send_signal(signal.SIGSTOP)
        try:
            with pytest.raises(Unavailable, match="put silent: .* may have been applied") as write:
                client.put("silent", "")
            with pytest.raises(Unavailable, match="get silent: .* retry later") as read:
                client.get("silent")
        finally:
            for node in cluster.nodes:
                node.send_signal(signal.SIGCONT)
        assert (write.value.outcome_unknown, read.value.outcome_unknown) == (True, False)
        cluster.wait_ready()


def test_a_dead_cluster_leaves_no_doubt() -> None:
    urls = [f"http://127.0.0.1:{port}" for port in free_ports(3)]
    with hastened(Client(*urls)) as client, pytest.raises(Unavailable, match="Nothing was changed") as caught:
        client.put("dead", "")
    assert not caught.value.outcome_unknown
