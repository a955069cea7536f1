"""Usage: scripts/measure/steady [--systems SYSTEM...] [--rounds N] [--large] [--record] [OPTION...]

The latency of 1 KiB puts at a fixed rate, on three nodes of raftd, of raftd without snapshots, of etcd and of NATS
JetStream. Latency counts from each request's scheduled time. A run continues until every node has begun and completed
two snapshots, and lasts at least as long as the first run of raftd. docs/benchmarks/README.md has the method.
The data is stored in TMPDIR, which must be on a disk. Exit status 1 if a request failed, a leader changed, a node
lacked its two snapshots after --max-seconds, or no-snapshots took one.
"""

import argparse
from dataclasses import asdict
from functools import partial
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

from testbed.figures import markdown_head, markdown_row
from testbed.programs import Programs
from testbed.running import Arguments, run

from benchmarks import baseline, comparisons, records
from benchmarks.loadgen.driver import build
from benchmarks.peers import binaries
from benchmarks.peers.command import count, positive
from benchmarks.peers.report import environment
from benchmarks.peers.rows import PEER_PROTOCOLS
from benchmarks.rounds import measure_rounds
from benchmarks.steady.trial import NO_SNAPSHOTS, Run, SteadyLoad, Trial, problems

SYSTEMS = ["raftd", NO_SNAPSHOTS, *PEER_PROTOCOLS]
LARGE_FACTOR = 5
MAX_SECONDS = 120
LATENCIES = {"p50 ms": "p50_ms", "p99 ms": "p99_ms", "max ms": "max_ms"}
"""The field of each column."""


def main() -> int:
    options = parse()
    found = {name: Programs.find().raftd for name in options.systems if name not in PEER_PROTOCOLS}
    found |= baseline.binaries(options) | binaries.find(options.systems, options.binaries)
    record = environment(found)
    keys = options.keys * (LARGE_FACTOR if options.large else 1)
    load = SteadyLoad(options.rate, options.seconds, options.max_seconds, keys, options.large)
    print(", ".join(map(" ".join, record["versions"].items())))
    print(markdown_head("All runs", "system", "seconds", "puts/s", *LATENCIES, "snapshots, leader first"), flush=True)
    with TemporaryDirectory(prefix="raftd-loadgen-") as folder:
        trial = Trial(found, build(Path(folder)), load)
        raftd_first = sorted(found, key=lambda name: name != "raftd")
        runs, failures = measure_rounds(raftd_first, options.rounds, partial(measure, trial), problems)
    print_medians(runs)
    if options.record:
        name = "steady-large" if options.large else "steady"
        row = {"load": asdict(load), "runs": {system: list(map(asdict, rounds)) for system, rounds in runs.items()}}
        record |= {"problems": [f"{name}, {failure}" for failure in failures], "rows": {name: row}}
        records.write(options.record, record)
    if failures:
        print("\nProblems:", *failures, sep="\n- ")
    return 1 if failures else 0


def measure(trial: Trial, name: str) -> Run:
    result = trial.run(name)
    cells = [f"{result.seconds:.0f}", f"{result.succeeded / result.seconds:,.0f}", *latencies([result])]
    print(markdown_row(name, *cells, ", ".join(map(str, result.snapshots))), flush=True)
    return result


def latencies(rounds: list[Run]) -> list[str]:
    return [f"{median(getattr(each, field) for each in rounds):,.1f}" for field in LATENCIES.values()]


def print_medians(runs: dict[str, list[Run]]) -> None:
    tails = {name: median(each.p99_ms for each in rounds) for name, rounds in runs.items()}
    best_peer = min((tail for name, tail in tails.items() if name in PEER_PROTOCOLS), default=None)
    print(markdown_head("Medians", "system", *LATENCIES, "p99 / best peer", f"p99 / {NO_SNAPSHOTS}"))
    for name, rounds in runs.items():
        ratios = [f"{tails[name] / other:.2f}" if other else "" for other in (best_peer, tails.get(NO_SNAPSHOTS))]
        print(markdown_row(name, *latencies(rounds), *ratios))


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    add = parser.add_argument
    add("--systems", nargs="+", choices=SYSTEMS, default=SYSTEMS, help="(default: all)")
    add("--rounds", type=count, default=3, metavar="N", help="(default: 3)")
    add("--rate", type=count, default=4000, metavar="N", help="puts a second (default: 4,000)")
    add("--seconds", type=positive, default=55, metavar="S", help="the minimum of a run (default: 55)")
    add(
        "--max-seconds",
        type=positive,
        metavar="S",
        help=f"the maximum of a run (default: {MAX_SECONDS}; with --large, {LARGE_FACTOR * MAX_SECONDS})",
    )
    add("--keys", type=count, default=200_000, metavar="N", help="(default: 200,000)")
    add("--large", action="store_true", help=f"preloads {LARGE_FACTOR} times the keys")
    add("--binaries", type=Path, metavar="FOLDER", help="that has the peers (default: as scripts/measure/peers)")
    baseline.add_option(parser)
    comparisons.add_record_option(parser, "steady")
    options = parser.parse_args()
    options.max_seconds = options.max_seconds or MAX_SECONDS * (LARGE_FACTOR if options.large else 1)
    if options.seconds > options.max_seconds:
        parser.error(f"--seconds exceeds the maximum of {options.max_seconds:g}: raise --max-seconds")
    is_comparison = "raftd" in options.systems and PEER_PROTOCOLS.keys() & options.systems
    if options.record and not options.large and not is_comparison:
        parser.error("--record needs raftd and a peer for the chart: add them to --systems")
    return options


if __name__ == "__main__":
    run(main)
