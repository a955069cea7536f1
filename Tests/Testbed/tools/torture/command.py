"""Usage: scripts/prove torture [--minutes M] [--seed S] [--founders N] [--only WORD…] [--links RTT,MBIT] [--state FILE]

Five nodes, and two more that come and go, under everything at once: SIGKILL, SIGSTOP, SIGTERM, partitions of all kinds,
delays, reset and refused connections, full disks, wiped disks, joins, leaves and transfers, while clients at all nodes
put, swap, delete, read, list, watch, append to session logs and fork them, tag heaps, and repeat themselves, also at
several nodes at once. Exit status 1 if a history of theirs is impossible, nodes differ, a node ends by itself, or they
do not come together again. Needs root.
"""

import argparse
import os
import random
import shutil
import sys
from pathlib import Path

from testbed import namespaces
from testbed.links import Link, parse_link
from testbed.node import NodeFailure
from testbed.packages import require_debian
from testbed.partial_failures.faults import PACKAGES
from testbed.programs import Programs, find_simulator
from testbed.running import Arguments, fresh_folder, run

from tools.torture import summary
from tools.torture.state import State
from tools.torture.torture import NODES, Torture

FOUNDERS = 5
HAS_OWN_MOUNTS = "TORTURE_HAS_OWN_MOUNTS"


def main() -> int:
    options = parse()
    if obstacle := namespaces.obstacle():
        raise NodeFailure(obstacle)
    if HAS_OWN_MOUNTS not in os.environ:
        require_debian(*PACKAGES)
        # The kernel then unmounts the disks even if the run is killed.
        os.execvpe("unshare", ["unshare", "--mount", *sys.orig_argv], os.environ | {HAS_OWN_MOUNTS: "1"})
    programs, simulator = Programs.find(), find_simulator()
    path = options.state or fresh_folder("torture") / "state.json"
    state = open_state(path, options)
    print(f"seed {state.seed}; all is in {state.data}; go on after an interruption with --state {path}", flush=True)
    torture = Torture(programs, simulator, state, path, options.rate, options.links)
    try:
        torture.run()
    except NodeFailure as failure:
        print(f"VIOLATED, everything is kept in {state.data}: {failure}", flush=True)
        return 1
    print(summary.operations(state))
    print(summary.faults(state))
    print(torture.agreement)
    print(f"no violation, seed {state.seed}: {torture.figures()}")
    if options.state is None:
        shutil.rmtree(path.parent)
    return 0


def open_state(path: Path, options: argparse.Namespace) -> State:
    if path.exists():
        state = State.load(path)
        for name in ("seed", "founders", "only"):
            if getattr(options, name) not in (None, getattr(state, name)):
                raise SystemExit(
                    f"scripts/prove torture: {path} has another --{name}: leave it out, or name another --state"
                )
        state.minutes = options.minutes
        return state
    seed = random.SystemRandom().randrange(1_000_000) if options.seed is None else options.seed
    data = path.resolve().parent / f"{path.stem}-data"
    return State.fresh(seed, options.minutes, options.founders or FOUNDERS, options.only or [], data, NODES)


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument(
        "--minutes", type=float, default=5, metavar="M", help="in all, those before a resumption included (default: 5)"
    )
    parser.add_argument(
        "--seed", type=int, metavar="S", help="decides the faults and the load (default: another each time)"
    )
    parser.add_argument(
        "--founders",
        type=int,
        choices=range(1, NODES + 1),
        metavar="N",
        help=f"nodes that found the cluster and stay in it at least, of {NODES} (default: {FOUNDERS})",
    )
    parser.add_argument(
        "--only",
        nargs="+",
        metavar="WORD",
        help="no faults but those with such a word in their names, which come more often: kill",
    )
    parser.add_argument(
        "--state", type=Path, metavar="FILE", help="where progress is kept (default: a temporary folder)"
    )
    parser.add_argument("--rate", type=float, default=700, metavar="R", help="operations a second (default: 700)")
    text = "the round trip in ms and the rate in Mbit/s between the nodes (default: no limit)"
    parser.add_argument("--links", type=parse_link, default=Link(), metavar="RTT,MBIT", help=text)
    return parser.parse_args()


if __name__ == "__main__":
    run(main)
