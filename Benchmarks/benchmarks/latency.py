"""Usage: scripts/measure/latency [--runs N]

One client alone against three nodes, beside what this machine allows: three processes that sync 320 bytes at once,
until the second of them is done, and two round trips over loopback (client to leader, leader to follower). The rounds
take turns, so that all see the same disk. Exit status 1 when the median put takes twice the floor or more.
"""

import argparse
import shutil

from testbed.cluster import Cluster
from testbed.figures import median, table
from testbed.programs import Programs
from testbed.running import Arguments, fresh_folder, run

from benchmarks.floor import EchoProcess, SyncingProcesses, Writer

SAMPLES = 100
BOUND = 2.0


def main() -> int:
    options = parse()
    programs = Programs.find()
    folder = fresh_folder("latency")
    with Cluster.on_free_ports(programs, folder) as cluster:
        cluster.start()
        ratio = measure(cluster, options.runs)
    shutil.rmtree(folder)
    holds = ratio < BOUND
    print(f"the median put takes {ratio:.2f} times the floor; bound {BOUND:.0f}: {'holds' if holds else 'BROKEN'}")
    return 0 if holds else 1


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument("--runs", type=int, default=10, metavar="N", help=f"rounds of {SAMPLES} samples (default: 10)")
    return parser.parse_args()


def measure(cluster: Cluster, runs: int) -> float:
    """Prints the medians of each round; the ratio of the medians of all samples."""
    disks = SyncingProcesses(cluster.data)
    wire = EchoProcess()
    writer = Writer(cluster.wait_leader().client_port)
    sources = [disks.majority_seconds, lambda: 2 * wire.round_trip_seconds(), writer.put_seconds]
    samples: list[list[float]] = [[], [], []]
    rows = [["round", "3 syncs, 2nd done", "2 round trips", "floor", "put"]]
    for number in range(runs):
        for source, collected in zip(sources, samples, strict=True):
            collected += [source() for _ in range(SAMPLES)]
        rows.append(row(str(number + 1), [median(collected[-SAMPLES:]) for collected in samples]))
    sync, trips, put = (median(collected) for collected in samples)
    rows.append(row("all", [sync, trips, put]))
    print(f"medians in ms:\n{table(rows)}")
    writer.close()
    wire.stop()
    disks.stop()
    return put / (sync + trips)


def row(name: str, seconds: list[float]) -> list[str]:
    sync, trips, put = seconds
    return [name, *(f"{1000 * value:.3f}" for value in (sync, trips, sync + trips, put))]


if __name__ == "__main__":
    run(main)
