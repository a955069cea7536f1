"""Joins and exits with a name that has several addresses, or a slow name server."""

import pytest
from testbed.cluster import Cluster
from testbed.node import Site
from testbed.ports import free_ports
from testbed.support.callers import api, peer
from testbed.support.commands import run, shared_library
from testbed.support.nodes import start
from testbed.support.waiting import wait_voters

pytestmark = pytest.mark.extended
RESOLVER = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <string.h>
#include <unistd.h>
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **result) {
    __typeof__(getaddrinfo) *next = dlsym(RTLD_NEXT, "getaddrinfo");
    if (!name || !strstr(name, ".test")) return next(name, service, hints, result);
    if (strcmp(name, "slow.test") == 0) sleep(4);
    if (strcmp(name, "hung.test") == 0) sleep(3600);
    if (strcmp(name, "all.test") == 0) {
        next("127.0.0.3", service, hints, result);
        next("127.0.0.2", service, hints, &(*result)->ai_next);
        result = &(*result)->ai_next->ai_next;
    }
    return next("127.0.0.1", service, hints, result);
}
"""


@pytest.fixture
def launcher(tmp_path):
    return ("env", f"LD_PRELOAD={shared_library(RESOLVER, tmp_path)}")


@pytest.fixture
def lone_nodes(programs, tmp_path, launcher, cleanup):
    def make(*names):
        (port,) = free_ports(1)
        sites = [Site(f"127.0.0.{number}", f"{name}:{port}", launcher) for number, name in enumerate(names, 1)]
        cluster = Cluster(programs, tmp_path, [port] * len(names), free_ports(len(names)), sites=sites)
        for node in cluster.nodes:
            node.peers = []
        return cleanup.enter_context(cluster), port

    return make


@pytest.mark.parametrize("has_run_alone", [pytest.param(False, marks=pytest.mark.ci), True])
def test_a_name_for_all_nodes_leads_to_the_member(lone_nodes, has_run_alone):
    cluster, port = lone_nodes("127.0.0.1", "127.0.0.2", "127.0.0.3")
    first, *others = cluster.nodes
    cluster.start(cluster.nodes if has_run_alone else [first])
    assert api(first).put("key", "value").status == 201
    for node in others:
        if has_run_alone:
            node.stop()
        node.arguments.append(f"--join=all.test:{port}")
    start(*others)
    wait_voters(cluster, 3)


@pytest.mark.parametrize(("name", "result"), [("slow.test", '"ok":true'), ("hung.test", "its name server")])
def test_a_join_waits_for_the_name_server_or_blames_it(lone_nodes, name, result):
    cluster, _ = lone_nodes(name, "127.0.0.2")
    cluster.start()
    response = peer(cluster.nodes[0]).change("join", node_id="node2", addr=cluster.nodes[1].cluster_address)
    assert result in response.text and "firewall" not in response.text


@pytest.mark.ci
def test_no_exit_waits_for_a_look_up(lone_nodes, programs, launcher):
    cluster, port = lone_nodes("hung.test")
    cluster.start()
    (node,) = cluster.nodes
    assert node.stop() == 0
    status, output = run(*launcher, programs.raftctl, "members", f"--endpoints=hung.test:{port}", "--timeout=1")
    assert status == 69 and "DNS look-up of hung.test" in output
