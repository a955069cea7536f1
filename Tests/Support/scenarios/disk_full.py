"""Usage: scripts/prove/disk-full [--seconds S] [--seed S]

Three nodes, each on a small file system of its own (tmpfs, so root is needed), which is filled to the last byte under
load for S seconds and then freed: that of a follower, of the leader, of all at once. Exit status 1 if a node ends, an
acknowledged write is lost, reads stop, writes do not go on while one node is full, or do not go on by themselves when
there is space again.
"""

import argparse
import os
import time
from contextlib import ExitStack

from testbed.cluster import Cluster
from testbed.node import Node
from testbed.programs import Programs
from testbed.running import Arguments, conclude, fresh_folder
from testbed.small_disk import SmallDisk
from testbed.terms import doubled_terms

from scenarios.promises.ledger import Ledger
from scenarios.promises.load import Load
from scenarios.promises.verify import verify

CLIENTS = 16
RATE = 600
# Two snapshots with 64 MiB of history each, the log behind one, and the room made ahead.
MEBIBYTES = 320
# So that the room which nodes make ready ahead, two segments, is used up in the first half.
PADDING = 1000
RESUME_SECONDS = 15.0
FLAGS = ["--segment-size", "1MiB", "--max-value-size", "64KiB", "--snapshot-entries", "2000"]


class DiskFull:
    def __init__(self, cluster: Cluster, disks: dict[str, SmallDisk], options: argparse.Namespace):
        self.cluster = cluster
        self.disks = disks
        self.seconds = options.seconds
        self.ledger = Ledger.for_clients(CLIENTS)
        ports = [node.client_port for node in cluster.nodes]
        self.load = Load(self.ledger, ports, CLIENTS, RATE, options.seed, PADDING)
        self.violations: list[str] = []

    def run(self) -> list[str]:
        self.cluster.start()
        processes = [node.process.pid for node in self.cluster.nodes]
        leader = self.cluster.wait_leader()
        follower = next(node for node in self.cluster.nodes if node is not leader)
        self.round("a follower", [follower])
        self.round("the leader", [self.cluster.wait_leader()])
        self.round("all nodes", self.cluster.nodes)
        if processes != [node.process.pid for node in self.cluster.running]:
            self.violations.append("a node was restarted or ended")
        return self.violations + doubled_terms([node.log for node in self.cluster.nodes])

    def round(self, name: str, nodes: list[Node]) -> None:
        self.load.start()
        time.sleep(1)
        self.load.take_longest_gap()
        for node in nodes:
            self.disks[node.node_id].fill()
        # The room that was made ready ahead is used up first.
        time.sleep(self.seconds)
        counts = self.load.acknowledged, self.load.reads, self.load.refusals
        time.sleep(self.seconds)
        acknowledged, reads = self.load.acknowledged - counts[0], self.load.reads - counts[1]
        refusals = self.load.refusals - counts[2]
        gap = self.load.take_longest_gap().seconds
        took = self.free(nodes)
        self.violations += self.load.stop()
        self.cluster.wait_ready(timeout=60)
        self.violations += verify(self.cluster, self.cluster.nodes, self.ledger)
        print(
            f"{name} full for {2 * self.seconds:.0f} s; in the second half {acknowledged} writes "
            f"acknowledged, {reads} reads, refused: "
            f"{dict(refusals) or 'none'}; longest time without a write of one client {gap:.2f} s; freed: "
            "the next write after "
            f"{1000 * took:.0f} ms, nothing lost",
            flush=True,
        )
        self.judge(name, nodes, acknowledged, reads, refusals)

    def free(self, nodes: list[Node]) -> float:
        """Seconds until the next write is acknowledged."""
        for node in nodes:
            self.disks[node.node_id].free()
        began = time.monotonic()
        before = self.load.acknowledged
        self.cluster.wait_for("a write after there was space", lambda: self.load.acknowledged > before, RESUME_SECONDS)
        took = time.monotonic() - began
        time.sleep(1)
        return took

    def judge(self, name: str, nodes: list[Node], acknowledged: int, reads: int, refusals: dict[str, int]) -> None:
        if reads == 0:
            self.violations.append(f"{name} full: no read was answered")
        if len(nodes) == 1 and acknowledged == 0:
            self.violations.append(f"{name} full: no write was acknowledged, though two nodes have space")
        if len(nodes) > 1 and not refusals.get("no_space"):
            self.violations.append(f"{name} full: no write was refused with no_space, but {dict(refusals)}")


def main() -> int:
    options = parse()
    if os.geteuid() != 0:
        print(
            "scripts/prove/disk-full: mounting a small file system takes root; ReplicaTests fill the "
            "simulator's disks instead"
        )
        return 69
    programs = Programs.find()
    print(f"seed {options.seed}", flush=True)
    folder = fresh_folder("disk-full")
    disks = {f"node{number}": SmallDisk(folder / f"disk{number}", MEBIBYTES) for number in (1, 2, 3)}
    with ExitStack() as stack:
        for disk in disks.values():
            stack.enter_context(disk)
        cluster = stack.enter_context(
            Cluster.on_free_ports(programs, folder, FLAGS, folders=[disk.path for disk in disks.values()])
        )
        violations = DiskFull(cluster, disks, options).run()
    return conclude(folder, violations)


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument(
        "--seconds", type=float, default=10, metavar="S", help="half of how long a disk is full (default: 10)"
    )
    parser.add_argument("--seed", type=int, default=1, metavar="S", help="decides the load (default: 1)")
    return parser.parse_args()
