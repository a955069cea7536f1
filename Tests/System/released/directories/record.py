"""Usage: directories.record [NAME...]

Records the archives beside this file with the binaries of old releases, which scripts/build-release builds.
"""

import json
import os
import subprocess
import tarfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from testbed.cluster import Cluster
from testbed.history import DIRECTORIES, released_programs
from testbed.node import Node, NodeFailure
from testbed.node_clock import NodeClock
from testbed.ports import free_ports
from testbed.running import Arguments, conclude, fresh_folder, run
from testbed.timings import HANG_SECONDS, PATIENT_FLAGS

from .hashes import hashes, records
from .scenario import Writer

REFERENCE = "0.11"
"""The release that computes the hashes: the last one that still wrote every old format."""
FIRST_PORT = 32_100
"""A cluster's addresses are stored, so tests must use the same. The testbed and the kernel hand out other ports."""


class UnevenCluster:
    """node1 has compacted its log, node2 leads and has the whole log, and node3 stops early."""

    def __init__(self, folder: Path, number: int):
        ports = [FIRST_PORT + 3 * number + place for place in range(3)]
        self.cluster = Cluster(released_programs(REFERENCE), folder, ports, free_ports(3))
        self.compacted, self.leader, self.behind = self.cluster.nodes
        self.writer = Writer(self.leader)

    def start(self, release: str, *flags: str, nodes: list[Node] | None = None) -> None:
        """Restarts with these nodes, or all, and waits until the leader has had time to log an upgrade."""
        self.cluster.stop()
        programs = released_programs(release)
        flags += (*PATIENT_FLAGS, "--max-value-size=16KiB", "--max-state-size=1MiB")
        for node in nodes or self.cluster.nodes:
            node.arguments[0] = str(programs.raftd)
            compaction = ["--segment-size=128KiB", "--snapshot-entries=16"]
            node.start(*flags, *(["--segment-size=2MiB"] if node is self.leader else compaction))
        self.cluster.wait_ready(self.cluster.running)
        time.sleep(4)
        if self.leader.is_running:
            transfer = ["transfer", self.leader.node_id, "--endpoints", self.leader.cluster_address]
            subprocess.run([programs.raftctl, *transfer], check=True)

    def finish(self, release: str, name: str) -> Writer:
        """Writes without node3, and then kills the leader with an entry that only it has."""
        self.writer.keys("early")
        self.cluster.wait_caught_up()
        self.behind.stop()
        self.writer.write_all(release, name)
        self.writer.padding()
        self.cluster.wait_caught_up(self.cluster.running)
        self.writer.record_reads()
        self.compacted.kill()
        with ThreadPoolExecutor(1) as pool:
            pool.submit(self.writer.send, "PUT", "/v1/kv/tail", "uncommitted")
            self.cluster.wait_for(
                "the entry", lambda: b"uncommitted" in b"".join(records(self.leader.directory).values())
            )
            self.leader.kill()
        if min(records(self.compacted.directory)) <= max(records(self.behind.directory)) + 1:
            raise NodeFailure("node1 still has the entries that node3 lacks")
        return self.writer


def uneven(release: str, folder: Path, number: int = 0) -> Writer:
    """`number` selects the ports, and is by default that of the release."""
    recording = UnevenCluster(folder, number or int(release.removeprefix("0.")))
    with recording.cluster:
        archives = release == "0.6"
        recording.start(release, *(["--archive-after=0"] if archives else []))
        if archives:
            recording.writer.busy_log("early")
        if release == "0.5":
            recording.writer.large_fork("early")
        return recording.finish(release, "new")


def held_at_8(folder: Path) -> Writer:
    """The cluster passes through formats 5 to 8, and each release changes the data of those before."""
    recording = UnevenCluster(folder, 11)
    with recording.cluster:
        recording.start("0.3")
        recording.writer.write_all("0.3", "format-5")
        # Every member has announced 0.4, but the leader cannot log the upgrade while one is down.
        recording.cluster.restart(recording.behind, released_programs("0.4").raftd)
        time.sleep(4)
        recording.start("0.4", nodes=[recording.compacted, recording.leader])
        recording.writer.leases("before-format-6")
        for release, name in [("0.4", "format-6"), ("0.5", "format-7")]:
            recording.start(release)
            recording.writer.write_all(release, name)
        recording.start("0.11", "--max-format=8", "--archive-after=0")
        return recording.finish("0.11", "format-8")


def lone(release: str, write: Callable[[Writer, Cluster], None], folder: Path, is_member: bool = False) -> Writer:
    """Only a member, which has a cluster port, announces its release and limits."""
    programs = released_programs(release)
    flags = ["--segment-size=4MiB", "--max-state-size=1GiB"]
    with Cluster.on_free_ports(programs, folder, flags, count=int(is_member)) as cluster:
        if not is_member:
            cluster.nodes.append(Node.standalone(programs.raftd, folder, folder / "node1.log", *flags))
        cluster.start(timeout=HANG_SECONDS)
        writer = Writer(cluster.nodes[0])
        write(writer, cluster)
        writer.record_reads()
    return writer


def full_table(writer: Writer, cluster: Cluster) -> None:
    """Release 0.1 forgets no outcome to make space, and logs no time that is earlier than the one before."""
    (node,) = cluster.nodes
    clock = NodeClock(cluster.data)
    os.environ.update(clock.environment)
    cluster.restart(node)
    writer.fill_retry_table(deletes_prefixes=False)
    with clock.at_speed(100):
        time.sleep(0.7)
    late = {"then": [{"put": {"key": "data/late", "value": "rejected"}}, {"get": {"key": "large-0"}}]}
    writer.send("POST", "/v1/txn", late, None, Idempotency_Key="a-minute-later")
    for name in clock.environment:
        del os.environ[name]
    cluster.restart(node, timeout=HANG_SECONDS)
    writer.send("PUT", "/v1/kv/data/after-the-clock-fell", "1")


RECORDINGS: dict[str, Callable[[Path], Writer]] = {
    **{f"{release}-uneven": partial(uneven, release) for release in ["0.1", "0.3", "0.4", "0.5", "0.6"]},
    "0.11-uneven": partial(uneven, "0.11", number=12),
    "0.11-held-at-8": held_at_8,
    "0.11-keys-only": partial(lone, "0.11", lambda writer, _: writer.keys("new")),
    "0.1-full-table": partial(lone, "0.1", full_table),
    "0.3-full-table": partial(
        lone, "0.3", lambda writer, _: writer.fill_retry_table(deletes_prefixes=True), is_member=True
    ),
    "0.4-etcd-limits": partial(lone, "0.4", lambda writer, _: writer.etcd_limits()),
}


def record(name: str, folder: Path) -> None:
    writer = RECORDINGS[name](folder)
    directory = writer.node.directory
    (folder / "reads.json").write_text(json.dumps(writer.recorded, indent=1))
    (folder / "entries").write_bytes(b"".join(records(directory).values()))
    (folder / "hashes").write_text(hashes(released_programs(REFERENCE), directory, folder / "hashing"))

    def kept(member: tarfile.TarInfo) -> tarfile.TarInfo | None:
        return None if Path(member.name).name.startswith(("operator-token", "LOCK", "prepared-")) else member

    with tarfile.open(DIRECTORIES / f"{name}.tar.xz", "w:xz", preset=9) as archive:
        for path in sorted(folder.iterdir()):
            if path.is_dir() or path.name in {"reads.json", "entries", "hashes"}:
                archive.add(path, path.name, filter=kept)


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help=f"by default all: {', '.join(RECORDINGS)}")
    names = parser.parse_args().names or list(RECORDINGS)
    folder = fresh_folder("directories")
    for name in names:
        print(f"Recording {name}", flush=True)
        record(name, folder / name)
    return conclude(folder, [])


if __name__ == "__main__":
    run(main)
