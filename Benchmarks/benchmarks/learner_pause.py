"""Usage: scripts/measure/learner-pause [--pairs N] [--seconds S] [--rate R]

Stops a learner (SIGSTOP) for S seconds and lets it go on for S seconds, N times in turn, under paced puts to the three
voters: what a learner does must not show. Exit status 1 when the 99th percentile with the learner stopped is 1.3 times
the other or more.
"""

import argparse
import shutil
import signal
import time

from testbed.cluster import Cluster
from testbed.figures import median, percentile, table
from testbed.members import join
from testbed.node import Node
from testbed.paced_load import PacedLoad
from testbed.programs import Programs
from testbed.running import Arguments, fresh_folder, run

BOUND = 1.3
# After a signal, before puts count.
SETTLE_SECONDS = 0.5


def main() -> int:
    options = parse()
    folder = fresh_folder("learner-pause")
    with Cluster.on_free_ports(Programs.find(), folder, count=4, founders=3) as cluster:
        *voters, learner = cluster.nodes
        cluster.start(voters)
        join(cluster, learner, voters[0], as_learner=True)
        ratio = measure(cluster, options)
    shutil.rmtree(folder)
    holds = ratio < BOUND
    print(
        f"stopped, the 99th percentile is {ratio:.2f} times that of running; bound {BOUND}: "
        f"{'holds' if holds else 'BROKEN'}"
    )
    return 0 if holds else 1


def measure(cluster: Cluster, options: argparse.Namespace) -> float:
    *voters, learner = cluster.nodes
    load = PacedLoad([node.client_port for node in voters], options.rate)
    load.start()
    time.sleep(2)
    running: list[float] = []
    stopped: list[float] = []
    rows = [["pair", "running p50", "p99", "stopped p50", "p99"]]
    for number in range(options.pairs):
        pair = []
        # Who comes first changes, so that a drift of the machine does not favour one.
        for is_stopped in (True, False) if number % 2 else (False, True):
            pair.append((is_stopped, window(load, learner, is_stopped, options.seconds)))
        by_kind = dict(pair)
        running += by_kind[False]
        stopped += by_kind[True]
        rows.append([str(number + 1), *figures(by_kind[False]), *figures(by_kind[True])])
    load.stop()
    rows.append(["all", *figures(running), *figures(stopped)])
    print(f"{options.rate} puts/s, {len(running) + len(stopped)} measured, {load.failures} failed; ms:\n{table(rows)}")
    return percentile(stopped, 0.99) / percentile(running, 0.99)


def window(load: PacedLoad, learner: Node, is_stopped: bool, seconds: float) -> list[float]:
    learner.send_signal(signal.SIGSTOP if is_stopped else signal.SIGCONT)
    time.sleep(SETTLE_SECONDS)
    began = time.monotonic()
    time.sleep(seconds)
    ended = time.monotonic()
    # What it missed is sent after it: that is of neither kind.
    learner.send_signal(signal.SIGCONT)
    time.sleep(SETTLE_SECONDS)
    return load.between(began, ended)


def figures(seconds: list[float]) -> list[str]:
    return [f"{1000 * median(seconds):.2f}", f"{1000 * percentile(seconds, 0.99):.2f}"]


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument("--pairs", type=int, default=10, metavar="N", help="(default: 10)")
    parser.add_argument("--seconds", type=float, default=5, metavar="S", help="of each half (default: 5)")
    parser.add_argument("--rate", type=int, default=300, metavar="R", help="puts a second (default: 300)")
    return parser.parse_args()


if __name__ == "__main__":
    run(main)
