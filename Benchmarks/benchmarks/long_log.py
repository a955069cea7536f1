"""Usage: scripts/measure/long-log [--days N] [--segments N] [--out FILE]

The cost of `raftctl undo` and of a shipper's takeover, through rclone, in a local repository with a long history.
The old segments and their lists are only names, and the old backups only manifests. The segments since the last
backup are real, and take a second each to ship. CPU time includes rclone, and memory is the sum of the peaks of raftctl
and its largest rclone. Exit status 1 when a result exceeds its limit.
"""

import argparse
import hashlib
import json
import os
import resource
import shutil
import time
from contextlib import ExitStack
from datetime import UTC, datetime
from pathlib import Path

from testbed import children, files
from testbed.cluster import Cluster
from testbed.figures import table
from testbed.node import NodeFailure
from testbed.programs import REPOSITORY, Programs
from testbed.running import Arguments, fresh_folder, run
from testbed.support.continuous import Data, Operator, wait_restorable

from benchmarks.backup import SAMPLE_SECONDS, Figures, peak_memory

INTERVAL_MS, SEGMENTS_PER_LIST, SEGMENTS_PER_BACKUP = 5000, 360, 720
LINKS_PER_FILE = 50_000
LIMITS = {"cpu_s": 10.0, "mib": 200.0}
TIMEOUT_SECONDS = 1800
RESULTS = REPOSITORY / "docs" / "benchmarks" / "long-log.json"


def add_history(repository: Path, days: int) -> None:
    """Adds an earlier chain of the same cluster, which ended a day ago."""
    manifest = json.loads(next((repository / "backups").iterdir()).read_text().splitlines()[0])
    manifest.pop("origin", None)
    cluster = manifest["id"].split("_")[2]
    chain = manifest["chain"] - (days + 1) * 86_400_000
    (repository / "lists").mkdir(exist_ok=True)
    for number in range(days * 86_400_000 // INTERVAL_MS):
        moment = chain + number * INTERVAL_MS
        empty = repository.parent / f"empty-{number // LINKS_PER_FILE}"
        if number % LINKS_PER_FILE == 0:
            empty.touch()
        prefix = f"{cluster}_{chain}_{number + 1}"
        os.link(empty, f"{repository}/log/{prefix}_{number + 1}_{moment}_{moment}_0_{number}")
        if number % SEGMENTS_PER_LIST == 0:
            os.link(empty, f"{repository}/lists/{cluster}_{chain}_1_{number}")
        if number % SEGMENTS_PER_BACKUP == 0:
            name = f"{datetime.fromtimestamp(moment // 1000, UTC):%Y-%m-%dT%H%M%S}.000Z_1_{cluster}_{number:016x}"
            line = json.dumps(manifest | {"id": name, "chain": chain})
            (repository / "backups" / name).write_text(f"{line}\n{hashlib.sha256(line.encode()).hexdigest()}\n")


def measure(raftctl: Operator, words: list[str], expected: str) -> Figures:
    """Runs a command to its end, or a shipper until it has printed `expected`."""
    log = raftctl.folder / f"{words[0]}.log"
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    command = raftctl.command([*words, f"--repo=:local:{raftctl.repository}"])
    process = children.start(command, log, env=raftctl.environment)
    peaks: Figures = {}
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while process.poll() is None and time.monotonic() < deadline:
        for binary, mib in peak_memory(process.pid):
            peaks[binary] = max(peaks.get(binary, 0.0), mib)
        if "--follow" in words and expected in log.read_text():
            break
        time.sleep(SAMPLE_SECONDS)
    children.kill(process)
    if expected not in log.read_text():
        raise NodeFailure(f"{words[0]} failed: {log.read_text()}")
    return {"cpu_s": sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before, "mib": sum(peaks.values())}


def bench(programs: Programs, options: argparse.Namespace) -> dict[str, Figures]:
    folder = fresh_folder("long-log")
    with Cluster.on_free_ports(programs, folder, ["--peers", ""], 1) as cluster, ExitStack() as stack:
        cluster.start()
        (node,) = cluster.nodes
        raftctl, data = Operator(programs, folder, stack), Data(node)
        raftctl.connect(node)
        shipper = raftctl.follow()
        wait_restorable(node)
        for number in range(options.segments):
            data.write("chat", number)
            time.sleep(1)
        accident = data.delete("sessions/chat")
        wait_restorable(node, accident)
        shipper.close()
        add_history(raftctl.repository, options.days)
        results = {
            "undo": measure(raftctl, ["undo", str(accident)], "restored 1 conversation"),
            "takeover": measure(raftctl, ["backup", "--follow"], "shipping the log"),
        }
    shutil.rmtree(folder)
    return results


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--days", type=int, default=30, metavar="N", help="of old segments (default: 30)")
    parser.add_argument("--segments", type=int, default=720, metavar="N", help="since the last backup (default: 720)")
    parser.add_argument("--out", type=Path, default=RESULTS, metavar="FILE", help="(default: in docs/benchmarks)")
    options = parser.parse_args()
    if min(options.days, options.segments) < 1:
        parser.error("sizes must be positive")
    programs = Programs.find()
    results = bench(programs, options)
    rows = [
        [name, *(f"{figures[key]:.1f}" for key in LIMITS)] for name, figures in (results | {"limit": LIMITS}).items()
    ]
    print(table([["", *LIMITS], *rows]))
    record = {
        "days": options.days,
        "segments": options.segments,
        "raftd": children.first_line(programs.raftd, "--version"),
        "rclone": children.first_line("rclone", "version"),
        "results": {name: {key: round(figures[key], 2) for key in LIMITS} for name, figures in results.items()},
    }
    files.replace(options.out, json.dumps(record, indent=1) + "\n")
    return int(any(figures[key] > limit for figures in results.values() for key, limit in LIMITS.items()))


if __name__ == "__main__":
    run(main)
