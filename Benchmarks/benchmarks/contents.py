"""Usage: scripts/measure contents [PART…] [--mb N] [--seconds S] [--runs N] [--out FILE]

The contents of heaps on this machine. `large`: one upload to three nodes beside three processes that write and sync;
one read beside openssl and nginx. `small`: heaps of 5 KB a second, beside keys. `neighbours`: puts beside uploads, and
beside other processes that write as much. The parts that ran replace theirs in FILE. Exit status 1 when a median breaks
its bound, or uploads cause an election.
In `large`, `plain_write` only writes and fsyncs, and has no bound. `three_writers` also includes as much hashing as the
nodes do, on a CPU without SHA instructions.
"""

import argparse
import json
import math
import os
from pathlib import Path

from testbed import children, files
from testbed.figures import median, table
from testbed.programs import REPOSITORY, Programs
from testbed.running import Arguments, run
from testbed.streams import MB

from benchmarks.bulk.bench import Bench, Figures
from benchmarks.bulk.large import large_heap
from benchmarks.bulk.neighbours import neighbours
from benchmarks.bulk.small import small_objects
from benchmarks.hashing import has_sha_instructions

PARTS = {"large": large_heap, "small": small_objects, "neighbours": neighbours}
BOUNDS = {
    "upload_over_three_writers": (0.5, math.inf),
    "read_over_openssl": (0.5, math.inf),
    "p99_uploads_over_writers": (0.0, 1.5),
    "usual_p99_uploads_over_writers": (0.0, 1.5),
}
RESULTS = REPOSITORY / ".build" / "contents.json"


def main() -> int:
    options = parse()
    bench = Bench(Programs.find(), options.mb * MB, options.seconds)
    setting = {name: getattr(options, name) for name in ("mb", "seconds")} | {
        "processors": os.cpu_count(),
        "sha_instructions": has_sha_instructions(),
        "raftd": children.first_line(bench.programs.raftd, "--version"),
    }
    results = json.loads(options.out.read_text()) if options.out.exists() else {}
    broken = []
    for part in options.parts or PARTS:
        runs = [PARTS[part](bench) for _ in range(options.runs)]
        broken += report(part, runs)
        results[part] = setting | {"runs": {name: [round(each[name], 3) for each in runs] for name in runs[0]}}
        files.replace(options.out, json.dumps(results, indent=1) + "\n")
    print("\n".join(broken) or "all bounds hold")
    return 1 if broken else 0


def report(part: str, runs: list[Figures]) -> list[str]:
    """Prints the figures; the bounds that they break."""
    rows, broken = [[part, "median", "least", "most"]], []
    for name in runs[0]:
        values = [each[name] for each in runs]
        rows.append([name, *(f"{value:.2f}" for value in (median(values), min(values), max(values)))])
        least, most = BOUNDS.get(name, (0.0, math.inf))
        if not least <= median(values) <= most:
            broken.append(f"BROKEN: {name} is {median(values):.2f}, not {least} to {most}")
    if any(each.get("elections") for each in runs):
        broken.append("BROKEN: there were elections beside the uploads")
    print(table(rows), end="\n\n", flush=True)
    return broken


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{', '.join(PARTS)} (default: all)")
    parser.add_argument("--mb", type=int, default=1000, metavar="N", help="of the large heap (default: 1000)")
    parser.add_argument("--seconds", type=float, default=4, metavar="S", help="of a load (default: 4)")
    parser.add_argument("--runs", type=int, default=3, metavar="N", help="of each part (default: 3)")
    parser.add_argument("--out", type=Path, default=RESULTS, metavar="FILE", help="(default: in .build)")
    options = parser.parse_args()
    if unknown := set(options.parts) - set(PARTS):
        parser.error(f"there is no part {min(unknown)}")
    return options


if __name__ == "__main__":
    run(main)
