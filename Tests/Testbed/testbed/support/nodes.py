"""Nodes as the tests start and pick them."""

import os
from concurrent.futures import ThreadPoolExecutor
from signal import SIGSTOP

from .callers import api
from .waiting import eventually, wait_logged, wait_voters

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
    return cluster


def roles(cluster):
    """The leader, and the list of the other running nodes."""
    leader = cluster.wait_leader()
    return leader, [node for node in cluster.running if node is not leader]


def pause(*nodes):
    """SIGSTOP, until it has taken effect."""
    for node in nodes:
        node.send_signal(SIGSTOP)
        os.waitid(os.P_PID, node.process.pid, os.WSTOPPED | os.WNOWAIT)


def put_without_majority(cluster, node_clock, key, value):
    """Pauses the followers and writes at the leader. Returns the roles and the response."""
    leader, others = roles(cluster)

    def is_appended():
        return any(value.encode() in file.read_bytes() for file in leader.directory.glob("raft_log/*.segment"))

    with ThreadPoolExecutor(1) as pool:
        # After 750 ms the leader could not confirm its tokens, and would reject the write without appending it.
        with node_clock.slowed():
            api(leader).get(key)
            pause(*others)
            response = pool.submit(api(leader).put, key, value)
            eventually("the write to be appended", lambda: response.done() or is_appended())
        with node_clock.at_speed(10):
            return leader, others, response.result()
