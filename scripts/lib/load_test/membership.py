"""Grows and shrinks the test's own cluster as an operator does (docs/operations/membership.md)."""

import time
from collections.abc import Iterator

from testbed.client import NoAnswer, NotSent
from testbed.cluster import Cluster
from testbed.members import expect
from testbed.node import Node, NodeFailure

from .changes import Change

FOUNDERS = 3
SPARES = 2
"""The nodes that join. As many leave."""
CHANGE_SECONDS = 30
"""The time limit of a request, and of the wait for its effect."""


def founders(cluster: Cluster) -> str:
    """The endpoints of the first members."""
    return ",".join(node.cluster_address for node in cluster.nodes[:FOUNDERS])


class Membership:
    def __init__(self, cluster: Cluster):
        """Starts the spare nodes, each as an empty cluster of one. Raises NodeFailure."""
        self._cluster = cluster
        self._members = cluster.nodes[:FOUNDERS]
        self._spares = cluster.nodes[FOUNDERS:]
        cluster.start(self._spares)

    def changes(self) -> Iterator[Change]:
        """Makes one change for each item: the spares join, a follower leaves, and then the leader. Raises NodeFailure.

        A removed node keeps running."""
        for node in self._spares:
            yield self._join(node)
        leader = self._leader()
        yield self._leave(next(node for node in self._members if node is not leader))
        yield self._leave(self._leader())

    def _join(self, node: Node) -> Change:
        request = {"node_id": node.node_id, "addr": node.cluster_address}
        return self._change("join", node, request, [*self._members, node])

    def _leave(self, node: Node) -> Change:
        remaining = [member for member in self._members if member is not node]
        return self._change("leave", node, {"node_id": node.node_id}, remaining)

    def _change(self, action: str, node: Node, request: dict[str, str], members: list[Node]) -> Change:
        leader = self._leader()
        what = f"POST /raft/{action} of {node.node_id}"
        requested_at = time.monotonic_ns()
        try:
            expect(leader.administer(f"/raft/{action}", request, CHANGE_SECONDS), f"{what} failed")
        except (NotSent, NoAnswer) as error:
            raise NodeFailure(f"{what} got no response from {leader.node_id}: {error}") from None
        self._cluster.wait_for(f"the effect of {what}", lambda: _are_the_voters(members), CHANGE_SECONDS)
        self._members = members
        return Change(action, node.node_id, node is leader, requested_at, time.monotonic_ns())

    def _leader(self) -> Node:
        return self._cluster.wait_leader(self._members)


def _are_the_voters(nodes: list[Node]) -> bool:
    """True if each of the nodes knows exactly these as the voters, and one of them as the leader."""
    ids = {node.node_id for node in nodes}
    # The newest member is the last to know.
    statuses = (node.status() for node in reversed(nodes))
    return all(
        status and set(status["peer_addrs"]) == ids and not status["learners"] and status["leader_id"] in ids
        for status in statuses
    )
