"""Usage: scripts/prove/grow [--seconds S] [--seed S]

One node under load grows by --join to three and to five and shrinks by leave to three and to one, leaders included,
with default timings. Prints the longest time that any client went without an acknowledged write. Exit status 1 if that
is more than one election, an acknowledged write is lost or a term has two leaders.
"""

import argparse
import random
import time
from collections.abc import Callable
from functools import partial

from testbed.cluster import Cluster
from testbed.figures import table
from testbed.members import join, leave, transfer
from testbed.node import Node
from testbed.programs import Programs
from testbed.running import Arguments, conclude, fresh_folder
from testbed.terms import doubled_terms

from scenarios.promises.ledger import Ledger
from scenarios.promises.load import Load
from scenarios.promises.verify import verify

CLIENTS = 16
RATE = 400
# An election: the longest time-out, and another one should the votes split; both by default 500 ms.
ELECTION_SECONDS = 0.5
BOUND = 2 * ELECTION_SECONDS


class Growth:
    def __init__(self, cluster: Cluster, options: argparse.Namespace):
        self.cluster = cluster
        self.dice = random.Random(options.seed)
        self.seconds = options.seconds
        ports = [node.client_port for node in cluster.nodes]
        self.ledger = Ledger.for_clients(CLIENTS)
        self.load = Load(self.ledger, ports[:1], CLIENTS, RATE, options.seed)
        self.rows = [["members", "change", "took", "longest time without a write"]]
        self.worst = 0.0

    def run(self) -> list[str]:
        """The violations."""
        nodes = self.cluster.nodes
        self.cluster.start(nodes[:1])
        self.load.start()
        try:
            time.sleep(self.seconds)
            self.note("1", "", 0)
            for count in (3, 5):
                for node in nodes[len(self.cluster.running) : count]:
                    self.change(f"{node.node_id} joins", partial(join, self.cluster, node, self.any_running()))
            for count in (3, 1):
                while len(self.cluster.running) > count:
                    self.remove_one(count)
        finally:
            violations = self.load.stop()
        print(table(self.rows))
        violations += verify(self.cluster, self.cluster.running, self.ledger)
        return violations + doubled_terms([node.log for node in nodes])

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
        self.change(what, lambda: leave(victim, self.any_running()))

    def change(self, what: str, act: Callable[[], None]) -> None:
        before = len(self.cluster.running)
        began = time.monotonic()
        act()
        took = time.monotonic() - began
        time.sleep(self.seconds)
        self.note(f"{before} -> {len(self.cluster.running)}", what, took)

    def note(self, sizes: str, what: str, took: float) -> None:
        gap = self.load.take_longest_gap().seconds
        self.worst = max(self.worst, gap)
        self.rows.append([sizes, what, f"{took:.2f} s", f"{1000 * gap:.0f} ms"])


def main() -> int:
    options = parse()
    print(f"seed {options.seed}", flush=True)
    folder = fresh_folder("grow")
    with Cluster.on_free_ports(Programs.find(), folder, count=5, founders=1) as cluster:
        growth = Growth(cluster, options)
        violations = growth.run()
    if growth.worst > BOUND:
        violations.append(f"no write for {1000 * growth.worst:.0f} ms")
    print(
        f"{growth.ledger.acknowledged} writes acknowledged, {growth.ledger.unknown} unknown, "
        f"{growth.ledger.refused} refused; longest "
        f"time without one {1000 * growth.worst:.0f} ms, bound {1000 * BOUND:.0f} ms (an election time-out is at most "
        f"{1000 * ELECTION_SECONDS:.0f} ms)"
    )
    if conclude(folder, violations):
        return 1
    print("no acknowledged write lost, one leader a term")
    return 0


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument("--seconds", type=float, default=3, metavar="S", help="of load after each change (default: 3)")
    parser.add_argument(
        "--seed", type=int, default=1, metavar="S", help="decides who leaves, and the load (default: 1)"
    )
    return parser.parse_args()
