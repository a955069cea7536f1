"""Usage: scripts/measure langgraph-chat [--threads N] [--record]

A LangGraph chat with MessagesState and 1 KB of text per turn, on three raftd nodes and on one PostgreSQL server. They
alternate, so other load on the machine affects both. Each step waits for its checkpoint. The nodes archive every entry
before the loads, each of which is the first call of a new process on an open connection. Times are medians.
PostgreSQL is installed with micromamba.
"""

import time
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import ExitStack, contextmanager
from itertools import pairwise
from multiprocessing import get_context
from pathlib import Path
from random import Random
from statistics import median
from typing import Any

from raftd import Client
from testbed.archive import wait_archived
from testbed.cluster import Cluster
from testbed.figures import markdown_head, markdown_row
from testbed.packages import require
from testbed.running import Arguments, run

from benchmarks import comparisons, database_peers, records
from benchmarks.database_peers import postgres_title, raftd_and_postgres
from benchmarks.rounds import interleave

TURNS = 100
WINDOW = 5
"""The turns at each end of a chat that are timed. A turn is a load and three checkpoints."""
STEPS = 10
"""Of an agent's loop, which adds a reply at each."""
RANDOM = Random(0)
TABLES = "SELECT sum(pg_total_relation_size(relid))::bigint FROM pg_stat_user_tables"

Row = tuple[str, dict[str, float], str]
"""A workload, its figure on each system, and their unit."""


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--threads", type=int, default=10, help=f"chats of {TURNS} turns")
    records.add_option(parser, "langgraph-chat")
    options = parser.parse_args()
    require("benchmarks")
    programs = database_peers.postgres_programs()
    with raftd_and_postgres(programs) as (cluster, database):
        urls = {"PostgreSQL": database, "raftd": cluster.wait_leader().url}
        rows = [*compare_chats(urls, options.threads), *compare_steps(urls, 3 * options.threads)]
        urls["raftd"] = archive_all(cluster)
        rows.append(compare_loads(urls, options.threads))
    report(rows, postgres_title(programs), options.record)
    return 0


def archive_all(cluster: Cluster) -> str:
    """Returns the URL of the new leader."""
    cluster.stop()
    for node in cluster.nodes:
        node.arguments.append("--archive-after=0")
    cluster.start()
    wait_archived(leader := cluster.wait_leader())
    return leader.url


def medians_ms(seconds: dict[str, list[float]]) -> dict[str, float]:
    return {system: 1000 * median(samples) for system, samples in seconds.items()}


def compare_chats(urls: dict[str, str], threads: int) -> Iterator[Row]:
    from psycopg import connect

    with ExitStack() as stack:
        savers = {system: stack.enter_context(saver_of(system, urls)) for system in urls}
        savers["PostgreSQL"].setup()
        graphs = {system: chat(saver) for system, saver in savers.items()}
        turns: dict[str, list[list[float]]] = {system: [[] for _ in range(TURNS)] for system in urls}
        for thread in range(threads):
            for turn, system in interleave(list(urls)[:: -1 if thread % 2 else 1], TURNS):
                turns[system][turn].append(say(graphs[system], str(thread)))
    for first in (0, TURNS - WINDOW):
        samples = {system: [each for turn in turns[system][first : first + WINDOW] for each in turn] for system in urls}
        yield f"Each of turns {first + 1} to {first + WINDOW}", medians_ms(samples), "ms"
    sizes = {"raftd": sum(size_of(urls["raftd"], str(each)) for each in range(threads))}
    with connect(urls["PostgreSQL"]) as connection:
        [[sizes["PostgreSQL"]]] = connection.execute(TABLES)
    yield f"Size of a chat of {TURNS} turns", {system: size / threads / 1e6 for system, size in sizes.items()}, "MB"


def compare_steps(urls: dict[str, str], threads: int) -> Iterator[Row]:
    with ExitStack() as stack:
        savers = {system: stack.enter_context(saver_of(system, urls)) for system in urls}
        for turn in (1, TURNS):
            times: dict[str, list[float]] = {system: [] for system in urls}
            for thread, system in interleave(list(urls), threads):
                times[system] += time_steps(savers[system], f"steps-{turn}-{thread}", turn)
            yield f"A step at turn {turn}", medians_ms(times), "ms"


def time_steps(saver: Any, thread: str, turn: int) -> list[float]:
    """The seconds from each step to the next, in a thread that has the messages of so many turns."""
    from langgraph.graph import END, START, MessagesState, StateGraph

    moments = []

    def reply(state: MessagesState) -> dict[str, Any]:
        moments.append(time.perf_counter())
        return {"messages": [("ai", text(800))]}

    builder = StateGraph(MessagesState).add_node("reply", reply).add_edge(START, "reply")
    builder.add_conditional_edges("reply", lambda _: "reply" if len(moments) <= STEPS else END)
    messages = [each for _ in range(turn) for each in [("ai", text(800)), ("user", text(200))]]
    graph: Any = builder.compile(checkpointer=saver)
    graph.invoke({"messages": messages}, {"configurable": {"thread_id": thread}}, durability="sync")
    return [later - earlier for earlier, later in pairwise(moments)]


def compare_loads(urls: dict[str, str], threads: int) -> Row:
    times: dict[str, list[float]] = {system: [] for system in urls}
    for thread, system in interleave(list(urls), threads):
        with ProcessPoolExecutor(1, get_context("spawn")) as process:
            times[system].append(process.submit(time_load, system, urls, str(thread)).result())
    return f"Load {TURNS} turns in a new process", medians_ms(times), "ms"


def time_load(system: str, urls: dict[str, str], thread: str) -> float:
    with saver_of(system, urls) as saver:
        graph = chat(saver)
        start = time.perf_counter()
        state = graph.get_state({"configurable": {"thread_id": thread}})
        seconds = time.perf_counter() - start
    if len(state.values["messages"]) != 2 * TURNS:
        raise SystemExit(f"{system} has lost messages")
    return seconds


@contextmanager
def saver_of(system: str, urls: dict[str, str]) -> Iterator[Any]:
    from langgraph.checkpoint.postgres import PostgresSaver
    from raftd.langgraph import RaftdSaver

    if system == "raftd":
        with Client(urls[system], timeout=50) as client:
            client.get("connect")
            yield RaftdSaver(client)
    else:
        with PostgresSaver.from_conn_string(urls[system]) as saver:
            yield saver


def chat(saver: Any) -> Any:
    from langgraph.graph import START, MessagesState, StateGraph

    builder = StateGraph(MessagesState).add_node("reply", lambda state: {"messages": [("ai", text(800))]})
    return builder.add_edge(START, "reply").compile(checkpointer=saver)


def say(graph: Any, thread: str) -> float:
    """The seconds of a turn, which include loading the state."""
    start = time.perf_counter()
    graph.invoke({"messages": [("user", text(200))]}, {"configurable": {"thread_id": thread}}, durability="sync")
    return time.perf_counter() - start


def text(size: int) -> str:
    return RANDOM.randbytes(size // 2).hex()


def size_of(url: str, thread: str) -> int:
    with Client(url) as client:
        info = client.session(f"langgraph/{thread}").info()
    if info is None or info.size is None:
        raise SystemExit(f"thread {thread} is not a session log")
    return info.size


def report(rows: list[Row], peer: str, record: Path | None) -> None:
    print(markdown_head("Medians", "", peer, "raftd", "ratio"))
    results = []
    for name, figures, unit in rows:
        ours, theirs = figures["raftd"], figures["PostgreSQL"]
        print(markdown_row(name, f"{theirs:.2f} {unit}", f"{ours:.2f} {unit}", f"{ours / theirs:.2f}"))
        results.append(comparisons.Comparison(name, unit, round(ours, 2), {peer: round(theirs, 2)}))
    if record:
        comparisons.record(record, results)


if __name__ == "__main__":
    run(main)
