"""Rolling restarts of a cluster that may hold a large state."""

import argparse

from testbed.cluster import Cluster
from testbed.node import Node
from testbed.programs import Programs
from testbed.timings import HANG_SECONDS


def add_size(parser: argparse.ArgumentParser) -> None:
    text = "of forked conversations, written first; needs release 0.5 or later (default: none)"
    parser.add_argument("--mb", type=int, default=0, metavar="N", help=text)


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

    def judge(self, options: argparse.Namespace) -> list[str]:
        """Other elections are a violation only with --mb, and without --untimed."""
        others = self._cluster.term - self._first_term - self._handovers
        summary = f"{self._handovers} handovers and {others} other elections"
        print(summary, flush=True)
        return [summary] if others and options.mb and not options.untimed else []
