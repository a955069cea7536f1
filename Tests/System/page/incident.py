"""A cluster under load that loses its leader, gets it back, gains a node and loses one."""

import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from itertools import count

from testbed.client import NoAnswer, NotSent
from testbed.cluster import Cluster
from testbed.members import join, leave
from testbed.node import Node
from testbed.support.nodes import roles
from testbed.support.waiting import eventually, wait_logged, wait_voters


@dataclass
class Incident:
    killed: Node
    successor: Node
    joined: Node
    removed: Node


@contextmanager
def load(node: Node, slowness: float = 1) -> Iterator[None]:
    """Writes and reads at a varying rate."""
    is_over = threading.Event()

    def run() -> None:
        with node.client(node.client_port, 30) as client:
            for number in count():
                if is_over.wait(slowness * (0.02 if number % 500 < 350 else 0.06)):
                    return
                # Requests may fail during an election, and at a removed node.
                with suppress(NotSent, NoAnswer):
                    client.put("/v1/kv/counter", str(number).encode())
                    client.get("/v1/kv/counter")

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()


def wait_samples(node: Node, count: int) -> None:
    """Until the node has taken `count` more samples."""

    def length() -> int:
        members = node.get("/v1/cluster/timeline").json()["members"]
        return next(len(member["samples"]["time"]) for member in members if member["node_id"] == node.node_id)

    wanted = length() + count
    eventually(f"{count} more samples", lambda: length() >= wanted)


def cause_incident(cluster: Cluster, samples: int = 1) -> Incident:
    """Needs three running nodes, and a fourth that is not started. Each phase lasts about `samples` samples."""
    killed, followers = roles(cluster)
    joined = cluster.nodes[3]
    with load(followers[0]), load(followers[1], slowness=2.5):
        wait_samples(followers[0], samples + 1)
        killed.kill()
        successor, (removed,) = roles(cluster)
        wait_logged(successor, f"{killed.node_id} is unreachable")
        wait_samples(successor, samples)
        cluster.start([killed], timeout=60)
        wait_samples(killed, samples)
        join(cluster, joined, successor)
        wait_voters(cluster, 4)
        wait_samples(joined, samples)
        leave(removed, successor)
        wait_logged(successor, f"removed {removed.node_id} from the cluster")
        wait_samples(joined, samples)
    return Incident(killed, successor, joined, removed)
