"""What upgrades and rollbacks have in common."""

from dataclasses import replace
from itertools import takewhile
from typing import NamedTuple

from testbed.client import Answer
from testbed.cluster import Cluster
from testbed.forked_conversations import ForkedConversations
from testbed.node import Node
from testbed.programs import Programs
from testbed.support.callers import api
from testbed.support.waiting import wait_status
from testbed.timings import HANG_SECONDS, PATIENT_FLAGS

LAST_RELEASE = "0.12"
HELD_FORMAT = 10
"""The disk format of that release."""
NEWEST_FORMAT = 11
HEAP = "/v1/heaps/upgraded"
CONTENTS = b"contents" * 100_000


class Plan(NamedTuple):
    release: str | None
    """The older one. None stands for the binaries under test."""
    is_timed: bool = True
    megabytes: int = 0
    """Of forked conversations, which are written first."""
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
        conversations.write(cluster.wait_leader())
        cluster.wait_caught_up()
        # A stopping node finishes its snapshot. On a shared disk, three large ones can outlast the shutdown's deadline.
        cluster.wait_for("the snapshots to end", lambda: not any(map(is_writing_snapshot, cluster.nodes)), HANG_SECONDS)
    return conversations


def is_writing_snapshot(node: Node) -> bool:
    return (node.directory / "data/writing").exists()


def put_heap(node: Node) -> Answer:
    with node.client(node.client_port, 30) as client:
        return client.put(HEAP, CONTENTS)


def add_job(node: Node) -> Answer:
    return api(node).ask("POST", "/v1/queues/upgrade/jobs", json={"jobs": [{"id": "job", "data": None}]})


def hold(node: Node, disk_format: int | None) -> None:
    """Sets the variable for later starts, or removes it."""
    others = tuple(takewhile(lambda word: word != "env", node.site.launcher))
    variable = ("env", f"RAFTD_MAX_FORMAT={disk_format}") if disk_format else ()
    node.site = replace(node.site, launcher=others + variable)


def wait_format(nodes: list[Node], disk_format: int) -> None:
    for node in nodes:
        wait_status(node, f"to reach format {disk_format}", lambda status: status["log_format"] == disk_format)


def expect_rejected_directory(node: Node, old: Programs) -> None:
    """The older binary must reject the node's directory for its format."""
    node.stop()
    node.arguments[0] = str(old.raftd)
    node.start()
    assert node.wait_stopped() > 0 and "written by a newer raftd" in node.logged, node.last_words()
