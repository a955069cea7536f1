"""Usage: scripts/measure peers [--rows ROW...] [--binaries FOLDER] [--record] [OPTION...]

Three nodes of raftd, of etcd and of NATS JetStream, by turns on this machine, under the same load. Prints a Markdown
table of rates, latencies and CPU time per request; docs/reference/benchmarks.md describes the rows and the method. The
data is stored in TMPDIR, which must be on a disk. Without --binaries, the first run downloads etcd and NATS of Debian
unstable into .build/peers, from the machine's Debian mirror. Exit status 1 if a request failed, a leader changed, or
the long row crossed no snapshot.
"""

import argparse
import tempfile
from pathlib import Path

from testbed.programs import Programs
from testbed.running import Arguments, positive, run

from benchmarks import records
from benchmarks.loadgen.driver import build
from benchmarks.peers import binaries, report
from benchmarks.peers.results import Runs, peer_wins, problems
from benchmarks.peers.rows import ALL_SYSTEMS, ROWS, SMALL_HISTORY
from benchmarks.peers.trial import Trial
from benchmarks.rounds import measure_rounds


def main() -> int:
    options = parse()
    found = binaries.find(options.systems, options.binaries)
    if "raftd" in options.systems:
        found = {"raftd": Programs.find().raftd} | found
    record = records.environment(found) | {"problems": [], "rows": {}}
    if "raftd" in found:
        found[SMALL_HISTORY] = found["raftd"]
    print(", ".join(map(" ".join, record["versions"].items())), report.TABLE_HEAD, sep="\n\n", flush=True)
    results: dict[str, Runs] = {}
    with tempfile.TemporaryDirectory(prefix="raftd-loadgen-") as folder:
        generator = build(Path(folder))
        for name in options.rows:
            row = ROWS[name]
            seconds = None if row.crosses_snapshots else options.seconds
            trial = Trial(found, generator, row, seconds, options.long_requests)
            results[name], failures = measure_row(trial, options.rounds)
            for line in report.table_lines(name, results[name]):
                print(line, flush=True)
            record["rows"][name] = report.row_record(row, seconds, results[name])
            record["problems"] += [f"{name}, {failure}" for failure in failures]
    if options.record:
        records.write(options.record, record)
    wins = [f"{name}: {win}" for name, runs in results.items() for win in peer_wins(runs)]
    for title, lines in {"A peer is ahead": wins, "Problems": record["problems"]}.items():
        if lines:
            print(f"\n{title}:", *lines, sep="\n- ")
    return 1 if record["problems"] else 0


def measure_row(trial: Trial, rounds: int) -> tuple[Runs, list[str]]:
    """The runs that yielded figures, and all problems."""
    systems = [system for system in trial.row.systems if system in trial.binaries]
    return measure_rounds(systems, rounds, trial.run, lambda _, result: problems(trial.row, result))


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    add = parser.add_argument
    add("--rows", nargs="+", choices=ROWS, default=ROWS, metavar="ROW", help=f"of {', '.join(ROWS)} (default: all)")
    add("--systems", nargs="+", choices=ALL_SYSTEMS, default=ALL_SYSTEMS, help="(default: all)")
    add("--rounds", type=count, default=3, metavar="N", help="of each row (default: 3)")
    add("--seconds", type=positive, default=3, metavar="S", help="of each run (default: 3)")
    add("--long-requests", type=count, default=600_000, metavar="N", help="of the long row (default: 600,000)")
    add("--binaries", type=Path, metavar="FOLDER", help="that has etcd and nats-server")
    records.add_option(parser, "peers")
    options = parser.parse_args()
    if options.record and not set(options.systems) > {"raftd"}:
        parser.error("--record needs raftd and a peer for the chart: add them to --systems")
    options.rows = [name for name in ROWS if name in options.rows]
    return options


def count(text: str) -> int:
    positive(text)
    return int(text)


if __name__ == "__main__":
    run(main)
