"""Usage: scripts/measure backup [PART…] [--mb N] [--heaps N] [--keys-mb N] [--value-bytes N] [--s3 KIND] [--out FILE]

Backups of one node to an S3 server on loopback. `heaps`: the time of the first backup beside `rclone copy` of the
node's contents, and the bytes between rclone and the server in a second backup after 1 % of the heaps has changed.
`keys`: backups of a large snapshot. Both report the peak memory of raftctl and of its largest rclone process. The parts
that ran replace theirs in FILE. Exit status 1 when a result exceeds its limit; the limits assume the default sizes.
The copies named `plain_` run alone, and set no limit. On a CPU without SHA instructions, the others run beside as much
hashing as the backup does.
"""

import argparse
import asyncio
import json
import os
import shutil
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from testbed import children, files
from testbed.cluster import Cluster
from testbed.figures import table
from testbed.loop_client import LoopClient
from testbed.node import Node, NodeFailure
from testbed.programs import REPOSITORY, Programs
from testbed.proxy import Proxy
from testbed.running import Arguments, fresh_folder, run
from testbed.s3 import KINDS, S3Server

from benchmarks.hashing import has_sha_instructions, software_hashing

Figures = dict[str, float]

MB = 1_000_000
WRITERS = 32
SAMPLE_SECONDS = 0.02
HASH_PASSES = 2
"""The node verifies each chunk that it reads, and raftctl each that it receives."""
COPY_FLAGS = {"rclone_default": [], "rclone_16": ["--transfers", "16"]}
LIMITS = {
    "first_over_rclone_default": 1.5,
    "first_over_rclone_16": 1.5,
    "second_beyond_snapshot_percent": 3.0,
    "first_raftctl_mib": 256.0,
    "second_raftctl_mib": 256.0,
    "file_raftctl_mib": 256.0,
}
RESULTS = REPOSITORY / ".build" / "backup.json"


@dataclass(frozen=True)
class Bench:
    programs: Programs
    node: Node
    server: S3Server
    folder: Path

    @property
    def repository(self) -> list[str]:
        return ["--repo", f"{self.server.bucket}/repository"]

    def backup(self, name: str, *arguments: str | Path, **variables: str) -> Figures:
        command = [self.programs.raftctl, "backup", "--endpoints", self.node.cluster_address, *arguments]
        return self.measure(name, command, **variables)

    def copy(self, name: str, flags: list[str]) -> Figures:
        contents = self.node.directory / "contents"
        return self.measure(name, ["rclone", "copy", *flags, contents, f"{self.server.bucket}/{name}"])

    def backup_to_file(self) -> Figures:
        file = self.folder / "backup"
        figures = self.backup("file", file) | {"file_mb": file.stat().st_size / MB}
        file.unlink()
        return figures

    def measure(self, name: str, command: Sequence[str | Path], **variables: str) -> Figures:
        """The duration of a command, and the peak memory of raftctl and rclone in it."""
        log = self.folder / f"{name}.log"
        environment = self.server.environment | {"TMPDIR": str(self.folder)} | variables
        peaks: Figures = {}
        os.sync()
        began = time.monotonic()
        process = children.start(command, log, env=environment)
        while process.poll() is None:
            # getrusage would report only the maximum of a process and its children.
            for binary, mib in peak_memory(process.pid):
                key = f"{name}_{binary}_mib"
                peaks[key] = max(peaks.get(key, 0.0), mib)
            time.sleep(SAMPLE_SECONDS)
        seconds = time.monotonic() - began
        if process.returncode != 0:
            raise NodeFailure(f"{name} failed: {log.read_text(errors='replace')}")
        print(f"{name}: {seconds:.1f} s", file=sys.stderr, flush=True)
        return {f"{name}_s": seconds} | peaks


def peak_memory(pid: int) -> Iterator[tuple[str, float]]:
    """The name and the peak RSS in MiB of raftctl and rclone among a process and its children."""
    with suppress(FileNotFoundError, ProcessLookupError):
        status = dict(line.split(":", 1) for line in Path(f"/proc/{pid}/status").read_text().splitlines())
        if (name := status["Name"].strip()) in ("raftctl", "rclone") and "VmHWM" in status:
            yield name, int(status["VmHWM"].split()[0]) / 1024
        for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
            yield from peak_memory(int(child))


async def fill(node: Node, path: str, numbers: range, size: int) -> None:
    """Writes `size` random bytes under each number."""
    remaining = iter(numbers)

    async def write() -> None:
        async with LoopClient(node.client_port) as client:
            for number in remaining:
                reply = await client.request("PUT", f"{path}/item-{number:08}", os.urandom(size))
                if reply.status not in (200, 201):
                    raise NodeFailure(f"PUT {path}: {reply}")

    await asyncio.gather(*(write() for _ in range(WRITERS)))


def heaps(bench: Bench, options: argparse.Namespace) -> Figures:
    size = options.mb * MB // options.heaps
    asyncio.run(fill(bench.node, "/v1/heaps", range(options.heaps), size))
    figures: Figures = {}
    for name, flags in COPY_FLAGS.items():
        with software_hashing(options.mb * MB, HASH_PASSES):
            figures |= bench.copy(name, flags)
    figures |= bench.backup("first", *bench.repository)
    for name, flags in COPY_FLAGS.items():
        figures |= bench.copy(f"plain_{name}", flags)
        for copy in (name, f"plain_{name}"):
            figures[f"first_over_{copy}"] = figures["first_s"] / figures[f"{copy}_s"]

    changed = range(0, options.heaps, 100)
    asyncio.run(fill(bench.node, "/v1/heaps", changed, size))
    with Proxy(bench.server.port) as proxy:
        figures |= bench.backup("second", *bench.repository, RCLONE_CONFIG_S3_ENDPOINT=proxy.url)
    if proxy.sent < len(changed) * size:
        raise NodeFailure(f"the proxy has counted only {proxy.sent} bytes, fewer than have changed")
    snapshots = json.loads(bench.server.rclone("lsjson", f"{bench.repository[1]}/snapshots"))
    snapshot = max(snapshots, key=lambda entry: entry["Name"])["Size"]
    figures |= {
        "second_snapshot_mb": snapshot / MB,
        "second_sent_mb": proxy.sent / MB,
        "second_received_mb": proxy.received / MB,
        "second_beyond_snapshot_percent": 100 * (proxy.sent + proxy.received - snapshot) / (options.heaps * size),
    }
    figures |= bench.measure("verify", [bench.programs.raftctl, "verify", *bench.repository])
    return figures | bench.backup_to_file()


def keys(bench: Bench, options: argparse.Namespace) -> Figures:
    asyncio.run(fill(bench.node, "/v1/kv", range(options.keys_mb * MB // options.value_bytes), options.value_bytes))
    return bench.backup("first", *bench.repository) | bench.backup_to_file()


PARTS = {"heaps": heaps, "keys": keys}


@contextmanager
def new_bench(programs: Programs, options: argparse.Namespace) -> Iterator[Bench]:
    """Its folder remains after a failure."""
    folder = fresh_folder("backup")
    flags = ["--peers", "", f"--max-state-size={2 * options.keys_mb + 1024}MiB"]
    with S3Server(folder / "s3", options.s3) as server, Cluster.on_free_ports(programs, folder, flags, 1) as cluster:
        cluster.start()
        yield Bench(programs, cluster.nodes[0], server, folder)
    shutil.rmtree(folder)


def main() -> int:
    options = parse()
    programs = Programs.find()
    results = json.loads(options.out.read_text()) if options.out.exists() else {}
    exceeded = []
    for part in options.parts or PARTS:
        with new_bench(programs, options) as bench:
            figures = PARTS[part](bench, options)
        exceeded += report(part, figures)
        sizes = ("mb", "heaps") if part == "heaps" else ("keys_mb", "value_bytes")
        results[part] = {name: getattr(options, name) for name in (*sizes, "s3")} | {
            "processors": os.cpu_count(),
            "sha_instructions": has_sha_instructions(),
            "raftd": children.first_line(programs.raftd, "--version"),
            "rclone": children.first_line("rclone", "version"),
            "results": {name: round(value, 3) for name, value in figures.items()},
        }
        files.replace(options.out, json.dumps(results, indent=1) + "\n")
    print("\n".join(exceeded) or "all results are within their limits")
    return 1 if exceeded else 0


def report(part: str, figures: Figures) -> list[str]:
    """Prints the figures, and returns a line for each that exceeds its limit."""
    rows = [[name, f"{value:.2f}", str(LIMITS.get(name, ""))] for name, value in figures.items()]
    print(table([[part, "result", "limit"], *rows]), end="\n\n", flush=True)
    return [
        f"EXCEEDED: {part}: {name} is {value:.2f}, more than {LIMITS[name]}"
        for name, value in figures.items()
        if value > LIMITS.get(name, value)
    ]


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{', '.join(PARTS)} (default: all)")
    parser.add_argument("--mb", type=int, default=2000, metavar="N", help="of all heaps (default: 2000)")
    parser.add_argument("--heaps", type=int, default=20_000, metavar="N", help="(default: 20000)")
    parser.add_argument("--keys-mb", type=int, default=2000, metavar="N", help="of all values (default: 2000)")
    parser.add_argument("--value-bytes", type=int, default=4000, metavar="N", help="of one value (default: 4000)")
    parser.add_argument("--s3", choices=KINDS, default="minio", help="(default: minio, from MINIO_BINARY or PATH)")
    parser.add_argument("--out", type=Path, default=RESULTS, metavar="FILE", help="(default: in .build)")
    options = parser.parse_args()
    if unknown := set(options.parts) - set(PARTS):
        parser.error(f"there is no part {min(unknown)}")
    if min(options.mb, options.heaps, options.keys_mb, options.value_bytes) < 1:
        parser.error("sizes must be positive")
    return options


if __name__ == "__main__":
    run(main)
