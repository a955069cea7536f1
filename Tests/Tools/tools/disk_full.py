"""Usage: scripts/prove/disk-full [--seconds S] [--seed S] [--untimed]

Three nodes, each on a small file system of its own (tmpfs, so root is needed), which is filled to the last byte under
load for S seconds and then freed: that of a follower, of the leader, of all at once. Exit status 1 if a node ends, an
acknowledged write is lost, reads stop, writes do not go on while one node is full, or do not go on by themselves when
there is space again.
"""

import argparse
import os
import time

from testbed.cluster import Cluster
from testbed.node import Node
from testbed.running import Arguments, conclude, fresh_folder, run
from testbed.small_disk import SmallDisk
from testbed.terms import doubled_terms
from testbed.timings import HANG_SECONDS, add_untimed, election_flags

from tools.promises.load import Load
from tools.small_disks import on_small_disks

CLIENTS = 16
RATE = 600
# Two snapshots with 64 MiB of history each, the log behind one, and the room made ahead.
MEBIBYTES = 320
# So that the room which nodes make ready ahead, two segments, is used up in the first half.
PADDING = 1000
FILLING_WRITES = 3000
"""More than that room holds."""
RESUME_SECONDS = 15.0
FLAGS = ["--snapshot-entries", "2000"]


class DiskFull:
    def __init__(self, cluster: Cluster, disks: dict[str, SmallDisk], options: argparse.Namespace):
        self.cluster = cluster
        self.disks = disks
        self.seconds = options.seconds
        self.is_untimed = options.untimed
        self.load = Load(cluster, cluster.nodes, CLIENTS, RATE, options.seed, PADDING)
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
        self.use_up_room()
        load = self.load
        before = load.acknowledged, load.reads, load.failures
        time.sleep(self.seconds)
        deadline = time.monotonic() + (HANG_SECONDS if self.is_untimed else 0)
        while True:
            counts = load.acknowledged - before[0], load.reads - before[1], load.failures - before[2]
            if not (problems := judge(len(nodes), *counts)) or time.monotonic() >= deadline:
                break
            time.sleep(0.1)
        self.violations += [f"{name} full: {problem}" for problem in problems]
        gap = load.take_longest_gap()
        took = self.free(nodes)
        load.stop()
        self.cluster.wait_ready(timeout=60)
        self.violations += load.verify()
        print(
            f"{name} full: {counts[0]} writes acknowledged, {counts[1]} reads, failed: {dict(counts[2]) or 'none'}; "
            f"longest time without a write of one client {gap:.2f} s; freed: the next write after {1000 * took:.0f} ms",
            flush=True,
        )

    def use_up_room(self) -> None:
        """Waits until the space that nodes have preallocated is used up."""
        load = self.load
        enough = load.acknowledged + FILLING_WRITES
        rejected = load.failures["no_space"]
        time.sleep(self.seconds)
        self.cluster.wait_for(
            "full disks", lambda: load.acknowledged >= enough or load.failures["no_space"] > rejected, HANG_SECONDS
        )

    def free(self, nodes: list[Node]) -> float:
        """Seconds until the next write is acknowledged."""
        for node in nodes:
            self.disks[node.node_id].free()
        began = time.monotonic()
        before = self.load.acknowledged
        timeout = HANG_SECONDS if self.is_untimed else RESUME_SECONDS
        self.cluster.wait_for("a write after there was space", lambda: self.load.acknowledged > before, timeout)
        took = time.monotonic() - began
        time.sleep(1)
        return took


def judge(full_nodes: int, acknowledged: int, reads: int, failures: dict[str, int]) -> list[str]:
    problems = [] if reads else ["no read was answered"]
    if full_nodes == 1 and acknowledged == 0:
        problems.append("no write was acknowledged, though two nodes have space")
    if full_nodes > 1 and not failures.get("no_space"):
        problems.append(f"no write was refused with no_space, but {dict(failures)}")
    return problems


def main() -> int:
    options = parse()
    if os.geteuid() != 0:
        print(
            "scripts/prove/disk-full: mounting a small file system takes root; ReplicaTests fill the "
            "simulator's disks instead"
        )
        return 69
    print(f"seed {options.seed}", flush=True)
    folder = fresh_folder("disk-full")
    with on_small_disks(folder, MEBIBYTES, FLAGS + election_flags(options)) as (cluster, disks):
        violations = DiskFull(cluster, disks, options).run()
    return conclude(folder, violations)


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    add_untimed(parser)
    parser.add_argument(
        "--seconds", type=float, default=10, metavar="S", help="half of how long a disk is full (default: 10)"
    )
    parser.add_argument("--seed", type=int, default=1, metavar="S", help="decides the load (default: 1)")
    return parser.parse_args()


if __name__ == "__main__":
    run(main)
