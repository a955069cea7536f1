"""The nodes that the smoke tests connect to."""

import os
import socket
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from select import select

from testbed.cluster import Cluster
from testbed.node import Node, Site
from testbed.operator import Operator
from testbed.ports import LOOPBACK
from testbed.programs import Programs
from testbed.timings import HANG_SECONDS

SECOND_ADDRESS = "127.0.0.2"


@contextmanager
def shared_nodes(programs: Programs, folder: Path) -> Iterator[dict[str, object]]:
    """Starts the nodes that no test pauses, and yields their part of the settings of program.py."""
    authority = folder / "cluster.pem"
    Operator(programs.raftctl, authority).run("cert", "new", authority)
    os.chmod(authority, 0o600)
    tls_flags = [f"--cluster-ca={authority}", "--http-cert=auto"]
    with (
        Cluster.on_free_ports(programs, folder / "tls", tls_flags, count=1, authorities=authority) as tls,
        Cluster.on_free_ports(programs, folder / "second", count=1, sites=[Site(SECOND_ADDRESS)]) as second,
        _dropping_connections(second.nodes[0].client_port),
    ):
        tls.start()
        second.start()
        yield {
            "tls_client": tls.nodes[0].url,
            "authority": str(authority),
            "two_address_client": f"http://localhost:{second.nodes[0].client_port}",
            "addresses": [LOOPBACK, SECOND_ADDRESS],
        }


@contextmanager
def own_node(programs: Programs, folder: Path) -> Iterator[Node]:
    """A node for one process, which may pause it."""
    with Cluster.on_free_ports(programs, folder, count=1) as cluster:
        cluster.start()
        cluster.wait_upgraded()
        yield cluster.nodes[0]


@contextmanager
def _dropping_connections(port: int) -> Iterator[None]:
    """A listener whose accept queue is full drops each SYN, like a machine that is off."""
    with ExitStack() as stack:
        listener = stack.enter_context(socket.create_server((LOOPBACK, port), backlog=0))
        stack.enter_context(socket.create_connection((LOOPBACK, port), HANG_SECONDS))
        select([listener], [], [], HANG_SECONDS)
        yield
