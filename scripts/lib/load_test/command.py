"""Usage: scripts/loadtest [--endpoints LIST | [--kill-leader] [--join-leave]] [OPTION]...

Finds the highest rate that the cluster sustains: doubles the load until the backlog grows, and then bisects. Each step
verifies every acknowledged write on every node, and deletes its data. Writes the results as JSON and as an HTML report.
Exit status 1 if a write is missing, duplicated or out of order, a node cannot be verified, or the cluster becomes full.
RAFTD_BIN_DIR names a folder with the binaries; without it, they are built.
"""

import argparse
import json
import os
import shutil
import sys
import tempfile
from pathlib import Path

from testbed.cluster import Cluster
from testbed.node import NodeFailure
from testbed.programs import REPOSITORY, Programs, find_programs
from testbed.running import run

from . import report
from .driver import Driver, Stopped
from .membership import FOUNDERS, SPARES, founders
from .options import parse
from .results import Results

TIMING_VARIABLES = {"RAFTD_HEARTBEAT_INTERVAL", "RAFTD_ELECTION_TIMEOUT_MIN", "RAFTD_ELECTION_TIMEOUT_MAX"}


def main() -> int:
    options = parse(__doc__)
    binaries = find_binaries("raftctl") if options.endpoints else find_binaries("raftd", "raftctl")
    driver = Driver(binaries[-1], options)
    results = driver.results
    status = 0
    try:
        if options.endpoints:
            print(f"Loading the cluster at {options.endpoints}.", flush=True)
            driver.raise_load(options.endpoints)
        else:
            load_own_nodes(driver, Programs(*binaries), options)
    except Stopped as stopped:
        results.problems += stopped.problems
        status = stopped.status
    except NodeFailure as failure:
        # Ctrl-C also reaches a node that has been forked, but has not left this process group yet.
        results.problems.append("Interrupted." if driver.interrupted_status else str(failure))
        status = driver.interrupted_status or 1

    for finding in results.findings:
        print(finding, flush=True)
    for problem in results.problems:
        print(f"scripts/loadtest: {problem}", file=sys.stderr)
    if results.steps or results.failed:
        save(results, options.output_dir)
    return status


def find_binaries(*names: str) -> list[Path]:
    """A user who cannot build takes the existing build."""
    built = REPOSITORY / ".build/release"
    if built.exists() and not (shutil.which("swift") and os.access(built, os.W_OK)):
        os.environ.setdefault("RAFTD_BIN_DIR", str(built))
    return find_programs(*names)


def load_own_nodes(driver: Driver, programs: Programs, options: argparse.Namespace) -> None:
    # The shell's settings may belong to a real cluster.
    for name in os.environ.keys() - TIMING_VARIABLES:
        if name.startswith(("RAFTD_", "RAFTCTL_")):
            del os.environ[name]
    with (
        tempfile.TemporaryDirectory(prefix="raftd-loadtest-") as data,
        Cluster.on_free_ports(programs, Path(data), count=FOUNDERS + SPARES, founders=FOUNDERS) as cluster,
    ):
        print(f"Starting three nodes in {data}. To load a running cluster instead, pass --endpoints.", flush=True)
        cluster.start(cluster.nodes[:FOUNDERS])
        driver.raise_load(founders(cluster))
        if options.kill_leader:
            driver.fail_over(cluster)
        if options.join_leave:
            driver.resize(cluster)


def save(results: Results, folder: Path) -> None:
    for suffix, text in [("json", json.dumps(results.json, indent=2)), ("html", report.page(results))]:
        path = folder / f"loadtest-{results.started:%Y%m%d-%H%M%S}.{suffix}"
        try:
            path.write_text(text + "\n", encoding="utf-8")
        except OSError as error:
            sys.exit(f"scripts/loadtest: cannot write {path}: {error.strerror}. Choose another --output-dir.")
        print(f"Wrote {path}")


if __name__ == "__main__":
    run(main)
