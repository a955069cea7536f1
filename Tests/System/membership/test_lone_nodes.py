"""Clusters of one that have data, beside the cluster of their listed peers."""

import pytest
from testbed.node import Site
from testbed.support.callers import api, peer
from testbed.support.commands import output_of, shared_library
from testbed.support.healing import until_served
from testbed.support.waiting import eventually, wait_logged, wait_voters

pytestmark = pytest.mark.extended
FOUND = "listed in --peers or --join"
GATED_START = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
int lstat(const char *path, struct stat *status) {
    __typeof__(lstat) *next = dlsym(RTLD_NEXT, "lstat");
    while (strstr(path, "/was_removed") && access(getenv("START_GATE"), F_OK) == 0) usleep(10000);
    return next(path, status);
}
"""
"""A node looks for that file after it has read its log."""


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
    assert api(stray).put("only-here", "value").status == 201
    restart(stray, "--peers", listed(*cluster.nodes))
    assert "without --peers" in api(stray).get("only-here").text
    stray.stop()
    stray.start()
    saved = tmp_path / "saved"
    output_of(programs.raftctl, command, saved, "--endpoints", stray.cluster_address, "--timeout", "60")
    assert b"only-here" in saved.read_bytes()


def wait_rejection(node, text):
    def rejects():
        answer = node.ask("/v1/kv/key", timeout=30)
        assert answer is None or answer.status == 503, answer
        return answer is not None and text in answer.text

    eventually(f"{node.node_id} to report {text!r}", rejects)


@pytest.mark.ci
@pytest.mark.parametrize("is_fresh", [False, True])
def test_empty_nodes_wait_for_the_node_with_data_through_a_power_failure(new_cluster, is_fresh):
    cluster = lone_nodes(new_cluster, 3)
    first, *empty = cluster.nodes
    assert api(first).put("key", "value").status == 201
    cluster.stop()
    for node in cluster.nodes:
        node.peers = [listed(other) for other in cluster.nodes if other is not node]
        if is_fresh and node is not first:
            node.wipe()
    cluster.start([first], timeout=60)
    for node in empty:
        node.start()
        stored = node.directory / "conflicts"
        if is_fresh:
            wait_rejection(node, "already exists")
        else:
            eventually("a stored conflict", lambda path=stored: path.exists() and first.node_id in path.read_text())
    for node in cluster.nodes:
        node.kill()
    for node in empty:
        node.start()
    for node in empty:
        wait_rejection(node, f"it waits for {listed(first) if is_fresh else first.cluster_address}")
    first.start()
    assert until_served(api(first).get, "key").text == "value"
    for node in empty:
        assert peer(first).change("join", node_id=node.node_id, addr=node.cluster_address).status == 200
    wait_voters(cluster, 3)
    eventually("the files to go", lambda: not any((node.directory / "conflicts").exists() for node in empty))


@pytest.mark.ci
@pytest.mark.parametrize("is_fresh", [False, True])
def test_empty_nodes_serve_nothing_beside_a_node_that_is_starting(new_cluster, tmp_path, is_fresh):
    cluster, gate = lone_nodes(new_cluster, 3), tmp_path / "gate"
    slow, *empty = cluster.nodes
    assert api(slow).put("key", "value").status == 201
    cluster.stop()
    for node in cluster.nodes:
        node.peers = [listed(other) for other in cluster.nodes if other is not node]
        if is_fresh and node is not slow:
            node.wipe()
    slow.site = Site(launcher=("env", f"LD_PRELOAD={shared_library(GATED_START, tmp_path)}", f"START_GATE={gate}"))
    gate.touch()
    slow.start()
    eventually("it to be starting", lambda: (answer := slow.ask("/readyz")) and "log: failed" in answer.text)
    for node in empty:
        node.start()
    for node in empty:
        reason = (
            " (it is starting)" if is_fresh else ", listed in --peers or --join, which has reported that it is starting"
        )
        wait_rejection(node, f"{slow.cluster_address}{reason}")
    gate.unlink()
    assert until_served(api(slow).get, "key").text == "value"
    for node in empty:
        wait_rejection(node, "already exists" if is_fresh else "belongs to another cluster")
