"""Usage: scripts/prove sim [--seed N] [--runs K] [--minutes M] [--nodes N-M] [--state FILE] [--jobs J] [--skip LIST]
[--minimise]

Runs clusters of real replicas in one thread each, under a virtual clock, network and disks, with everything that can go
wrong as each seed plans it, and checks their promises after every turn. Exit status 1 if a promise is broken, with the
command that has it again, or if many seeds never met a kind of fault. Goes on where it was with --state.
"""

import argparse
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from testbed.programs import find_simulator
from testbed.running import Arguments, run

from tools.sim.minimise import Minimiser, ranges
from tools.sim.report import never_met, table
from tools.sim.simulator import Failure, Simulator
from tools.sim.state import State

SEEDS_AT_ONCE = 10
"""So many does one process run before what it found is kept."""


def main() -> int:
    options = parse()
    simulator = Simulator(find_simulator(), options.nodes)
    state = open_state(options)
    failure = go_on(simulator, state, options)
    if state.runs:
        print(table(state), flush=True)
    if failure:
        return report(simulator, failure, options)
    if missing := never_met(state):
        print(f"after {state.runs} seeds nothing is shown about: {', '.join(missing)}")
        return 1
    return 0


def open_state(options: argparse.Namespace) -> State:
    if options.state and options.state.exists():
        state = State.load(options.state)
        if state.nodes != options.nodes or options.seed not in (None, state.seed):
            sys.exit(
                f"sim: {options.state} is of seeds from {state.seed} on and --nodes {state.nodes}; name another file"
            )
        return state
    return State(seed=options.seed or 1, nodes=options.nodes)


def go_on(simulator: Simulator, state: State, options: argparse.Namespace) -> Failure | None:
    """Runs seeds until there are enough of them. Returns the first that fails."""
    began, before = time.monotonic(), state.seconds
    with ThreadPoolExecutor(options.jobs) as pool:
        while not is_done(state, options, time.monotonic() - began):
            batches = next_batches(state, options)
            results = list(pool.map(lambda batch: simulator.run(batch[0], batch[1], options.skip), batches))
            state.seconds = before + time.monotonic() - began
            for result in results:
                if isinstance(result, Failure):
                    return result
                state.add(result)
            if options.state:
                state.save(options.state)
            print(f"{state.runs} seeds done, up to {state.seed + state.runs - 1}", file=sys.stderr, flush=True)
    return None


def is_done(state: State, options: argparse.Namespace, seconds: float) -> bool:
    if options.minutes is not None and seconds >= options.minutes * 60:
        return True
    return options.runs is not None and state.runs >= options.runs


def next_batches(state: State, options: argparse.Namespace) -> list[tuple[int, int]]:
    """First seed and number of seeds for each job, in order."""
    left = options.runs - state.runs if options.runs is not None else options.jobs * SEEDS_AT_ONCE
    batches: list[tuple[int, int]] = []
    seed = state.seed + state.runs
    while left > 0 and len(batches) < options.jobs:
        count = min(SEEDS_AT_ONCE, left)
        batches.append((seed, count))
        seed, left = seed + count, left - count
    return batches


def report(simulator: Simulator, failure: Failure, options: argparse.Namespace) -> int:
    print(f"seed {failure.seed}: {failure.reason}")
    reproduce = f"scripts/prove sim --seed {failure.seed} --runs 1 --nodes {simulator.nodes}"
    print(f"reproduce: {reproduce}" + (f" --skip {options.skip}" if options.skip else ""), flush=True)
    if options.minimise:
        minimise(simulator, failure.seed, reproduce)
    return 1


def minimise(simulator: Simulator, seed: int, reproduce: str) -> None:
    plan = simulator.plan(seed)

    def skipped(kept: set[int]) -> str:
        return ranges([number for number in plan if number not in kept])

    minimiser = Minimiser(lambda kept: isinstance(simulator.run(seed, 1, skipped(kept)), Failure))
    kept = minimiser.minimise(list(plan))
    print(f"{len(kept)} of {len(plan)} faults are enough, found in {minimiser.runs} runs:")
    for number in kept:
        print(f"  {plan[number]}")
    print(f"reproduce: {reproduce} --skip {skipped(set(kept))}")


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument("--seed", type=int, metavar="N", help="the first one (default: 1)")
    parser.add_argument(
        "--runs", type=int, metavar="K", help="how many seeds in all, one run each (default: 100 without --minutes)"
    )
    parser.add_argument("--minutes", type=float, metavar="M", help="no new seeds after so long")
    parser.add_argument(
        "--nodes", default="5-7", metavar="N-M", help="how many found a cluster, drawn from the seed (default: 5-7)"
    )
    parser.add_argument("--state", type=Path, metavar="FILE", help="where progress is kept (default: nowhere)")
    parser.add_argument(
        "--jobs", type=int, default=os.cpu_count() or 1, metavar="J", help="processes at once (default: one a core)"
    )
    parser.add_argument("--skip", default="", metavar="LIST", help="faults of the plan that are left out, as in 3,7-9")
    parser.add_argument("--minimise", action="store_true", help="look for the fewest faults that still fail")
    options = parser.parse_args()
    if options.runs is None and options.minutes is None:
        options.runs = 100
    return options


if __name__ == "__main__":
    run(main)
