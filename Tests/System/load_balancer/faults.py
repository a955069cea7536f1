"""A node is killed or stopped, and started again."""

import time
from dataclasses import dataclass
from signal import SIGKILL, Signals

from testbed.cluster import Cluster
from testbed.nginx import Nginx
from testbed.node import Node

from .caller import UNKNOWN, Failure
from .volley import Volley

# What a kill may still be felt by, after the node is ready again.
ECHO_SECONDS = 1.0
# By nginx, whose connection to a node broke.
LOST_WITH_A_NODE = ("HTTP 502", "HTTP 504", "connection broken")
# Unlike the responses of a running node, this one is not a JSON-RPC error.
STARTING = "HTTP 503"
# Of a node that for the moment has no leader, or does not know what became of a write.
# Before 2026-07-28 it may say so with the status 200.
WITHOUT_A_LEADER = ("HTTP 503 unavailable", "HTTP 200 unavailable", UNKNOWN)


@dataclass(frozen=True)
class Fault:
    signal: Signals
    address: str
    began: float
    gone: float
    """The process had ended."""
    restarted: float
    ready: float
    volley: Volley
    """The writes that were on their way just then."""

    def explains(self, kind: str, node: str | None) -> bool:
        """Whether a call to this node may fail in this way meanwhile."""
        was_on_victim = kind in LOST_WITH_A_NODE and node == self.address
        return self.signal == SIGKILL and (was_on_victim or kind in WITHOUT_A_LEADER)

    def met_start(self, failure: Failure) -> bool:
        """Whether the node rejected the call because it was reading its log. nginx has no active health checks."""
        is_during = failure.began <= self.ready and failure.ended >= self.restarted
        return is_during and (failure.kind, failure.node) == (STARTING, self.address)

    def hits(self, node: str | None, requested: float, ended: float) -> bool:
        """Whether the signalled process may have served such a stream, however late its client noticed the end."""
        return node == self.address and requested <= self.gone and ended >= self.began

    def overlaps(self, began: float, ended: float) -> bool:
        return began <= self.ready + ECHO_SECONDS and ended >= self.began


def inject(cluster: Cluster, nginx: Nginx, node: Node, signal: Signals, down_seconds: float) -> Fault:
    cluster.wait_leader()
    node.is_expected = False
    volley = Volley(f"volley-{signal.name}-{node.node_id}")
    with volley.connected(nginx.port):
        with volley.firing():
            began = time.monotonic()
            node.send_signal(signal)
        status = node.wait_stopped()
        gone = time.monotonic()
        assert signal == SIGKILL or status == 0, f"{node.node_id} exited with {status} after {signal.name}"
    time.sleep(max(0.0, began + down_seconds - time.monotonic()))
    restarted = time.monotonic()
    nginx.start_node(cluster, node)
    return Fault(signal, f"{node.site.host}:{node.client_port}", began, gone, restarted, time.monotonic(), volley)
