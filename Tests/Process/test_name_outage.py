"""Name servers that fail."""

import time

from support.callers import api
from support.commands import shared_library
from support.waiting import eventually
from testbed.cluster import Cluster
from testbed.node import Site
from testbed.ports import free_ports

RESOLVER = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **result) {
    __typeof__(getaddrinfo) *next = dlsym(RTLD_NEXT, "getaddrinfo");
    const char *end = name ? strrchr(name, '.') : NULL;
    if (!end || strcmp(end, ".test") != 0) return next(name, service, hints, result);
    return access(getenv("OUTAGE"), F_OK) == 0 ? EAI_AGAIN : next("127.0.0.1", service, hints, result);
}
"""
"""Names that end in `.test` are this machine, unless the file $OUTAGE is there."""


def test_a_leader_that_dies_in_an_outage_has_a_successor_that_writes(programs, tmp_path):
    """The next leader needs new connections, and with them look-ups."""
    outage = tmp_path / "outage"
    launcher = ("env", f"LD_PRELOAD={shared_library(RESOLVER, tmp_path)}", f"OUTAGE={outage}")
    ports = free_ports(3)
    sites = [Site(peer_address=f"db.test:{port}", launcher=launcher) for port in ports]
    with Cluster(programs, tmp_path, ports, free_ports(3), sites=sites) as cluster:
        cluster.start()
        leader = cluster.wait_leader()
        assert api(leader).put("key", "before").status == 201
        outage.touch()
        # A node uses an address for ten seconds without asking again.
        time.sleep(12)
        leader.kill()
        eventually("a write during the outage", lambda: api(cluster.running[0]).put("key", "during").status == 200)
        cluster.wait_ready(cluster.running)
