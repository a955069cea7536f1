"""Nodes as the tests start and pick them."""

from .waiting import wait_logged, wait_voters

PATIENCE = ["--election-timeout-min=600", "--election-timeout-max=1000"]
"""For tests that act before a leader knows that it has lost its majority: that takes twice as long as by default."""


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
