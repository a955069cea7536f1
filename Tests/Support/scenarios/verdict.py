"""Usage: scripts/prove/verdict [--untimed]

What operators see of three nodes when one is killed, two are, a disk is full, and a disk is slow: how long until
/v1/cluster (which the page shows), raftctl health, raftctl status, the metrics and the log of a node name it, and
whether all is well again after the cure. Exit status 1 if one takes longer than three seconds. The small file systems
need root.
"""

import os
import shutil
import subprocess
import threading
import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from testbed import children
from testbed.client import Client, NoAnswer, NotSent
from testbed.cluster import Cluster
from testbed.figures import table
from testbed.node import Node
from testbed.packages import require_debian
from testbed.programs import Programs
from testbed.running import Arguments, fresh_folder
from testbed.small_disk import SmallDisk

BOUND_SECONDS = 3.0
PATIENCE_SECONDS = 20.0
DISK_MEBIBYTES = 128
FLAGS = ["--segment-size", "1MiB", "--max-value-size", "64KiB"]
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


class Writer:
    """A client that writes all the time: an idle node has no need of its disk."""

    def __init__(self, cluster: Cluster):
        self.cluster = cluster
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self._write, daemon=True)

    def __enter__(self) -> "Writer":
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stopping.set()
        self.thread.join()

    def _write(self) -> None:
        while not self.stopping.wait(0.02):
            for node in self.cluster.running:
                try:
                    with Client(node.client_port, timeout=1.0) as client:
                        client.put("/v1/kv/verdict", bytes(10_000))
                    break
                except (NotSent, NoAnswer):
                    continue


class Verdict:
    def __init__(self, cluster: Cluster, disks: dict[str, SmallDisk], raftctl: Path, bound: float):
        self.bound = bound
        self.cluster = cluster
        self.disks = disks
        self.raftctl = raftctl
        self.failures = 0

    def run(self) -> int:
        self.cluster.start()
        self.until(self.is_well)
        rows = [["", "/v1/cluster", "health", "status", "metric", "log", "well again"]]
        with Writer(self.cluster):
            for make in (self.one_killed, self.two_killed, self.disk_full, self.disk_slow):
                rows.append(self.measure(make()))
        print(table(rows))
        print(f"seconds; bound of the first five {self.bound}: {'BROKEN' if self.failures else 'holds'}")
        return 1 if self.failures else 0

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
        while len(told) < len(places) and time.monotonic() - began < PATIENCE_SECONDS:
            told |= {
                place: time.monotonic() - began for place, names in places.items() if place not in told and names()
            }
        self.failures += sum(place not in told or told[place] > self.bound for place in places)
        trouble.cure()
        well = self.until(self.is_well)
        return [trouble.name, *(f"{told[place]:.1f}" if place in told else "never" for place in places), f"{well:.1f}"]

    def ask(self, command: str) -> str:
        return self.raftctl_run(command).stdout

    def is_well(self) -> bool:
        return self.raftctl_run("health").returncode == 0

    def raftctl_run(self, command: str) -> subprocess.CompletedProcess:
        return subprocess.run(
            [self.raftctl, command, "--endpoints", self.cluster.endpoints], capture_output=True, text=True
        )

    def until(self, condition: Callable[[], bool]) -> float:
        began = time.monotonic()
        self.cluster.wait_for("the cluster to be well", condition, timeout=60.0)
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
    parser.add_argument("--untimed", action="store_true", help=f"for a busy machine: allow {PATIENCE_SECONDS:.0f} s")
    bound = PATIENCE_SECONDS if parser.parse_args().untimed else BOUND_SECONDS
    if os.geteuid() != 0:
        raise SystemExit("scripts/prove/verdict: needs root")
    require_debian("strace")
    programs = Programs.find()
    folder = fresh_folder("verdict")
    disks = {f"node{number}": SmallDisk(folder / f"disk{number}", DISK_MEBIBYTES) for number in (1, 2, 3)}
    with ExitStack() as stack:
        for disk in disks.values():
            stack.enter_context(disk)
        cluster = stack.enter_context(
            Cluster.on_free_ports(programs, folder, FLAGS, folders=[disk.path for disk in disks.values()])
        )
        status = Verdict(cluster, disks, programs.raftctl, bound).run()
    if status == 0:
        shutil.rmtree(folder)
    return status
