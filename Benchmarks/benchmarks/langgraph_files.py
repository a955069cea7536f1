"""Usage: scripts/measure langgraph-files [--files N] [--rounds N]

The `ls` of Deep Agents on files of 5 KB, on three raftd nodes and on one PostgreSQL server, which alternate. A cold
`ls` is the first call of a new store object, and a warm one its second. Times are means: some calls include a full
garbage collection of Python, and a median would show all of its cost or none. Bytes are counted in one more round,
through a proxy. In the rows "with writes", an unrelated item is written before each page, outside the measured time.
PostgreSQL is installed with micromamba.
"""

import time
from collections import defaultdict
from random import Random
from statistics import mean
from types import SimpleNamespace
from typing import Any

from testbed.figures import markdown_head, markdown_row
from testbed.packages import require
from testbed.proxy import Proxy
from testbed.running import Arguments, run

from benchmarks import database_peers
from benchmarks.database_peers import postgres_title, raftd_and_postgres, store_at
from benchmarks.rounds import interleave

NAMESPACE = ("ada", "files")
PHASES = ("cold", "warm")


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--files", type=int, default=3000)
    parser.add_argument("--rounds", type=int, default=20)
    options = parser.parse_args()
    require("benchmarks")
    programs = database_peers.postgres_programs()
    with raftd_and_postgres(programs) as (cluster, database):
        leader = cluster.wait_leader()
        urls = [database, leader.url]
        for url in urls:
            fill(url, options.files)
        peer = postgres_title(programs)
        print(markdown_head(f"ls of {options.files:,} files", "", peer, "raftd", "raftd's download"))
        for has_writes in (False, True):
            seconds = defaultdict(list)
            for _, url in interleave(urls, options.rounds):
                with store_at(url) as store:
                    for phase in PHASES:
                        seconds[url, phase].append(time_ls(store, options.files, has_writes))
            with Proxy(leader.client_port, hides_target=True) as proxy, store_at(proxy.url) as store:
                for phase in PHASES:
                    proxy.received = 0
                    time_ls(store, options.files, has_writes)
                    times = (f"{mean(seconds[url, phase]):.3f} s" for url in urls)
                    name = f"{phase}, with writes" if has_writes else phase
                    print(markdown_row(name, *times, f"{proxy.received / 1e6:.0f} MB"), flush=True)
    return 0


def backend(store: Any) -> Any:
    from deepagents.backends import StoreBackend

    return StoreBackend(store=store, namespace=lambda _: NAMESPACE)


def fill(url: str, count: int) -> None:
    from deepagents.backends.utils import create_file_data
    from langgraph.store.base import PutOp

    random = Random(0)
    puts = (PutOp(NAMESPACE, f"/{n}.md", dict(create_file_data(random.randbytes(2500).hex()))) for n in range(count))
    with store_at(url) as store:
        if url.startswith("postgresql:"):
            store.setup()
            # One at a time, since its pages overlap among items with the same timestamp.
            store.conn.execute("SET synchronous_commit = off")
            for put in puts:
                store.batch([put])
            store.conn.execute("VACUUM ANALYZE")
        else:
            store.batch(puts)


def time_ls(store: Any, count: int, has_writes: bool) -> float:
    pauses = []

    def write_and_search(*arguments: Any, **options: Any) -> Any:
        start = time.perf_counter()
        store.put(("other",), "note", {})
        pauses.append(time.perf_counter() - start)
        return store.search(*arguments, **options)

    files = backend(SimpleNamespace(search=write_and_search) if has_writes else store)
    start = time.perf_counter()
    entries = files.ls("/").entries
    seconds = time.perf_counter() - start - sum(pauses)
    if len({entry["path"] for entry in entries}) != count:
        raise SystemExit(f"{type(store).__name__} did not list all {count} files")
    return seconds


if __name__ == "__main__":
    run(main)
