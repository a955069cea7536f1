"""Nodes as the tests start and pick them."""

from signal import SIGCONT, SIGSTOP

from .callers import api
from .waiting import wait_logged, wait_voters

PATIENCE = ["--election-timeout-min=1500", "--election-timeout-max=2000"]
"""Of all nodes from fixtures, so that a busy machine causes no election. Requests time out after thrice the maximum."""
STEADY = ["--election-timeout-min=4000", "--election-timeout-max=4500"]
"""A leader stays in office even if a process stalls for 3 s."""


def start(*nodes):
    """One after the other, until each listens."""
    for node in nodes:
        node.start()
        wait_logged(node, " ready ")


def grow(cluster):
    """Starts nodes that join the first, until all are voters."""
    for node in cluster.nodes:
        start(node)
        cluster.wait_ready(cluster.running)
    wait_voters(cluster, len(cluster.nodes))
    cluster.wait_upgraded()
    return cluster


def roles(cluster):
    """The leader, and the list of the other running nodes."""
    leader = cluster.wait_leader()
    return leader, [node for node in cluster.running if node is not leader]


def put_without_majority(cluster, key, value):
    """Pauses the followers and writes at the leader. Returns the roles and the response. A write that arrives 750 ms
    late is rejected before it is appended, because the leader cannot confirm its tokens; then this is retried."""
    for is_last in (False, False, True):
        leader, others = roles(cluster)
        api(leader).get(key)
        for other in others:
            other.send_signal(SIGSTOP)
        if (answer := api(leader).put(key, value)).status != 503 or is_last:
            return leader, others, answer
        assert not any(value.encode() in file.read_bytes() for file in leader.directory.glob("raft_log/*.segment"))
        for other in others:
            other.send_signal(SIGCONT)
