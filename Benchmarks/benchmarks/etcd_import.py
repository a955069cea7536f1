"""Usage: scripts/measure etcd-import [--mb N] [--value-bytes N] [--runs N]

Fills an etcd and saves a snapshot. Times `raftctl restore` plus raftd's start against `etcdutl snapshot restore` plus
etcd's start, each until a read succeeds, and compares a full range of both, field by field. Needs etcd, etcdctl and
etcdutl of etcd 3.5 or later in PATH. Exit status 1 if the ranges differ, or if raftd takes more than twice as long.
"""

import os
import random
import shutil
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from itertools import zip_longest
from pathlib import Path

from testbed import children
from testbed.cluster import Cluster
from testbed.etcd_server import EtcdServer, call, every_key, wait_serving
from testbed.node import Node, NodeFailure
from testbed.programs import Programs
from testbed.running import Arguments, conclude, fresh_folder, run

MB: int = 1_000_000
MAXIMUM_RATIO: float = 2.0
# As kube-apiserver attaches at most.
KEYS_PER_LEASE: int = 1000
QUOTA: str = f"--quota-backend-bytes={8 << 30}"
# A member that is alone then elects itself almost at once.
ELECTIONS: list[str] = ["--heartbeat-interval=10", "--election-timeout=100"]


def execute(folder: Path, *command: str | Path) -> float:
    """Runs a command that must succeed. Returns its peak memory in MB."""
    log: Path = folder / "commands.log"
    process: children.Child = children.start(command, log)
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode != 0:
        raise NodeFailure(f"{command[0]} failed: see {log}")
    return usage.ru_maxrss * 1024 / MB


def make_snapshot(folder: Path, size: int, value_bytes: int) -> Path:
    """About `size` bytes of values. A tenth of the writes replace a key, and a tenth have a lease."""
    etcd: EtcdServer = EtcdServer(folder / "source")
    batch: int = max(1, min(128, MB // value_bytes))
    writes: int = max(10 * batch, size // value_bytes)

    def write(first: int) -> None:
        generator: random.Random = random.Random(first)
        keys: list[int] = [(first + place) % (writes * 9 // 10) for place in range(batch)]
        puts: list[dict[str, bytes | int]] = [
            {
                "key": b"/registry/objects/%08x" % (key * 2654435761 % (1 << 32)),
                "value": generator.randbytes(value_bytes),
                "lease": 1 + key // (10 * KEYS_PER_LEASE) if key % 10 == 0 else 0,
            }
            for key in keys
        ]
        call(etcd.port, "kv/txn", success=[{"request_put": put} for put in puts])

    etcd.start(QUOTA)
    try:
        wait_serving(etcd.port)
        for lease in range(1 + writes // (10 * KEYS_PER_LEASE)):
            call(etcd.port, "lease/grant", ID=1 + lease, TTL=86_400)
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(write, range(0, writes, batch)))
        execute(folder, "etcdctl", "--endpoints", etcd.address, "snapshot", "save", folder / "snapshot.db")
    finally:
        etcd.stop()
    shutil.rmtree(etcd.data)
    return folder / "snapshot.db"


def timed(name: str, began: float, restored: float, peak_mb: float) -> float:
    now: float = time.monotonic()
    print(f"{name}: restore {restored - began:.2f} s with {peak_mb:.0f} MB of memory, start {now - restored:.2f} s")
    return now - began


def restore_etcd(folder: Path, snapshot: Path, etcd: EtcdServer, stack: ExitStack) -> float:
    member: list[str] = [f"--name={etcd.data.name}", f"--data-dir={etcd.data}", f"--initial-cluster={etcd.peer}"]
    member.append(f"--initial-advertise-peer-urls={etcd.peer.partition('=')[2]}")
    os.sync()
    began: float = time.monotonic()
    peak_mb: float = execute(folder, "etcdutl", "snapshot", "restore", snapshot, *member)
    restored: float = time.monotonic()
    etcd.start(QUOTA, *ELECTIONS)
    stack.callback(shutil.rmtree, etcd.data)
    stack.callback(etcd.kill)
    wait_serving(etcd.port)
    return timed("etcd", began, restored, peak_mb)


def restore_raftd(folder: Path, snapshot: Path, programs: Programs, node: Node, stack: ExitStack) -> float:
    os.sync()
    began: float = time.monotonic()
    address: str = f"--advertise-addr={node.cluster_address}"
    peak_mb: float = execute(folder, programs.raftctl, "restore", snapshot, node.data, address, "--bump-revision=0")
    restored: float = time.monotonic()
    node.start()
    stack.callback(node.wipe)
    stack.callback(node.kill)
    wait_serving(node.client_port)
    return timed("raftd", began, restored, peak_mb)


def differences(etcd_port: int, raftd_port: int) -> list[str]:
    revisions: list[str] = [
        call(port, "kv/range", key=b"any")["header"]["revision"] for port in (etcd_port, raftd_port)
    ]
    if revisions[0] != revisions[1]:
        return [f"the revisions differ: {revisions}"]
    count: int = 0
    for count, (expected, found) in enumerate(zip_longest(every_key(etcd_port), every_key(raftd_port)), 1):
        if expected != found:
            return [f"key number {count} differs: {(expected or found)['key']} in Base64"]
    print(f"{count} keys at revision {revisions[0]} are identical")
    return []


def main() -> int:
    parser: Arguments = Arguments(__doc__)
    parser.add_argument("--mb", type=int, default=1000, help="the size of all values that are written")
    parser.add_argument("--value-bytes", type=int, default=4096)
    parser.add_argument("--runs", type=int, default=3, help="the medians are compared")
    options = parser.parse_args()
    if min(options.mb, options.value_bytes, options.runs) < 1:
        parser.error("all numbers must be positive")
    if missing := [name for name in ("etcd", "etcdctl", "etcdutl") if not shutil.which(name)]:
        raise NodeFailure(f"not in PATH: {', '.join(missing)}")
    programs: Programs = Programs.find()
    folder: Path = fresh_folder("etcd-import")
    snapshot: Path = make_snapshot(folder, options.mb * MB, options.value_bytes)
    print(f"the snapshot has {snapshot.stat().st_size / MB:.0f} MB")
    etcd: EtcdServer = EtcdServer(folder / "etcd")
    node: Node = Cluster.on_free_ports(programs, folder / "raftd", count=1).nodes[0]
    etcd_seconds: list[float] = []
    raftd_seconds: list[float] = []
    violations: list[str] = []
    for number in range(options.runs):
        with ExitStack() as stack:
            etcd_seconds.append(restore_etcd(folder, snapshot, etcd, stack))
            raftd_seconds.append(restore_raftd(folder, snapshot, programs, node, stack))
            if number == options.runs - 1:
                violations += differences(etcd.port, node.client_port)
    ratio: float = statistics.median(raftd_seconds) / statistics.median(etcd_seconds)
    print(f"raftd takes {ratio:.2f} times as long as etcd")
    if ratio > MAXIMUM_RATIO:
        violations.append(f"the limit is {MAXIMUM_RATIO} times")
    return conclude(folder, violations)


if __name__ == "__main__":
    run(main)
