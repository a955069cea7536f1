"""Name servers that fail, or lag behind."""

import time

import pytest
from testbed.cluster import Cluster
from testbed.node import Site
from testbed.ports import free_ports
from testbed.support.callers import api
from testbed.support.commands import shared_library
from testbed.support.nodes import PATIENCE, start
from testbed.support.waiting import eventually, wait_logged

pytestmark = pytest.mark.extended
RESOLVER = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **result) {
    __typeof__(getaddrinfo) *next = dlsym(RTLD_NEXT, "getaddrinfo");
    const char *end = name ? strrchr(name, '.') : NULL;
    if (!end || strcmp(end, ".test") != 0) return next(name, service, hints, result);
    char path[4096], address[64] = "";
    snprintf(path, sizeof path, "%s/%s", getenv("NAMES"), name);
    return readlink(path, address, sizeof address - 1) < 0 ? EAI_AGAIN : next(address, service, hints, result);
}
"""
"""A name that ends in `.test` is a link to its address in the folder $NAMES. Without one the look-up fails."""


@pytest.fixture
def launcher(tmp_path):
    return ("env", f"LD_PRELOAD={shared_library(RESOLVER, tmp_path)}", f"NAMES={tmp_path}")


def test_a_leader_that_dies_in_an_outage_has_a_successor_that_writes(programs, tmp_path, launcher):
    """The next leader needs new connections, and with them look-ups."""
    (tmp_path / "db.test").symlink_to("127.0.0.1")
    ports = free_ports(3)
    sites = [Site(peer_address=f"db.test:{port}", launcher=launcher) for port in ports]
    with Cluster(programs, tmp_path, ports, free_ports(3), PATIENCE, sites=sites) as cluster:
        cluster.start()
        leader = cluster.wait_leader()
        assert api(leader).put("key", "before").status == 201
        (tmp_path / "db.test").unlink()
        # A node uses an address for ten seconds without asking again.
        time.sleep(12)
        leader.kill()
        eventually("a write during the outage", lambda: api(cluster.running[0]).put("key", "during").status == 200)
        cluster.wait_ready(cluster.running)


def test_nodes_that_swap_their_ip_addresses_keep_their_names(programs, tmp_path, launcher):
    """As pods do that start again, while name servers still tell where they were."""
    names, (port,) = ["a.test", "b.test", "c.test"], free_ports(1)

    def cluster_at(hosts):
        sites = [Site(host, f"{name}:{port}", launcher) for name, host in zip(names, hosts, strict=True)]
        return Cluster(programs, tmp_path, [port] * 3, free_ports(3), sites=sites)

    def publish(cluster):
        for name, node in zip(names, cluster.nodes, strict=True):
            (tmp_path / name).unlink(missing_ok=True)
            (tmp_path / name).symlink_to(node.site.host)

    with cluster_at(["127.0.0.1", "127.0.0.2", "127.0.0.3"]) as cluster:
        publish(cluster)
        cluster.start()
        cluster.wait_caught_up()
    with cluster_at(["127.0.0.2", "127.0.0.3", "127.0.0.1"]) as cluster:
        start(*cluster.nodes)
        wait_logged(cluster.nodes[0], "Writes and linearizable reads fail")
        publish(cluster)
        cluster.wait_ready(timeout=60)
        for node in cluster.nodes:
            assert "have moved:" not in node.logged
