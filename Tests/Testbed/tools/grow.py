"""Usage: scripts/prove grow [--seconds S] [--seed S] [--untimed]

One node under load grows by --join to three and to five and shrinks by leave to three and to one, leaders included.
Prints the longest time that any client went without an acknowledged write. Exit status 1 if that is more than two
election timeouts, an acknowledged write is lost or a term has two leaders. With --untimed the election timeouts are
long, and a change must also cause no election unless the leader leaves.
"""

import argparse
import random
import time
from collections.abc import Callable
from functools import partial

from testbed.cluster import Cluster
from testbed.figures import table
from testbed.linearizability.load import Load
from testbed.members import join, leave, transfer
from testbed.node import Node
from testbed.programs import Programs
from testbed.running import Arguments, conclude, fresh_folder, run
from testbed.terms import doubled_terms, elections
from testbed.timings import STEADY_FLAGS, STEADY_SECONDS

CLIENTS = 16
RATE = 400
DEFAULT_ELECTION_SECONDS = 0.5


class Growth:
    def __init__(self, cluster: Cluster, options: argparse.Namespace):
        self.cluster = cluster
        self.dice = random.Random(options.seed)
        self.seconds = options.seconds
        self.is_untimed = options.untimed
        # The longest election timeout, and another one should the votes split.
        self.bound = 2 * (STEADY_SECONDS if options.untimed else DEFAULT_ELECTION_SECONDS)
        self.load = Load(cluster, cluster.nodes[:1], CLIENTS, RATE, options.seed)
        self.violations: list[str] = []
        self.rows = [["members", "change", "took", "elections", "longest time without a write"]]

    def run(self) -> list[str]:
        """The violations."""
        nodes = self.cluster.nodes
        self.cluster.start(nodes[:1])
        with self.load:
            time.sleep(self.seconds)
            self.note("1", "", 0, 0)
            for count in (3, 5):
                for node in nodes[len(self.cluster.running) : count]:
                    self.change(f"{node.node_id} joins", partial(join, self.cluster, node, self.any_running()))
            for count in (3, 1):
                while len(self.cluster.running) > count:
                    self.remove_one(count)
        print(table(self.rows))
        return self.violations + self.load.verify() + doubled_terms([node.log for node in nodes])

    def any_running(self) -> Node:
        return self.dice.choice(self.cluster.running)

    def remove_one(self, count: int) -> None:
        """The leader first, then anybody but the node that the clients talk to."""
        leader = self.cluster.wait_leader()
        others = [node for node in self.cluster.running if node is not self.cluster.nodes[0]]
        victim = self.dice.choice(others)
        if len(self.cluster.running) == count + 2:
            # The clients talk to the first node, so another one has to lead.
            if leader is not victim:
                transfer(victim, leader)
                leader = self.cluster.wait_leader()
            victim = leader
        what = f"{victim.node_id} leaves" + (", the leader" if victim is leader else "")
        self.change(what, lambda: leave(victim, self.any_running()), int(victim is leader))

    def change(self, what: str, act: Callable[[], None], expected_elections: int = 0) -> None:
        before = len(self.cluster.running)
        logs = [node.log for node in self.cluster.nodes]
        earlier = elections(logs)
        began = time.monotonic()
        act()
        took = time.monotonic() - began
        time.sleep(self.seconds)
        count = (elections(logs) - earlier).total()
        self.note(f"{before} -> {len(self.cluster.running)}", what, took, count)
        if self.is_untimed and count > expected_elections:
            self.violations.append(f"{what}: {count} elections instead of {expected_elections}")

    def note(self, sizes: str, what: str, took: float, elections: int) -> None:
        gap = self.load.take_longest_gap()
        self.rows.append([sizes, what, f"{took:.2f} s", str(elections), f"{1000 * gap:.0f} ms"])
        if gap > self.bound:
            self.violations.append(f"{what or 'one node'}: no write for {1000 * gap:.0f} ms")


def main() -> int:
    options = parse()
    print(f"seed {options.seed}", flush=True)
    folder = fresh_folder("grow")
    flags = STEADY_FLAGS if options.untimed else []
    with Cluster.on_free_ports(Programs.find(), folder, flags, count=5, founders=1) as cluster:
        growth = Growth(cluster, options)
        violations = growth.run()
    print(f"{growth.load.summary}; a client may go without a write for {1000 * growth.bound:.0f} ms")
    if conclude(folder, violations):
        return 1
    print("no acknowledged write lost, one leader a term")
    return 0


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument("--untimed", action="store_true", help="for a busy machine: long election timeouts and waits")
    parser.add_argument("--seconds", type=float, default=3, metavar="S", help="of load after each change (default: 3)")
    parser.add_argument(
        "--seed", type=int, default=1, metavar="S", help="decides who leaves, and the load (default: 1)"
    )
    return parser.parse_args()


if __name__ == "__main__":
    run(main)
