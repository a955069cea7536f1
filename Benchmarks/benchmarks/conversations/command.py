"""Usage: scripts/measure conversations [--rounds N] [--seconds S] [--record]
       scripts/measure conversations --memory [--conversations N] [--writes N]

Three raftd nodes against one PostgreSQL and one Redis with `appendfsync always`, through the session interface of the
OpenAI Agents SDK: appending a turn and loading 200 items, by one worker and by 64. Workers are tasks of one process,
each with its own conversation. Exit status 1 if raftd is slower than PostgreSQL in a row. With --memory: the resident
size of the nodes with 50,000 conversations of 20 KB; exit status 1 if it exceeds 1.5 times their JSON. The other
servers are installed with micromamba.
"""

import argparse
import asyncio
import os
from pathlib import Path
from tempfile import TemporaryDirectory

from testbed import databases
from testbed.cluster import Cluster
from testbed.packages import require
from testbed.programs import Programs
from testbed.running import Arguments, run

from benchmarks import comparisons, database_peers, records

WORKERS = 64


def main() -> int:
    options = parse()
    os.environ["OPENAI_AGENTS_DISABLE_TRACING"] = "1"
    require("benchmarks")
    with TemporaryDirectory() as folder, Cluster.on_free_ports(Programs.find(), Path(folder)) as cluster:
        cluster.start()
        is_met = measure_memory(cluster, options) if options.memory else measure_speed(cluster, options)
    print(f"\nThe goal is {'met' if is_met else 'MISSED'}.")
    return 0 if is_met else 1


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument("--rounds", type=int, default=5, metavar="N", help="of each row and backend (default: 5)")
    parser.add_argument("--seconds", type=float, default=1.5, metavar="S", help="of each round (default: 1.5)")
    parser.add_argument("--memory", action="store_true", help="measure memory instead of speed")
    parser.add_argument("--conversations", type=int, default=50_000, metavar="N", help="default: 50,000")
    parser.add_argument(
        "--writes", type=int, default=4, choices=range(1, 21), metavar="N", help="for its 20 turns (default: 4)"
    )
    records.add_option(parser, "conversations")
    return parser.parse_args()


def measure_speed(cluster: Cluster, options: argparse.Namespace) -> bool:
    from benchmarks.conversations import speed

    with (
        databases.postgres(database_peers.postgres_programs()) as postgres_url,
        databases.redis(database_peers.redis_server()) as redis_url,
    ):
        rows = asyncio.run(speed.compare(cluster, postgres_url, redis_url, WORKERS, options.rounds, options.seconds))
    if options.record:
        comparisons.record(options.record, rows)
    return all(row.raftd >= rate for row in rows for name, rate in row.peers.items() if name.startswith("PostgreSQL"))


def measure_memory(cluster: Cluster, options: argparse.Namespace) -> bool:
    from benchmarks.conversations import memory

    return asyncio.run(memory.measure(cluster, options.conversations, options.writes))


if __name__ == "__main__":
    run(main)
