"""Usage: scripts/prove/verdict [--untimed]

What operators see of three nodes when one is killed, two are, a disk is full, and a disk is slow: how long until
/v1/cluster (which the page shows), raftctl health, raftctl status, the metrics and the log of a node name it, and
whether all is well again after the cure. Exit status 1 if one takes longer than three seconds. The small file systems
need root.
"""

import os
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass

from testbed import children
from testbed.cluster import Cluster
from testbed.figures import table
from testbed.node import Node
from testbed.paced_load import PacedLoad
from testbed.packages import require_debian
from testbed.running import Arguments, conclude, fresh_folder, run
from testbed.small_disk import SmallDisk
from testbed.timings import HANG_SECONDS, add_untimed, election_flags

from tools.small_disks import on_small_disks

BOUND_SECONDS = 3.0
PATIENCE_SECONDS = 20.0
DISK_MEBIBYTES = 128
SYNC_MICROSECONDS = 400_000
"""How long each sync of a slow disk takes."""


@dataclass
class Trouble:
    name: str
    cause: Callable[[], None]
    cure: Callable[[], None]
    words: str
    """What the verdict and the log say."""
    metric: Callable[[], bool]


class Verdict:
    def __init__(self, cluster: Cluster, disks: dict[str, SmallDisk], bound: float):
        self.bound = bound
        self.cluster = cluster
        self.disks = disks
        self.violations: list[str] = []

    def run(self) -> list[str]:
        self.cluster.start()
        self.until(self.is_well)
        rows = [["", "/v1/cluster", "health", "status", "metric", "log", "well again"]]
        # An idle node does not use its disk.
        load = PacedLoad(
            [node.client_port for node in self.cluster.nodes], 75, connections=3, keys=1, value_bytes=10_000
        )
        load.start()
        for make in (self.one_killed, self.two_killed, self.disk_full, self.disk_slow):
            rows.append(self.measure(make()))
        load.stop()
        print(table(rows))
        print(f"seconds; bound of the first five {self.bound}: {'BROKEN' if self.violations else 'holds'}")
        return self.violations

    def measure(self, trouble: Trouble) -> list[str]:
        logs = {node.log: node.log.stat().st_size for node in self.cluster.nodes}
        trouble.cause()
        began = time.monotonic()
        places = {
            "/v1/cluster": lambda: any(
                trouble.words in answer.body.decode()
                for node in self.cluster.running
                if (answer := node.ask("/v1/cluster"))
            ),
            "health": lambda: trouble.words in self.ask("health"),
            "status": lambda: trouble.words in self.ask("status"),
            "metric": trouble.metric,
            "log": lambda: any(trouble.words in path.read_text()[size:] for path, size in logs.items()),
        }
        told: dict[str, float] = {}
        while len(told) < len(places) and time.monotonic() - began < max(self.bound, PATIENCE_SECONDS):
            told |= {
                place: time.monotonic() - began for place, names in places.items() if place not in told and names()
            }
        late = [place for place in places if place not in told or told[place] > self.bound]
        self.violations += [f"{trouble.name}: not in {place} within {self.bound:.0f} s" for place in late]
        trouble.cure()
        well = self.until(self.is_well)
        return [trouble.name, *(f"{told[place]:.1f}" if place in told else "never" for place in places), f"{well:.1f}"]

    def ask(self, command: str) -> str:
        return self.raftctl_run(command).stdout

    def is_well(self) -> bool:
        return self.raftctl_run("health").returncode == 0

    def raftctl_run(self, command: str) -> subprocess.CompletedProcess:
        return subprocess.run(
            [self.cluster.programs.raftctl, command, "--endpoints", self.cluster.endpoints],
            capture_output=True,
            text=True,
        )

    def until(self, condition: Callable[[], bool]) -> float:
        began = time.monotonic()
        self.cluster.wait_for("the cluster to be well", condition, HANG_SECONDS)
        return time.monotonic() - began

    def metric(self, line: str) -> Callable[[], bool]:
        return lambda: any(
            f"\n{line}\n" in answer.body.decode() for node in self.cluster.running if (answer := node.ask("/metrics"))
        )

    # What goes wrong

    def followers(self) -> list[Node]:
        leader = self.cluster.wait_leader()
        return [node for node in self.cluster.nodes if node is not leader]

    def one_killed(self) -> Trouble:
        node = self.followers()[0]
        metric = self.metric(f'raftd_peer_reachable{{peer="{node.node_id}"}} 0')
        return Trouble("one killed", node.kill, node.start, f"{node.node_id} is unreachable", metric)

    def two_killed(self) -> Trouble:
        nodes = self.followers()

        def each(do: Callable[[Node], None]) -> Callable[[], None]:
            def to_all() -> None:
                for node in nodes:
                    do(node)

            return to_all

        metric = self.metric("raftd_raft_has_leader 0")
        return Trouble("two killed", each(Node.kill), each(Node.start), "has no leader", metric)

    def disk_full(self) -> Trouble:
        node = self.followers()[0]
        disk = self.disks[node.node_id]
        metric = self.metric('raftd_check_ok{check="disk"} 0')
        return Trouble("disk full", disk.fill, disk.free, f"the disk of {node.node_id} ", metric)

    def disk_slow(self) -> Trouble:
        node = self.followers()[0]
        tracer: list[children.Child] = []

        def slow_down() -> None:
            inject = f"inject=fdatasync:delay_exit={SYNC_MICROSECONDS}"
            command = ["strace", "-f", "-q", "-o", os.devnull, "-e", "trace=fdatasync", "-e", inject]
            tracer.append(children.start([*command, "-p", str(node.process.pid)]))

        def let_go() -> None:
            children.stop(*tracer)

        def is_counted() -> bool:
            lines = node.get("/metrics").text.splitlines()
            counts = dict(line.split() for line in lines if line.startswith("raftd_log_sync_seconds_bucket"))
            fast, all_syncs = (counts[f'raftd_log_sync_seconds_bucket{{le="{bound}"}}'] for bound in ("0.25", "+Inf"))
            return int(all_syncs) > int(fast)

        return Trouble("disk slow", slow_down, let_go, f"the disk of {node.node_id} is slow", is_counted)


def main() -> int:
    parser = Arguments(__doc__)
    add_untimed(parser)
    options = parser.parse_args()
    if os.geteuid() != 0:
        raise SystemExit("scripts/prove/verdict: needs root")
    require_debian("strace")
    folder = fresh_folder("verdict")
    with on_small_disks(folder, DISK_MEBIBYTES, election_flags(options)) as (cluster, disks):
        violations = Verdict(cluster, disks, HANG_SECONDS if options.untimed else BOUND_SECONDS).run()
    return conclude(folder, violations)


if __name__ == "__main__":
    run(main)
