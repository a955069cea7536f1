# Generated from identity_async.py by scripts/lib/sync_client.py: edit that.

"""Keeps requests, and so tokens, from an address that another cluster has taken over."""

from .._http.connections import Connection
from .._http.deadlines import Deadline
from .._http.network import NetworkError
from .._http.wire import endpoint_of
from .addresses import LIVENESS
from .nodes import Node


def verify_cluster(connection: Connection, node: Node, deadline: Deadline) -> None:
    """Raises NetworkError unless the connection leads to `node.cluster_id`. It checks once for each connection."""
    expected = node.cluster_id
    if expected is None or connection.verified_as == expected:
        return
    try:
        connection.send(endpoint_of(node.url).head(LIVENESS, {}), LIVENESS, deadline)
        answer = connection.read_all(deadline)
    except NetworkError as error:
        raise NetworkError(str(error), was_sent=False) from error
    if answer.headers.get("raftd-cluster") != expected:
        raise NetworkError(f"it is not a node of cluster {expected}, so the request was not sent", was_sent=False)
    if not connection.is_reusable():
        raise NetworkError("it closed the connection after the check of its cluster", was_sent=False)
    connection.verified_as = expected
    if not node.is_learned and "raftd-members" in answer.headers:
        # A given address leads to a member again.
        node.cluster_id = None
