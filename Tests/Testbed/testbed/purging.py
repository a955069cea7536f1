"""A purge, and the search for what it should have erased."""

import subprocess
import time

from .cluster import Cluster
from .forked_conversations import send
from .node import NodeFailure


def purge(cluster: Cluster, timeout: float = 600.0) -> None:
    """Returns when every member is done. Raises NodeFailure."""
    node = cluster.nodes[0]
    index = send(node, "POST", "/v1/purge")["index"]
    deadline = time.monotonic() + timeout
    while not (progress := node.get(f"/v1/purge?index={index}").json()).get("done"):
        for member in cluster.nodes:
            member.check_running()
        if time.monotonic() > deadline:
            raise NodeFailure(f"the purge is not done after {timeout:.0f} s: {progress}")
        time.sleep(0.1)


def remains(cluster: Cluster, deleted: str) -> list[str]:
    """A violation for each file of a node that contains the text."""
    command = ["grep", "-rlsF", "--", deleted, *(str(node.directory) for node in cluster.nodes)]
    files = subprocess.run(command, stdout=subprocess.PIPE, text=True).stdout.splitlines()
    return [f"{file} contains deleted data after a purge" for file in files]
