"""A cluster under load that loses its leader, gets it back, gains a node and loses one."""

import threading
import time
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

WRITES_PER_SECOND = 40
CLIENTS = 8


@dataclass
class Incident:
    killed: Node
    successor: Node
    joined: Node
    removed: Node
    outage: tuple[float, float]
    """The Unix times just before the kill and just before the restart."""
    acknowledged: list[float]
    """The Unix time at which each write was acknowledged."""


@contextmanager
def load(cluster: Cluster) -> Iterator[list[float]]:
    """Writes and reads at a constant rate, spread over the running nodes. Yields the Unix times of acknowledgments."""
    is_over = threading.Event()
    acknowledged: list[float] = []
    start = time.monotonic()

    def run(first: int) -> None:
        for number in count(first, CLIENTS):
            delay = start + number / WRITES_PER_SECOND - time.monotonic()
            if is_over.wait(delay):
                return
            # A client that was blocked does not catch up, which would be a peak.
            if delay < -1:
                continue
            nodes = cluster.running
            node = nodes[number // CLIENTS % len(nodes)]
            # Requests may fail during an election, and at a node that starts or was removed.
            with suppress(NotSent, NoAnswer), node.client(node.client_port, 30) as client:
                if client.put("/v1/kv/counter", str(number).encode()).status < 300:
                    acknowledged.append(time.time())
                client.get("/v1/kv/counter")

    threads = [threading.Thread(target=run, args=(first,)) for first in range(CLIENTS)]
    for thread in threads:
        thread.start()
    try:
        yield acknowledged
    finally:
        is_over.set()
        for thread in threads:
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
    with load(cluster) as acknowledged:
        wait_samples(followers[0], samples + 2)
        killed_at = time.time()
        killed.kill()
        successor, (removed,) = roles(cluster)
        wait_logged(successor, f"{killed.node_id} is unreachable")
        wait_samples(successor, samples)
        outage = (killed_at, time.time())
        cluster.start([killed], timeout=60)
        wait_samples(killed, samples)
        join(cluster, joined, successor)
        wait_voters(cluster, 4)
        wait_samples(joined, samples)
        leave(removed, successor)
        wait_logged(successor, f"removed {removed.node_id} from the cluster")
        wait_samples(joined, samples)
    return Incident(killed, successor, joined, removed, outage, acknowledged)
