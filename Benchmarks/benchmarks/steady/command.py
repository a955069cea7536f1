"""Usage: scripts/measure steady [--systems SYSTEM...] [--rounds N] [--record] [OPTION...]

The latency of 1 KiB puts at a fixed rate, on three nodes of raftd, of etcd and of NATS JetStream. Then raftd runs once
without snapshots, and once with its data in /dev/shm. Latency counts from each request's scheduled time. A run
continues until every node has begun and completed a snapshot, and lasts at least as long as the first run of raftd.
docs/reference/benchmarks.md has the method. The data is stored in TMPDIR, which must be on a disk. Exit status 1 if a
request failed, a leader changed, a node lacked its snapshot after --max-seconds, or no-snapshots took one.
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

from benchmarks import records
from benchmarks.loadgen.driver import build
from benchmarks.peers import binaries
from benchmarks.peers.command import count, positive
from benchmarks.peers.rows import PEER_PROTOCOLS
from benchmarks.rounds import measure_rounds
from benchmarks.steady.trial import NO_SNAPSHOTS, TMPFS, Run, SteadyLoad, Trial, problems

VARIANTS = [NO_SNAPSHOTS, TMPFS]
"""Of raftd. They explain its latency, and have one round each."""
SYSTEMS = ["raftd", *PEER_PROTOCOLS, *VARIANTS]
FIGURES = {"p50 ms": "p50_ms", "p99 ms": "p99_ms", "max ms": "max_ms", "steal s": "steal_seconds", "MiB": "memory_mib"}
"""The field of each column."""


def main() -> int:
    options = parse()
    raftd = Programs.find().raftd
    found = {"raftd": raftd} | binaries.find(options.systems, options.binaries)
    record = records.environment(found)
    load = SteadyLoad(options.rate, options.seconds, options.max_seconds, options.keys)
    print(", ".join(map(" ".join, record["versions"].items())))
    print(markdown_head("All runs", "system", "seconds", "puts/s", *FIGURES, "snapshots, leader first"), flush=True)
    with TemporaryDirectory(prefix="raftd-loadgen-") as folder:
        run_once = partial(measure, Trial(found | dict.fromkeys(VARIANTS, raftd), build(Path(folder)), load))
        compared = [name for name in found if name in options.systems]
        runs, failures = measure_rounds(compared, options.rounds, run_once, problems)
        variants = [name for name in VARIANTS if name in options.systems]
        variant_runs, variant_failures = measure_rounds(variants, 1, run_once, problems)
    runs |= variant_runs
    failures += variant_failures
    print_medians(runs)
    if options.record:
        results = {system: list(map(asdict, rounds)) for system, rounds in runs.items()}
        records.write(options.record, record | {"problems": failures, "load": asdict(load), "runs": results})
    if failures:
        print("\nProblems:", *failures, sep="\n- ")
    return 1 if failures else 0


def measure(trial: Trial, name: str) -> Run:
    result = trial.run(name)
    cells = [f"{result.seconds:.0f}", f"{result.succeeded / result.seconds:,.0f}", *figures([result])]
    print(markdown_row(name, *cells, ", ".join(map(str, result.snapshots))), flush=True)
    return result


def figures(rounds: list[Run]) -> list[str]:
    return [f"{median(getattr(each, field) for each in rounds):,.1f}" for field in FIGURES.values()]


def print_medians(runs: dict[str, list[Run]]) -> None:
    tails = {name: median(each.p99_ms for each in rounds) for name, rounds in runs.items()}
    best_peer = min((tail for name, tail in tails.items() if name in PEER_PROTOCOLS), default=None)
    print(markdown_head("Medians", "system", *FIGURES, "p99 / best peer", f"p99 / {NO_SNAPSHOTS}"))
    for name, rounds in runs.items():
        ratios = [f"{tails[name] / other:.2f}" if other else "" for other in (best_peer, tails.get(NO_SNAPSHOTS))]
        print(markdown_row(name, *figures(rounds), *ratios))


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    add = parser.add_argument
    add("--systems", nargs="+", choices=SYSTEMS, default=SYSTEMS, help="(default: all)")
    add("--rounds", type=count, default=3, metavar="N", help="(default: 3)")
    add("--rate", type=count, default=4000, metavar="N", help="puts a second (default: 4,000)")
    add("--seconds", type=positive, default=55, metavar="S", help="the minimum of a run (default: 55)")
    add("--max-seconds", type=positive, default=120, metavar="S", help="the maximum of a run (default: 120)")
    add("--keys", type=count, default=200_000, metavar="N", help="(default: 200,000)")
    add("--binaries", type=Path, metavar="FOLDER", help="that has the peers (default: as scripts/measure peers)")
    records.add_option(parser, "steady")
    options = parser.parse_args()
    if options.seconds > options.max_seconds:
        parser.error(f"--seconds exceeds the maximum of {options.max_seconds:g}: raise --max-seconds")
    is_comparison = "raftd" in options.systems and PEER_PROTOCOLS.keys() & options.systems
    if options.record and not is_comparison:
        parser.error("--record is for the chart, which needs raftd and a peer in --systems")
    return options


if __name__ == "__main__":
    run(main)
