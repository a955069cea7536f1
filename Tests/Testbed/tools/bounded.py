"""Usage: scripts/prove bounded [--gib N] [--keys K] [--rate R] [--short]

Writes N GiB of 1 KiB values over K keys to three nodes and prints, for each GiB, how large the log folders and the
processes became. Then removes a node, has it join again empty under load, and prints the 99th percentile of the writes
before and while it catches up by a snapshot. Exit status 1 when a log folder outgrows its bound or the node does not
catch up so.
"""

import argparse
import json
import subprocess
import time
from dataclasses import dataclass, field
from functools import partial

from testbed.cluster import Cluster
from testbed.figures import median, percentile
from testbed.members import join, leave
from testbed.node import Node
from testbed.paced_load import PacedLoad
from testbed.programs import Programs
from testbed.recorder import Background
from testbed.running import Arguments, conclude, fresh_folder, run
from testbed.timings import HANG_SECONDS, PATIENT_FLAGS

MIB = 1 << 20
# While a snapshot is written the log goes on; a segment goes only as a whole, and one is prepared ahead.
SEGMENTS_BESIDE = 4


@dataclass(frozen=True)
class Scale:
    round_bytes: int
    """Written for each line of the table."""
    value_bytes: int
    segment_bytes: int
    join_seconds: float
    """Of load before and after the node joins."""
    node_flags: tuple[str, ...] = ()
    is_paced: bool = False
    """Each round waits for the snapshots that are due, so that a slow disk cannot fail the run."""


FULL = Scale(1024 * MIB, 1024, 64 * MIB, 20)
SHORT = Scale(16 * MIB, 8192, 16 * MIB, 1, ("--segment-size=16MiB", "--snapshot-entries=2000", *PATIENT_FLAGS), True)


@dataclass
class Peaks:
    """The largest sizes seen, sampled all the time."""

    nodes: list[Node]
    segment_bytes: int
    log_bytes: int = 0
    data_bytes: int = 0
    bound_bytes: int = 0
    """The bound of the largest log folder."""
    resident: dict[str, int] = field(default_factory=dict)
    excess: list[str] = field(default_factory=list)

    def sample(self) -> None:
        for node in self.nodes:
            self.take(node)

    def take(self, node: Node) -> None:
        data, log = node.disk_bytes("data"), node.disk_bytes("raft_log")
        bound = 2 * data + SEGMENTS_BESIDE * self.segment_bytes
        if log > bound:
            self.excess.append(
                f"{node.node_id}: log {log // MIB} MiB beside a snapshot of {data // MIB} MiB, bound {bound // MIB} MiB"
            )
        if log > self.log_bytes:
            self.log_bytes, self.bound_bytes = log, bound
        self.data_bytes = max(self.data_bytes, data)
        self.resident[node.node_id] = max(self.resident.get(node.node_id, 0), node.resident_bytes)

    def take_all(self) -> tuple[int, int, int, dict[str, int]]:
        """The peaks since the last call."""
        taken = self.log_bytes, self.bound_bytes, self.data_bytes, self.resident
        self.log_bytes = self.bound_bytes = self.data_bytes = 0
        self.resident = {}
        return taken


def main() -> int:
    options = parse()
    folder = fresh_folder("bounded")
    with Cluster.on_free_ports(Programs.find(), folder, list(options.scale.node_flags)) as cluster:
        cluster.start()
        violations = fill(cluster, options) + rejoin(cluster, options)
    if conclude(folder, violations):
        return 1
    print("bounded")
    return 0


def fill(cluster: Cluster, options: argparse.Namespace) -> list[str]:
    peaks = Peaks(cluster.nodes, options.scale.segment_bytes)
    watcher = Background().repeating(peaks.sample, pause=0.5)
    watcher.start()
    print("  GiB  puts/s  p99 ms  errors  log MiB  bound  data MiB  resident MiB of each node", flush=True)
    for number in range(options.gib):
        result = bench(cluster, options)
        if options.scale.is_paced:
            cluster.wait_for("snapshots", partial(have_snapshots, cluster, options.scale), HANG_SECONDS)
        peaks.sample()
        log, bound, data, resident = peaks.take_all()
        gib = (number + 1) * options.scale.round_bytes / (1 << 30)
        print(
            f"{gib:5.2f}  {result['puts']['per_second']:6.0f}  {result['puts']['p99_ms']:6.1f}  "
            f"{sum(result['errors'].values()):6}  {log // MIB:7}  "
            f"{bound // MIB:5}  {data // MIB:8}  {' '.join(str(size // MIB) for size in resident.values())}",
            flush=True,
        )
    watcher.stop()
    return peaks.excess[:5]


def have_snapshots(cluster: Cluster, scale: Scale) -> bool:
    """A snapshot is due once the log after the last one is larger than both twice that snapshot and a round."""
    return all(
        (status := node.status())
        and (status["commit_index"] - status["snapshot_index"]) * scale.value_bytes
        <= max(scale.round_bytes, 2 * node.disk_bytes("data"))
        for node in cluster.nodes
    )


def bench(cluster: Cluster, options: argparse.Namespace) -> dict:
    command = [
        cluster.programs.raftctl,
        "bench",
        f"--endpoints={cluster.endpoints}",
        "--connections=64",
        f"--keys={options.keys}",
        f"--value-size={options.scale.value_bytes}",
        f"--count={options.scale.round_bytes // options.scale.value_bytes}",
        "--skip-check",
        "--output=json",
    ]
    return json.loads(
        subprocess.run([str(word) for word in command], check=True, stdout=subprocess.PIPE, text=True).stdout
    )


def rejoin(cluster: Cluster, options: argparse.Namespace) -> list[str]:
    leader = cluster.wait_leader()
    victim = next(node for node in cluster.nodes if node is not leader)
    leave(victim, leader)
    load = PacedLoad(
        [node.client_port for node in cluster.running],
        options.rate,
        keys=options.keys,
        value_bytes=options.scale.value_bytes,
    )
    load.start()
    time.sleep(1)
    before = time.monotonic()
    time.sleep(options.scale.join_seconds)
    began = time.monotonic()
    join(cluster, victim, leader, timeout=300)
    ended = time.monotonic()
    time.sleep(options.scale.join_seconds)
    after = time.monotonic()
    load.stop()
    status = victim.get("/raft/status").json()
    print(
        f"{victim.node_id} joined empty and was a voter after {ended - began:.1f} s; its log begins at "
        f"{status['first_log_index']}, its "
        f"snapshot is of {status['snapshot_index']}; {options.rate} puts/s, {load.failures} failed:"
    )
    for name, begin, end in (("before", before, began), ("transfer", began, ended), ("after", ended, after)):
        seconds = load.between(begin, end)
        if not seconds:
            continue
        print(
            f"  {name:8}  p50 {1000 * median(seconds):7.2f} ms  p99 "
            f"{1000 * percentile(seconds, 0.99):7.2f} ms  of {len(seconds)} puts"
        )
    return [] if status["first_log_index"] > 1 else [f"{victim.node_id} did not catch up by a snapshot"]


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument("--gib", type=int, default=10, metavar="N", help="(default: 10)")
    parser.add_argument("--keys", type=int, default=100_000, metavar="K", help="(default: 100000)")
    parser.add_argument(
        "--rate", type=int, default=300, metavar="R", help="puts a second while the node joins (default: 300)"
    )
    parser.add_argument(
        "--short", action="store_true", help="256 MiB over 1000 keys, with smaller segments, paced by the snapshots"
    )
    options = parser.parse_args()
    options.scale = FULL
    if options.short:
        options.scale, options.gib, options.keys = SHORT, 16, 1000
    return options


if __name__ == "__main__":
    run(main)
