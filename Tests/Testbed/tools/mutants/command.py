"""Usage: scripts/prove mutants [--list | --check] [--only NAME… | --rotate N] [OPTION]…

Puts the bugs of Tests/Mutants/*.patch into a copy of the last commit, one at a time, and runs what is to catch them.
Exit status 1 if one survives, or its patch does not apply or build. Goes on where it was.
"""

import argparse
import fcntl
import subprocess
import time
from pathlib import Path

from testbed.running import Arguments, run

from tools.mutants.mutant import Mutant, chosen, load_all, rotated
from tools.mutants.repository import PATCHES, REPOSITORY, full_name
from tools.mutants.state import CAUGHT, State
from tools.mutants.trial import Trial, describe
from tools.mutants.workshop import Workshop, unappliable


def main() -> int:
    options = parse()
    mutants = load_all(PATCHES)
    if options.only:
        mutants = chosen(mutants, options.only)
    if options.rotate:
        commit = full_name("HEAD")
        mutants = rotated(mutants, options.rotate, commit)
        print(f"commit {commit[:10]} chooses {', '.join(mutant.name for mutant in mutants)}", flush=True)
    state_path = options.state or options.work / "state.json"
    if options.list:
        return show(mutants)
    if options.check:
        return check(mutants)
    return try_out(full_name("HEAD"), mutants, options.work, state_path)


def show(mutants: list[Mutant]) -> int:
    for mutant in mutants:
        print(
            f"{mutant.name}\n  {mutant.bug}\n  " + "\n  ".join(f"catch: {catcher.text}" for catcher in mutant.catchers)
        )
    return 0


def check(mutants: list[Mutant]) -> int:
    """Tells which patches do not apply to the working tree."""
    errors = {mutant.name: error for mutant in mutants if (error := unappliable(mutant.path)) is not None}
    for name, error in errors.items():
        print(f"{name}: {error}")
    print(f"{len(mutants) - len(errors)} of {len(mutants)} mutants apply")
    return 1 if errors else 0


def try_out(commit: str, mutants: list[Mutant], work: Path, state_path: Path) -> int:
    began = time.monotonic()
    subprocess.run([REPOSITORY / "scripts" / "setup"], check=True)
    work.mkdir(parents=True, exist_ok=True)
    with open(work / "lock", "w") as lock:
        # Concurrent runs would patch the same copy.
        fcntl.flock(lock, fcntl.LOCK_EX)
        results = Trial(commit, mutants, Workshop(work), State.load(state_path), state_path).run()
    width = max(len(mutant.name) for mutant in mutants)
    print()
    for mutant, result in zip(mutants, results, strict=True):
        print(f"{mutant.name:{width}}  {describe(result)}")
    caught = sum(result.verdict == CAUGHT for result in results)
    print(
        f"{caught} of {len(mutants)} mutants caught; {time.monotonic() - began:.0f} s; goes on with "
        f"--state {state_path}"
    )
    return 0 if caught == len(mutants) else 1


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    what = parser.add_mutually_exclusive_group()
    what.add_argument("--list", action="store_true", help="show the mutants and what is to catch them")
    what.add_argument("--check", action="store_true", help="only see whether all patches apply to the working tree")
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--only", nargs="+", metavar="NAME", help="these mutants")
    which.add_argument("--rotate", type=int, metavar="N", help="N mutants, others for every commit")
    parser.add_argument(
        "--state", type=Path, metavar="FILE", help="where progress is kept (default: state.json in DIR)"
    )
    parser.add_argument(
        "--work",
        type=Path,
        default=REPOSITORY / ".build" / "mutants",
        metavar="DIR",
        help="the copy and its build folder (default: .build/mutants)",
    )
    return parser.parse_args()


if __name__ == "__main__":
    run(main)
