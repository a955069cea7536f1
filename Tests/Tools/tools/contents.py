"""Usage: scripts/prove/contents [--uploads N] [--mb N] [--large-mb N] [--memory-mib N] [--untimed]

Sends many different heaps and a large one to three nodes, all at once. When a third of the bytes is on the leader's
disk, that is killed and started again; a client that fails goes to the next node. Then every heap is read from every
node. Exit status 1 if an upload fails at all nodes, a digest differs, or a node's peak resident memory is too high.
"""

import argparse
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from testbed.cluster import Cluster
from testbed.node import Node, NodeFailure
from testbed.programs import Programs
from testbed.running import Arguments, conclude, fresh_folder, run
from testbed.streams import MB, digest, download, pieces, upload, wait_complete
from testbed.timings import add_untimed, election_flags

from tools.stalls.meters import peak_bytes


def main() -> int:
    options = parse()
    sizes = {"large": options.large_mb * MB} | {f"heap-{number}": options.mb * MB for number in range(options.uploads)}
    folder = fresh_folder("contents")
    with Cluster.on_free_ports(Programs.find(), folder, ["--max-heap-size=16GiB", *election_flags(options)]) as cluster:
        cluster.start()
        peaks = write_all(cluster, sizes, passes=3 if options.untimed else 1)
        violations = read_all(cluster, sizes)
        wait_complete(cluster)
        peaks |= {node.node_id: peak_bytes(node.process.pid) >> 20 for node in cluster.nodes}
    print("peak memory:", ", ".join(f"{name} {peak} MiB" for name, peak in peaks.items()))
    violations += [f"{name} took {peak} MiB" for name, peak in peaks.items() if peak > options.memory_mib]
    return conclude(folder, violations + cluster.disorder)


def write_all(cluster: Cluster, sizes: dict[str, int], passes: int) -> dict[str, int]:
    """A client tries each node `passes` times. Returns the peak memory of the process that was killed."""
    victim, total, began = cluster.wait_leader(), sum(sizes.values()), time.monotonic()
    with ThreadPoolExecutor(len(sizes)) as pool:
        repeats = pool.map(partial(write, cluster.nodes * passes), range(len(sizes)), sizes, sizes.values())
        cluster.wait_for("a third of the bytes", lambda: victim.disk_bytes("contents") >= total / 3, 300)
        peak = peak_bytes(victim.process.pid) >> 20
        victim.kill()
        cluster.wait_leader()
        cluster.start([victim])
        repeated = sum(repeats)
    print(f"{len(sizes)} uploads, {total // MB} MB, in {time.monotonic() - began:.1f} s; {repeated} were repeated")
    return {f"{victim.node_id} until it was killed": peak}


def write(nodes: list[Node], number: int, heap: str, size: int) -> int:
    """The number of attempts that failed."""
    failures = []
    for attempt in range(len(nodes)):
        try:
            upload(nodes[(number + attempt) % len(nodes)].client_port, heap, pieces(heap, size), size)
            return attempt
        except (OSError, NodeFailure) as failure:
            failures.append(str(failure))
    raise NodeFailure(f"no node takes {heap}: {'; '.join(failures)}")


def read_all(cluster: Cluster, sizes: dict[str, int]) -> list[str]:
    """The violations."""

    def read(heap: str) -> list[str]:
        written = digest(pieces(heap, sizes[heap]))
        wrong = [node for node in cluster.nodes if digest(download(node.client_port, heap)) != written]
        return [f"{heap} has another digest at {node.node_id}" for node in wrong]

    with ThreadPoolExecutor(len(sizes)) as pool:
        violations = [violation for found in pool.map(read, sizes) for violation in found]
    print(f"{len(sizes) * len(cluster.nodes)} downloads, {len(violations)} with another digest")
    return violations


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    add_untimed(parser)
    parser.add_argument("--uploads", type=int, default=100, metavar="N", help="beside the large one (default: 100)")
    parser.add_argument("--mb", type=int, default=20, metavar="N", help="of each (default: 20)")
    parser.add_argument("--large-mb", type=int, default=1000, metavar="N", help="of the large one (default: 1000)")
    parser.add_argument("--memory-mib", type=int, default=512, metavar="N", help="allowed to a node (default: 512)")
    return parser.parse_args()


if __name__ == "__main__":
    run(main)
