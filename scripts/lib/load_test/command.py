"""Usage: scripts/loadtest [--endpoints LIST | --kill-leader] [OPTION]...

Finds the highest rate that the cluster sustains: doubles the load until the backlog grows, and then bisects. Each step
verifies every acknowledged write on every node, and deletes its data. Writes the results as JSON and as an HTML report.
Exit status 1 if a write is missing, duplicated or out of order, a node cannot be verified, or the cluster becomes full.
RAFTD_BIN_DIR names a folder with the binaries; without it, they are built.
"""

import argparse
import json
import math
import os
import shutil
import sys
import tempfile
from contextlib import suppress
from pathlib import Path

from testbed.cluster import Cluster
from testbed.node import NodeFailure
from testbed.programs import REPOSITORY, Programs, find_programs
from testbed.running import Arguments, run

from . import report
from .driver import MAX_OPERATIONS, Driver, Stopped
from .results import Results
from .steps import add_options
from .workload import DEFAULT_READS, DEFAULT_SESSIONS, NAMES

STEPS = 12
STEPS_WITH_OBJECTIVE = 16
TIMING_VARIABLES = {"RAFTD_HEARTBEAT_INTERVAL", "RAFTD_ELECTION_TIMEOUT_MIN", "RAFTD_ELECTION_TIMEOUT_MAX"}


def main() -> int:
    options = parse()
    binaries = find_binaries("raftctl") if options.endpoints else find_binaries("raftd", "raftctl")
    driver = Driver(binaries[-1], options)
    results = driver.results
    status = 0
    try:
        if options.endpoints:
            print(f"Loading the cluster at {options.endpoints}.", flush=True)
            driver.raise_load(options.endpoints)
        else:
            load_own_nodes(driver, Programs(*binaries), options.kill_leader)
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


def load_own_nodes(driver: Driver, programs: Programs, kills_leader: bool) -> None:
    # The shell's settings may belong to a real cluster.
    for name in os.environ.keys() - TIMING_VARIABLES:
        if name.startswith(("RAFTD_", "RAFTCTL_")):
            del os.environ[name]
    with (
        tempfile.TemporaryDirectory(prefix="raftd-loadtest-") as data,
        Cluster.on_free_ports(programs, Path(data)) as cluster,
    ):
        print(f"Starting three nodes in {data}. To load a running cluster instead, pass --endpoints.", flush=True)
        cluster.start()
        cluster.wait_upgraded()
        driver.raise_load(cluster.endpoints)
        if kills_leader:
            driver.fail_over(cluster)


def save(results: Results, folder: Path) -> None:
    for suffix, text in [("json", json.dumps(results.json, indent=2)), ("html", report.page(results))]:
        path = folder / f"loadtest-{results.started:%Y%m%d-%H%M%S}.{suffix}"
        try:
            path.write_text(text + "\n", encoding="utf-8")
        except OSError as error:
            sys.exit(f"scripts/loadtest: cannot write {path}: {error.strerror}. Choose another --output-dir.")
        print(f"Wrote {path}")


def milliseconds(text: str) -> float:
    with suppress(ValueError):
        if 0 < (value := float(text.removesuffix("ms"))) < math.inf:
            return value
    raise argparse.ArgumentTypeError(f"expected a positive number of milliseconds, such as 20, not {text!r}")


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument(
        "--endpoints",
        metavar="LIST",
        help="addresses of a running cluster, with RAFTCTL_CA and RAFTCTL_TOKEN_FILE if it is secured "
        "(default: start three nodes)",
    )
    parser.add_argument("--kill-leader", action="store_true", help="add a step that kills the leader; own nodes only")
    parser.add_argument(
        "--workload",
        choices=NAMES,
        help="puts of keys; puts mixed with linearizable reads; or agents' turns, which each append a step with heap "
        "tags to a session log and read its tail (default: puts, or mixed with --reads)",
    )
    parser.add_argument("--reads", type=int, metavar="PERCENT", help=f"of mixed (default: {DEFAULT_READS})")
    parser.add_argument("--sessions", type=int, metavar="N", help=f"logs of sessions (default: {DEFAULT_SESSIONS})")
    parser.add_argument(
        "--max-p99",
        type=milliseconds,
        metavar="MS",
        help=f"also find the highest rate with this p99 latency; --steps is then {STEPS_WITH_OBJECTIVE} by default",
    )
    add_options(parser, steps=STEPS)
    # Released programs may abbreviate --steps so, which --sessions would make ambiguous.
    parser.add_argument("--s", type=int, dest="steps", help=argparse.SUPPRESS)
    parser.add_argument("--value-size", type=int, default=256, metavar="N", help="bytes per value (default: 256)")
    parser.add_argument("--output-dir", type=Path, default=Path(), metavar="DIR", help="for the results (default: .)")
    options = parser.parse_args(namespace=argparse.Namespace(steps=None))
    if options.steps is None:
        options.steps = STEPS_WITH_OBJECTIVE if options.max_p99 else STEPS

    if options.endpoints == "":
        parser.error("--endpoints is empty: give HOST:PORT, or omit it to start three nodes")
    if options.endpoints and options.kill_leader:
        parser.error("--kill-leader works only on the test's own nodes: omit it or --endpoints")
    if options.reads is not None and options.workload in ("puts", "sessions"):
        parser.error(f"--workload {options.workload} has no --reads: omit it, or give --workload mixed")
    if options.sessions is not None and options.workload != "sessions":
        parser.error("--sessions needs --workload sessions")
    for flag, value, low, high in [
        ("--duration", options.duration, 1, 86_400),
        ("--from", options.start, 1, MAX_OPERATIONS // max(options.duration, 1)),
        ("--steps", options.steps, 1, 100),
        ("--connections", options.connections, 1, 10_000),
        ("--value-size", options.value_size, 24, 1 << 20),
        ("--reads", options.reads, 1, 99),
        ("--sessions", options.sessions, 1, 1_000_000),
    ]:
        if value is not None and not low <= value <= high:
            parser.error(f"{flag} must be {low} to {high}, not {value}")
    try:
        options.output_dir.mkdir(parents=True, exist_ok=True)
        tempfile.TemporaryFile(dir=options.output_dir).close()
    except OSError as error:
        parser.error(f"cannot write to {options.output_dir.absolute()}: {error.strerror}. Choose another --output-dir")
    return options


if __name__ == "__main__":
    run(main)
