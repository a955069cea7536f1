"""Usage: scripts/prove stalls [--short] [--seed N] [--only PATTERN] [--list] [--nodes N] [--keys N] ...

Sends the most expensive legal requests of every route, MCP tool and etcd method to nodes with a large state and a
memory cap. Exit status 1 if a row of raftd's tables has no case, a turn of an event loop takes more than 150 ms of CPU
time, ten times the size takes more than 30 times the CPU time, a request has an unexpected outcome, a node aborts, or
the long run has an election.
"""

import argparse
import asyncio
import dataclasses
import gc
import random
import re
import resource

from testbed.programs import Programs
from testbed.running import Arguments, conclude, fresh_folder, run

from tools.stalls import report, state, tables
from tools.stalls.case import Case
from tools.stalls.cases import ALL
from tools.stalls.runner import Runner

SAMPLE = 12
SIZES = ("nodes", "keys", "heaps", "watches")


def main() -> int:
    options = parse()
    if options.list:
        print("\n".join(f"{case.name:42} {', '.join(case.covers)}".rstrip() for case in options.cases))
        print("\n".join(f"exempt: {row}: {reason}" for row, reason in tables.EXEMPT.items()))
        return 0
    overrides = {name: getattr(options, name) for name in SIZES if getattr(options, name) is not None}
    scale = dataclasses.replace(state.SHORT if options.short else state.LONG, **overrides)
    cases = sample(options.seed) if options.short and options.only is None else options.cases
    print(
        f"seed {options.seed}: {len(cases)} of {len(ALL)} cases; nodes: {scale.nodes}, capped at "
        f"{scale.memory_cap >> 20} MiB each; {scale.keys} keys of {scale.value_bytes} bytes, {scale.heaps} heaps, "
        f"{scale.watches} watches"
    )
    violations = tables.coverage_problems({row for case in ALL for row in case.covers})
    print("\n".join([*(f"VIOLATION: {violation}" for violation in violations), report.HEADING]), flush=True)

    # Thousands of connections, for this process and the nodes.
    descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    # Cases hold many small objects, which frequent collections would only rescan.
    gc.set_threshold(100_000)
    programs = Programs.find()
    folder = fresh_folder("stalls")
    runner = Runner(programs, folder, scale, options.seed, options.turn_limit)
    asyncio.run(runner.run(cases))
    print("\n".join(report.summary(runner.results)))
    return conclude(folder, violations + [each for result in runner.results for each in result.violations])


def sample(seed: int) -> list[Case]:
    chosen = random.Random(seed).sample([case for case in ALL if not case.is_slow], SAMPLE)
    return [case for case in ALL if case in chosen]


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument("--short", action="store_true", help=f"one node, a small state, and {SAMPLE} sampled cases")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32), metavar="N", help="(default: random)")
    parser.add_argument("--only", type=re.compile, metavar="PATTERN", help="all cases whose names match this regex")
    parser.add_argument("--turn-limit", type=int, default=150, metavar="MS", help="the longest turn (default: 150)")
    parser.add_argument("--list", action="store_true", help="print the cases and the rows that they cover")
    for name in SIZES:
        defaults = f"(default: {getattr(state.LONG, name)}; short: {getattr(state.SHORT, name)})"
        parser.add_argument(f"--{name}", type=int, metavar="N", help=defaults)
    options = parser.parse_args()
    options.cases = [case for case in ALL if options.only is None or options.only.search(case.name)]
    if not options.cases:
        parser.error("no case matches; --list prints all")
    if any(size is not None and size < 1 for size in (options.nodes, options.keys, options.heaps)):
        parser.error("--nodes, --keys and --heaps must be at least 1")
    return options


if __name__ == "__main__":
    run(main)
