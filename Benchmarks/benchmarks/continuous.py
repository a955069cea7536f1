"""Usage: scripts/measure/continuous [PART…] [--rounds N] [--seconds S] [--mb N] [--s3 KIND] [--out FILE]

Continuous backup to an S3 server on loopback. `cpu`: the CPU time of a leader of three for each put, in alternating
runs with and without a shipper that reads from it, and the CPU time of shipping alone. `undo`: 200 deleted chats are
restored in a large state, once by a replay of its whole log and once from a new backup. Both report the peak memory of
the shipper and of its child processes. The parts that ran replace theirs in FILE. Exit status 1 when a result exceeds
its limit; the limits assume the default sizes.
"""

import argparse
import json
import os
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from testbed import children, files
from testbed.bulk_conversations import CHAT, BulkConversations
from testbed.cluster import Cluster
from testbed.figures import median, table
from testbed.forked_conversations import send
from testbed.node import NodeFailure
from testbed.programs import REPOSITORY, Programs
from testbed.running import Arguments, fresh_folder, run
from testbed.s3 import KINDS, S3Server

from benchmarks.loadgen.driver import Generator, Load, build

Figures = dict[str, float]

LOAD = Load("rest", "put", connections=64, clients_per_connection=1, keys=10_000)
INTERVAL_SECONDS = 5
"""The shipper's default."""
DELETED_CHATS = 200
HEAP_COUNT, HEAP_BYTES = 10, 20_000_000
SAMPLE_SECONDS = 0.05
PATIENCE_SECONDS = 900
LIMITS = {"shipping_alone_percent": 5.0, "undo_from_log_s": 120.0, "undo_from_backup_s": 120.0, "shipper_mib": 200.0}
RESULTS = REPOSITORY / ".build" / "continuous.json"


class Bench:
    def __init__(self, cluster: Cluster, server: S3Server):
        self.cluster = cluster
        self.leader = cluster.wait_leader()
        self.peaks: Figures = {}
        """The peak memory of the shippers, and of their child processes."""
        # With an operator token, raftctl uses no other member.
        self._environment = server.environment | {
            "RAFTCTL_ENDPOINTS": self.leader.cluster_address,
            "RAFTCTL_TOKEN_FILE": str(self.leader.operator_token),
            "RAFTCTL_REPO": f"{server.bucket}/repository",
            "TMPDIR": str(cluster.data),
        }

    def raftctl(self, *words: str) -> float:
        """Returns the duration."""
        began = time.monotonic()
        command = [str(self.cluster.programs.raftctl), *words, "--timeout=60"]
        done = subprocess.run(command, env=self._environment, capture_output=True, text=True)
        if done.returncode != 0:
            raise NodeFailure(f"raftctl {words[0]} failed: {done.stderr}")
        return time.monotonic() - began

    @contextmanager
    def shipping(self) -> Iterator[children.Child]:
        """Begins when the shipper's first backup is complete."""
        command = [str(self.cluster.programs.raftctl), "backup", "--follow", "--timeout=60"]
        shipper = children.start(command, self.cluster.data / "shipper.log", env=self._environment)
        sampler = threading.Thread(target=self._sample, args=(shipper,))
        sampler.start()
        try:
            self.wait_shipped()
            yield shipper
        finally:
            children.kill(shipper)
            sampler.join()
        self.raftctl("backup", "--unschedule")

    def wait_shipped(self) -> None:
        """Until all writes so far are restorable."""
        revision = self.leader.get("/raft/status").json()["last_applied"]
        self.cluster.wait_for("the shipper", lambda: self._restorable_revision() >= revision, PATIENCE_SECONDS)

    def catch_up(self, shipper: children.Child) -> float:
        """Resumes a paused shipper. Returns the leader's CPU seconds until all is shipped, less those that heartbeats
        and the same polling take in an equal time."""
        began, before = time.monotonic(), self.leader.processor_seconds
        shipper.send_signal(signal.SIGCONT)
        self.wait_shipped()
        busy, deadline = self.leader.processor_seconds, 2 * time.monotonic() - began
        shipper.send_signal(signal.SIGSTOP)
        self.cluster.wait_for(
            "an equal time", lambda: self._restorable_revision() and time.monotonic() >= deadline, PATIENCE_SECONDS
        )
        return (busy - before) - (self.leader.processor_seconds - busy)

    def _restorable_revision(self) -> int:
        backups = self.leader.get("/v1/cluster").json()["backups"] or {}
        return int((backups.get("continuous") or {}).get("revision") or 0)

    def _sample(self, shipper: children.Child) -> None:
        while shipper.returncode is None:
            for pid, name, mib in peak_memory(shipper.pid):
                key = "shipper_mib" if pid == shipper.pid else "rclone_mib" if name == "rclone" else "backup_mib"
                self.peaks[key] = max(self.peaks.get(key, 0.0), mib)
            time.sleep(SAMPLE_SECONDS)


def peak_memory(pid: int, parent: bytes = b"") -> Iterator[tuple[int, str, float]]:
    """The id, name and peak RSS in MiB of a process and its descendants."""
    with suppress(FileNotFoundError, ProcessLookupError):
        command = Path(f"/proc/{pid}/cmdline").read_bytes()
        status = dict(line.split(":", 1) for line in Path(f"/proc/{pid}/status").read_text().splitlines())
        # Until its exec, a child shows the memory of its parent.
        if "VmHWM" in status and command != parent:
            yield pid, status["Name"].strip(), int(status["VmHWM"].split()[0]) / 1024
        for task in Path(f"/proc/{pid}/task").iterdir():
            for child in (task / "children").read_text().split():
                yield from peak_memory(int(child), command)


def cpu(bench: Bench, options: argparse.Namespace) -> Figures:
    leader, term = bench.leader, bench.cluster.term
    binary = build(bench.cluster.data)

    def load(warm_up_seconds: float) -> tuple[float, int]:
        """The leader's CPU time in microseconds, and the number of puts."""
        with Generator(binary, LOAD, [leader.client_port]) as generator:
            if warm_up_seconds:
                generator.run_for(warm_up_seconds).check()
            before = leader.processor_seconds
            phase = generator.run_for(options.seconds)
            phase.check()
            return 1e6 * (leader.processor_seconds - before), phase.succeeded

    without, shipped, alone, rates = [], [], [], []
    for number in range(1, options.rounds + 1):
        spent, puts = load(INTERVAL_SECONDS)
        without.append(spent / puts)
        with bench.shipping() as shipper:
            spent, puts = load(INTERVAL_SECONDS)
            shipped.append(spent / puts)
            rates.append(puts / options.seconds)
            bench.wait_shipped()
            # The writes and their shipping run one after the other, so that the noise of one does not hide the other.
            shipper.send_signal(signal.SIGSTOP)
            spent, puts = load(0)
            alone.append(100 * 1e6 * bench.catch_up(shipper) / spent)
        line = f"round {number}: {without[-1]:.1f} µs without, {shipped[-1]:.1f} µs with; alone {alone[-1]:.1f} %"
        print(line, file=sys.stderr, flush=True)
    if bench.cluster.term != term:
        raise NodeFailure("there was an election, so the figures are not those of a leader")
    changes = [100 * (after / before - 1) for before, after in zip(without, shipped, strict=True)]
    return {
        "puts_per_s": median(rates),
        "without_us": median(without),
        "with_us": median(shipped),
        "change_percent": median(changes),
        "least_change_percent": min(changes),
        "greatest_change_percent": max(changes),
        "shipping_alone_percent": median(alone),
    }


def undo(bench: Bench, options: argparse.Namespace) -> Figures:
    node = bench.leader
    deleted = BulkConversations("deleted", CHAT)

    def delete_and_undo() -> float:
        revision = send(node, "DELETE", "/v1/sessions?prefix=deleted-")["revision"]
        seconds = bench.raftctl("undo", str(revision))
        deleted.verify(node)
        return seconds

    with bench.shipping():
        deleted.create([node], DELETED_CHATS)
        BulkConversations("kept", CHAT).create([node], options.mb * 1_000_000 // CHAT.size)
        with node.client(node.client_port, PATIENCE_SECONDS) as client:
            for number in range(HEAP_COUNT):
                if (response := client.put(f"/v1/heaps/{number}", os.urandom(HEAP_BYTES))).status != 201:
                    raise NodeFailure(f"the upload of a heap failed: {response.text}")
        bench.wait_shipped()
        from_log = delete_and_undo()
        bench.raftctl("backup")
        return {"undo_from_log_s": from_log, "undo_from_backup_s": delete_and_undo()}


PARTS = {"cpu": cpu, "undo": undo}


@contextmanager
def new_bench(programs: Programs, options: argparse.Namespace, count: int) -> Iterator[Bench]:
    """Its folder remains after a failure."""
    folder = fresh_folder("continuous")
    flags = ["--election-timeout-min=4000", "--election-timeout-max=5000", "--archive-after=never"]
    flags += [f"--max-state-size={2 * options.mb + 1024}MiB", *(["--peers", ""] if count == 1 else [])]
    with (
        S3Server(folder / "s3", options.s3) as server,
        Cluster.on_free_ports(programs, folder, flags, count) as cluster,
    ):
        cluster.poll_seconds = 0.5
        cluster.start()
        cluster.wait_upgraded()
        yield Bench(cluster, server)
    shutil.rmtree(folder)


def main() -> int:
    options = parse()
    programs = Programs.find()
    results = json.loads(options.out.read_text()) if options.out.exists() else {}
    exceeded = []
    for part in options.parts or PARTS:
        with new_bench(programs, options, 3 if part == "cpu" else 1) as bench:
            figures = PARTS[part](bench, options) | bench.peaks
        rows = [[name, f"{value:.1f}", str(LIMITS.get(name, ""))] for name, value in figures.items()]
        print(table([[part, "result", "limit"], *rows]), end="\n\n", flush=True)
        exceeded += [f"EXCEEDED: {part}: {name}" for name, value in figures.items() if value > LIMITS.get(name, value)]
        sizes = ("rounds", "seconds") if part == "cpu" else ("mb",)
        results[part] = {name: getattr(options, name) for name in (*sizes, "s3")} | {
            "processors": os.cpu_count(),
            "raftd": subprocess.check_output([programs.raftd, "--version"], text=True).strip(),
            "results": {name: round(value, 1) for name, value in figures.items()},
        }
        files.replace(options.out, json.dumps(results, indent=1) + "\n")
    print("\n".join(exceeded) or "all results are within their limits")
    return 1 if exceeded else 0


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{', '.join(PARTS)} (default: all)")
    parser.add_argument("--rounds", type=int, default=5, metavar="N", help="of `cpu` (default: 5)")
    parser.add_argument("--seconds", type=int, default=10, metavar="S", help="of each run of puts (default: 10)")
    parser.add_argument("--mb", type=int, default=1000, metavar="N", help="of all messages (default: 1000)")
    parser.add_argument("--s3", choices=KINDS, default="minio", help="(default: minio, from MINIO_BINARY or PATH)")
    parser.add_argument("--out", type=Path, default=RESULTS, metavar="FILE", help="(default: in .build)")
    options = parser.parse_args()
    if unknown := set(options.parts) - set(PARTS):
        parser.error(f"there is no part {min(unknown)}")
    if min(options.rounds, options.seconds, options.mb) < 1:
        parser.error("sizes must be positive")
    return options


if __name__ == "__main__":
    run(main)
