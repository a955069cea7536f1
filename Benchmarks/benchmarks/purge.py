"""Usage: scripts/measure purge [--mb N] [--rate N] [--seconds S]

Fills three nodes with forked conversations, deletes one in a hundred, and purges while puts arrive at all nodes at a
fixed rate. Prints the duration, and the latency of the puts from when they were due, before and during the purge. Exit
status 1 if there is an election, a put fails, deleted data remains in a file, or other data changes.
"""

import time
from collections.abc import Callable
from pathlib import Path

from testbed.cluster import Cluster
from testbed.figures import markdown_head, markdown_row, percentile
from testbed.forked_conversations import ForkedConversations
from testbed.paced_load import PacedLoad
from testbed.programs import Programs
from testbed.purging import purge, remains
from testbed.running import Arguments, conclude, fresh_folder, run

COLUMNS = ["period", "seconds", "elections", "puts", "failed", "p50 ms", "p99 ms", "max ms"]


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--mb", type=int, default=1000, metavar="N", help="of distinct messages (default: 1,000)")
    parser.add_argument("--rate", type=int, default=1000, metavar="N", help="puts a second (default: 1,000)")
    parser.add_argument("--seconds", type=int, default=10, metavar="S", help="before the purge (default: 10)")
    options = parser.parse_args()
    if min(options.mb, options.rate, options.seconds) < 1:
        parser.error("--mb, --rate and --seconds must be at least 1")
    folder = fresh_folder("purge")
    with Cluster.on_free_ports(Programs.find(), folder) as cluster:
        cluster.start()
        conversations = ForkedConversations(options.mb)
        conversations.write(cluster.wait_leader())
        deleted = conversations.delete_some(cluster.wait_leader())
        cluster.wait_caught_up()
        writing = [node.directory / "data" / "writing" for node in cluster.nodes]
        cluster.wait_for("the snapshots to end", lambda: not any(map(Path.exists, writing)), 600)
        print(markdown_head(f"A purge of {options.mb:,} MB", *COLUMNS))
        violations = measure("before", cluster, options.rate, lambda: time.sleep(options.seconds))
        violations += measure("during", cluster, options.rate, lambda: purge(cluster))
        violations += remains(cluster, deleted) + conversations.verify(cluster.nodes)
    return conclude(folder, violations)


def measure(period: str, cluster: Cluster, rate: int, action: Callable[[], None]) -> list[str]:
    """Prints the row of an action under load, and returns the violations."""
    first_term = cluster.term
    load = PacedLoad([node.client_port for node in cluster.nodes], rate, connections=48)
    load.start()
    begin = time.monotonic()
    action()
    end = time.monotonic()
    cluster.wait_for("the puts that are overdue", lambda: load.acknowledged and load.acknowledged[-1].began >= end)
    load.stop()
    elections = cluster.term - first_term
    latencies = load.between(begin, end)
    counts = [f"{count:,}" for count in (elections, len(latencies), load.failures)]
    times = [f"{1000 * percentile(latencies, fraction):,.1f}" for fraction in (0.5, 0.99, 1)]
    print(markdown_row(period, f"{end - begin:.1f}", *counts, *times), flush=True)
    return [f"{period}: {elections} elections, {load.failures} failed puts"] if elections or load.failures else []


if __name__ == "__main__":
    run(main)
