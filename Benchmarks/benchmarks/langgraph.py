"""Usage: scripts/measure/langgraph [--steps N] [--before COMMIT]

What a graph's steps cost beside an unchanged value of 1 MB: with RaftdSaver on one node and on three, and with
LangGraph's saver on Debian's PostgreSQL. Each step waits for its checkpoint. Then what a search in RaftdStore takes.
--before adds the client of another commit; that of release 0.3 needs a megabyte of memory for each step.
"""

import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor
from contextlib import contextmanager
from importlib.util import module_from_spec, spec_from_file_location
from itertools import pairwise
from multiprocessing import get_context
from pathlib import Path
from random import Random
from statistics import median, quantiles
from tempfile import TemporaryDirectory
from timeit import repeat
from typing import Any, TypedDict, TypeVar

from testbed.cluster import Cluster
from testbed.databases import postgres
from testbed.packages import require, require_debian
from testbed.programs import REPOSITORY, Programs
from testbed.running import Arguments, run

T = TypeVar("T")
SOURCES = "clients/python/src"
ROOMY = [f"--max-state-size={2 << 30}", f"--segment-size={320 << 20}"]
"""Such a node takes a gigabyte, and does not compact its log meanwhile."""
ITEMS = 1000
DIMENSIONS = 1536


class State(TypedDict, total=False):
    count: int
    document: bytes


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--steps", type=int, default=1000, help="of the graph")
    parser.add_argument("--before", metavar="COMMIT", help="also measure the client of this commit")
    options = parser.parse_args()
    require("benchmarks")
    require_debian("postgresql")
    print("| Saver | Written to the log | Stored | Step, median | 99th percentile |\n| --- | --- | --- | --- | --- |")
    measure_raftd("raftd, one node", REPOSITORY, 1, options.steps)
    measure_raftd("raftd, each of three nodes", REPOSITORY, 3, options.steps)
    measure_postgres(options.steps)
    if options.before:
        with TemporaryDirectory() as folder:
            archive = subprocess.check_output(["git", "-C", REPOSITORY, "archive", options.before, SOURCES])
            subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
            measure_raftd(f"raftd, one node, client of {options.before}", Path(folder), 1, options.steps, *ROOMY)
    with nodes(1) as cluster:
        seconds = apart(time_search, cluster.nodes[0].url)
    print(f"A search among {ITEMS} items of {DIMENSIONS} dimensions, median of 5: {seconds * 1000:.0f} ms")
    return 0


def measure_raftd(name: str, checkout: Path, count: int, steps: int, *flags: str) -> None:
    with nodes(count, *flags) as cluster:
        leader = cluster.wait_leader()
        times = apart(time_raftd, checkout, leader.url, steps)
        metrics, status = leader.ask("/metrics", 30), leader.status(30)
        if metrics is None or status is None or status["first_log_index"] > 1:
            raise SystemExit("the log cannot be measured, or was compacted: take fewer --steps")
        figures = dict(line.rsplit(" ", 1) for line in metrics.body.decode().splitlines() if line.startswith("raftd"))
        # Segments are filled with zeros ahead.
        written = sum(len(file.read_bytes().rstrip(b"\0")) for file in (leader.directory / "raft_log").iterdir())
        report(name, written, float(figures["raftd_state_size_bytes"]), times)


def measure_postgres(steps: int) -> None:
    from langgraph.checkpoint.postgres import PostgresSaver
    from psycopg import connect

    sizes = "SELECT pg_current_wal_insert_lsn() - '0/0', pg_database_size('postgres')"
    with postgres() as url, PostgresSaver.from_conn_string(url) as saver, connect(url, autocommit=True) as connection:
        saver.setup()
        [before] = connection.execute(sizes)
        times = time_steps(saver, steps)
        [after] = connection.execute(sizes)
        name = f"PostgreSQL {connection.info.server_version // 10_000}, one server"
        report(name, float(after[0] - before[0]), after[1] - before[1], times)


def report(name: str, written: float, stored: float, times: Sequence[float]) -> None:
    usual, slow = 1000 * median(times), 1000 * quantiles(times, n=100)[-1]
    print(f"| {name} | {written / 1e6:.1f} MB | {stored / 1e6:.1f} MB | {usual:.1f} ms | {slow:.1f} ms |", flush=True)


def time_steps(saver: Any, steps: int) -> list[float]:
    """The seconds from each step to the next. The value is random, since Postgres compresses."""
    from langgraph.graph import END, START, StateGraph

    moments = []

    def step(state: State) -> State:
        moments.append(time.perf_counter())
        return {"count": state["count"] + 1}

    builder = StateGraph(State).add_node(step).add_edge(START, "step")
    builder.add_conditional_edges("step", lambda state: "step" if state["count"] < steps else END)
    graph, document = builder.compile(checkpointer=saver), Random(0).randbytes(1_000_000)
    config: Any = {"configurable": {"thread_id": "thread"}, "recursion_limit": steps + 10}
    graph.invoke(State(count=0, document=document), config, durability="sync")
    if graph.get_state(config).values != State(count=steps, document=document):
        raise SystemExit("the saver does not have the state of the last step")
    return [later - earlier for earlier, later in pairwise(moments)]


def time_raftd(checkout: Path, url: str, steps: int) -> list[float]:
    """With the client of that checkout, instead of the installed one."""
    spec = spec_from_file_location("raftd", checkout / SOURCES / "raftd" / "__init__.py")
    assert spec and spec.loader and "raftd" not in sys.modules
    spec.loader.exec_module(sys.modules.setdefault("raftd", module_from_spec(spec)))
    from raftd import Client
    from raftd.langgraph import RaftdSaver

    with Client(url) as client:
        return time_steps(RaftdSaver(client), steps)


def time_search(url: str) -> float:
    from raftd import Client
    from raftd.langgraph import RaftdStore

    def embed(texts: Sequence[str]) -> list[list[float]]:
        return [[source.random() for _ in range(DIMENSIONS)] for source in map(Random, texts)]

    with Client(url) as client:
        store = RaftdStore(client, index={"dims": DIMENSIONS, "embed": embed})
        for number in range(ITEMS):
            store.put(("notes",), str(number), {"text": f"note {number}"})
        return median(repeat(lambda: store.search(("notes",), query="note"), number=1, repeat=5))


def apart(function: Callable[..., T], *arguments: object) -> T:
    """Calls it in a process of its own, which may import a client of its own."""
    with ProcessPoolExecutor(1, get_context("fork")) as process:
        return process.submit(function, *arguments).result()


@contextmanager
def nodes(count: int, *flags: str) -> Iterator[Cluster]:
    with (
        TemporaryDirectory() as folder,
        Cluster.on_free_ports(Programs.find(), Path(folder), [*flags], count) as cluster,
    ):
        cluster.start()
        yield cluster


if __name__ == "__main__":
    run(main)
