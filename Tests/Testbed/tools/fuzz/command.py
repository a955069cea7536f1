"""Usage: scripts/prove fuzz [TARGET... | --all] [--seconds N] [--seed S] [--minimise | --input FILE |
--seeds | --list]

Shows bytes that nobody thought of to what reads bytes from outside or from a disk, guided by the branches that they
reach (libFuzzer, with the address sanitizer), and checks more than that nothing traps: the promises stand in
Tests/Fuzz/Targets. Begins with the inputs in Tests/Fuzz/Corpus and those that earlier runs found. Exit status 1 for an
input that breaks a promise: it is kept, and the command that shows it again is printed.

--seconds N     for each target; 60 if not given
--seed S        of the mutations; the same again only if the inputs to begin with are the same
--minimise      adds to the corpus what earlier runs found, as few inputs as reach the same branches
--input FILE    shows one input to one target
--seeds         writes anew the inputs that encoders make
--list          names the targets
"""

import argparse
import sys
from pathlib import Path

from testbed.running import Arguments, run

from tools.fuzz.fuzzer import Fuzzer


def main() -> int:
    options = parse()
    fuzzer = Fuzzer.build()
    if options.list:
        print(*fuzzer.targets, sep="\n")
        return 0
    if options.seeds:
        return fuzzer.write_seeds()
    chosen = list(fuzzer.targets) if options.all else options.targets
    if unknown := [name for name in chosen if name not in fuzzer.targets]:
        print(f"scripts/prove fuzz: there is no target {', '.join(unknown)}; see --list", file=sys.stderr)
        return 64
    return max([act(fuzzer, name, options) for name in chosen])


def act(fuzzer: Fuzzer, target: str, options: argparse.Namespace) -> int:
    if options.input:
        return fuzzer.show(target, [options.input])
    if options.minimise:
        return fuzzer.minimise(target)
    return fuzzer.search(target, options.seconds, options.seed)


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument("targets", nargs="*", metavar="TARGET")
    parser.add_argument("--all", action="store_true")
    parser.add_argument("--seconds", type=int, default=60)
    parser.add_argument("--seed", type=int, default=0)
    what = parser.add_mutually_exclusive_group()
    what.add_argument("--minimise", action="store_true")
    what.add_argument("--input", type=Path)
    what.add_argument("--seeds", action="store_true")
    what.add_argument("--list", action="store_true")
    options = parser.parse_args()
    if not (options.list or options.seeds) and bool(options.targets) == options.all:
        parser.error("name targets or say --all")
    if options.input and len(options.targets) != 1:
        parser.error("--input is for one target")
    if options.seconds < 1:
        parser.error("--seconds is at least 1")
    return options


if __name__ == "__main__":
    run(main)
