"""What upgrades and rollbacks have in common."""

from typing import NamedTuple

from testbed.client import Answer
from testbed.cluster import Cluster
from testbed.forked_conversations import ForkedConversations
from testbed.node import Node
from testbed.programs import Programs
from testbed.timings import HANG_SECONDS, PATIENT_FLAGS

LAST_RELEASE = "0.11"
LAST_OLDER_FORMAT = "0.6"
"""The last release with an older disk format: only an upgrade from it exercises the hold."""
HEAP = "/v1/heaps/upgraded"
CONTENTS = b"contents" * 100_000


class Plan(NamedTuple):
    release: str | None
    """The older one. None stands for the binaries under test."""
    is_timed: bool = True
    megabytes: int = 0
    """Of forked conversations, which are written first. They need release 0.5 or later."""
    seed: int = 1

    @property
    def flags(self) -> list[str]:
        return [] if self.is_timed else PATIENT_FLAGS


class Restarts:
    """Counts the elections that a stopping leader did not ask for."""

    def __init__(self, cluster: Cluster):
        self._cluster = cluster
        self._first_term = cluster.term
        self._handovers = 0

    def restart(self, node: Node, programs: Programs) -> None:
        was_leader = self._cluster.wait_leader() is node
        node.stop(HANG_SECONDS)
        self._handovers += was_leader and "no member took over" not in node.logged
        self._cluster.restart(node, programs.raftd, HANG_SECONDS)

    @property
    def other_elections(self) -> int:
        return self._cluster.term - self._first_term - self._handovers


def write_conversations(cluster: Cluster, megabytes: int) -> ForkedConversations:
    conversations = ForkedConversations(megabytes)
    if megabytes:
        cluster.wait_upgraded()
        conversations.write(cluster.wait_leader())
        cluster.wait_caught_up()
    return conversations


def put_heap(node: Node) -> Answer:
    with node.client(node.client_port, 30) as client:
        return client.put(HEAP, CONTENTS)


def expect_rejected_directory(node: Node, old: Programs) -> None:
    """The older binary must reject the node's directory for its format."""
    node.stop()
    node.arguments[0] = str(old.raftd)
    node.start()
    assert node.wait_stopped() > 0 and "written by a newer raftd" in node.logged, node.last_words()
