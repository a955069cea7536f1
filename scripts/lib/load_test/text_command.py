"""Usage: scripts/measure/loadtest [--endpoints LIST] [--from RATE] [--steps N] [--duration TIME]

Loads a running cluster by steps, each of twice the rate of the one before, and says where it saturates: where less than
95 % of what is offered is acknowledged, or the 99th percentile exceeds ten times that of the first step. Each step
checks that every acknowledged write is on every node; exit status 1 if one is missing.
"""

import argparse
import json
import subprocess
import sys

from testbed.programs import Programs
from testbed.running import Arguments, run

from load_test.steps import HEAD, Step, add_options, bench_command


def saturation(step: Step, first: Step) -> str | None:
    """The reason why the step's load is too much; None when it is not."""
    if step.achieved < 0.95 * step.offered:
        return f"{step.achieved:.0f} of {step.offered} puts a second are acknowledged"
    if step.p99 > 10 * first.p99:
        return (
            f"the 99th percentile is {step.p99:.2f} ms, {step.p99 / first.p99:.0f} times that at "
            f"{first.offered} a second"
        )
    return None


def main() -> int:
    options = parse()
    programs = Programs.find()
    print(HEAD, flush=True)
    first = None
    for number in range(options.steps):
        step = measure(programs, options, options.start << number)
        print(step, flush=True)
        first = first or step
        if reason := saturation(step, first):
            print(f"saturated at {step.offered} puts a second: {reason}")
            return 0
    print(f"not saturated at {options.start << (options.steps - 1)} puts a second; go on with more --steps")
    return 0


def measure(programs: Programs, options: argparse.Namespace, rate: int) -> Step:
    command = bench_command(programs.raftctl, options.endpoints, options, rate)
    bench = subprocess.run(command, stdout=subprocess.PIPE, text=True)
    if bench.returncode != 0:
        print(bench.stdout)
        sys.exit(bench.returncode)
    return Step(json.loads(bench.stdout))


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument(
        "--endpoints", default="127.0.0.1:7001", metavar="LIST", help="cluster addresses (default: 127.0.0.1:7001)"
    )
    add_options(parser, steps=10)
    return parser.parse_args()


if __name__ == "__main__":
    run(main)
