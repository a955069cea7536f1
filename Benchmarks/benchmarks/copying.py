"""Usage: scripts/measure/copy [--chats N] [--frameworks NAME...]

`copy_conversations` from each framework's PostgreSQL store to one raftd node, for N chats and for ten times as many. A
chat is one turn with 8 KB of text. CPU time and peak memory are those of the copying process. Exit status 1 if the
larger copy takes more than twelve times as long, or if its memory grows by a quarter of the added text. That excludes
the listing before the first chat, since ADK returns all sessions of an app at once.
"""

import asyncio
import re
import time
from collections.abc import AsyncIterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import asynccontextmanager
from multiprocessing import get_context
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple

from raftd import AsyncClient, copy_conversations
from testbed.cluster import Cluster
from testbed.databases import postgres
from testbed.packages import require, require_debian
from testbed.programs import Programs
from testbed.running import Arguments, run
from testbed.timings import STEADY_FLAGS

TEXT_BYTES = 8000
MOST_TIME_RATIO = 12
CHECKPOINT = "'thread_id', n, 'checkpoint_id', checkpoint_id || n"
DUPLICATES = {
    "langgraph": {
        "checkpoints": f"{CHECKPOINT}, 'parent_checkpoint_id', parent_checkpoint_id || n, "
        "'checkpoint', checkpoint || jsonb_build_object('id', checkpoint_id || n)",
        "checkpoint_writes": CHECKPOINT,
        "checkpoint_blobs": "'thread_id', n",
    },
    "adk": {"sessions": "'id', n", "events": "'session_id', n"},
    "openai": {"agent_sessions": "'session_id', n", "agent_messages": "'session_id', n, 'id', id + 2 * n"},
}
"""For each table, the columns in which chat number `n` differs from chat 0."""


class Figures(NamedTuple):
    cpu_seconds: float
    seconds: float
    peak_bytes: int
    listing_bytes: int
    """The peak until the first chat was copied."""


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--chats", type=int, default=1000, help="of the smaller copy")
    parser.add_argument("--frameworks", nargs="+", choices=DUPLICATES, default=list(DUPLICATES))
    options = parser.parse_args()
    require("benchmarks")
    require_debian("postgresql")
    print("| framework | chats | CPU time | elapsed | peak memory |\n| --- | ---: | ---: | ---: | ---: |")
    is_linear = True
    with postgres() as server:
        for framework in options.frameworks:
            small, large = (measure(server, framework, chats) for chats in (options.chats, 10 * options.chats))
            cpu, elapsed = large.cpu_seconds / small.cpu_seconds, large.seconds / small.seconds
            added = (large.peak_bytes - large.listing_bytes) - (small.peak_bytes - small.listing_bytes)
            growth = added / (9 * options.chats)
            print(
                f"| | | {cpu:.1f} times | {elapsed:.1f} times | {growth:.0f} bytes per chat after the listing |",
                flush=True,
            )
            is_linear &= max(cpu, elapsed) <= MOST_TIME_RATIO and growth < TEXT_BYTES / 4
    return 0 if is_linear else 1


def measure(server: str, framework: str, chats: int) -> Figures:
    from psycopg import connect

    name = f"{framework}{chats}"
    database = server.removesuffix("postgres") + name
    with connect(server, autocommit=True) as connection:
        connection.execute(f"CREATE DATABASE {name}")
    with (
        TemporaryDirectory() as folder,
        Cluster.on_free_ports(Programs.find(), Path(folder), STEADY_FLAGS, count=1) as cluster,
        connect(database, autocommit=True) as connection,
        ProcessPoolExecutor(1, get_context("spawn")) as process,
    ):
        cluster.start()
        cluster.wait_upgraded()
        url = cluster.nodes[0].url
        asyncio.run(write_first_chat(framework, database, url))
        for table, columns in DUPLICATES[framework].items():
            connection.execute(
                f"INSERT INTO {table} SELECT duplicate.* FROM generate_series(1, {chats - 1}) n, {table} original, "
                f"jsonb_populate_record(original, jsonb_build_object({columns})) duplicate"
            )
        connection.execute("ANALYZE")
        figures = process.submit(timed_copy, framework, database, url, chats, Path(folder, "journal")).result()
    row = f"{figures.cpu_seconds:.1f} s | {figures.seconds:.1f} s | {figures.peak_bytes / 2**20:.0f} MiB"
    print(f"| {framework} | {chats:,} | {row} |", flush=True)
    return figures


@asynccontextmanager
async def stores(framework: str, database: str, url: str) -> AsyncIterator[tuple[Any, Any]]:
    """The source and the target."""
    from sqlalchemy.ext.asyncio import create_async_engine  # type: ignore[import-not-found, unused-ignore]

    engine = create_async_engine(database.replace("postgresql:", "postgresql+asyncpg:"), pool_size=8)
    async with AsyncClient(url, timeout=50) as client:
        if framework == "langgraph":
            from langgraph.checkpoint.postgres.aio import AsyncPostgresSaver
            from raftd.langgraph import RaftdSaver

            async with AsyncPostgresSaver.from_conn_string(database) as saver:
                yield saver, RaftdSaver(client)
        elif framework == "adk":
            from google.adk.sessions import DatabaseSessionService
            from raftd.google_adk import RaftdSessionService

            yield DatabaseSessionService(db_engine=engine), RaftdSessionService(client)
        else:
            from agents.extensions.memory import SQLAlchemySession
            from raftd.openai_agents import RaftdSession

            await SQLAlchemySession("0", engine=engine, create_tables=True).get_items()
            yield lambda id: SQLAlchemySession(id, engine=engine), lambda id: RaftdSession(client, id)
    await engine.dispose()


async def write_first_chat(framework: str, database: str, url: str) -> None:
    question, answer = (Random(seed).randbytes(TEXT_BYTES // 4).hex() for seed in (0, 1))
    async with stores(framework, database, url) as (source, _):
        if framework == "langgraph":
            from langgraph.graph import START, MessagesState, StateGraph

            await source.setup()
            builder = StateGraph(MessagesState).add_node("reply", lambda state: {"messages": [("ai", answer)]})
            graph: Any = builder.add_edge(START, "reply").compile(checkpointer=source)
            await graph.ainvoke({"messages": [("user", question)]}, {"configurable": {"thread_id": "0"}})
        elif framework == "adk":
            from google.adk.events import Event
            from google.genai.types import Content, Part

            session = await source.create_session(app_name="shop", user_id="ada", session_id="0")
            for author, text in [("user", question), ("clerk", answer)]:
                await source.append_event(session, Event(author=author, content=Content(parts=[Part(text=text)])))
        else:
            await source("0").add_items(
                [{"role": "user", "content": question}, {"role": "assistant", "content": answer}]
            )


def timed_copy(framework: str, database: str, url: str, chats: int, journal: Path) -> Figures:
    listing_bytes = 0

    def note_listing(_: object) -> None:
        nonlocal listing_bytes
        listing_bytes = listing_bytes or peak_bytes()

    async def copy() -> Figures:
        ids = {"langgraph": None, "adk": ["shop"], "openai": list(map(str, range(chats)))}[framework]
        async with stores(framework, database, url) as (source, target):
            cpu_start, start = time.process_time(), time.perf_counter()
            report = await copy_conversations(source, target, ids, journal=journal, progress=note_listing)
            if report.copied != chats:
                raise SystemExit(f"{report.copied} of {chats} chats were copied")
            return Figures(time.process_time() - cpu_start, time.perf_counter() - start, peak_bytes(), listing_bytes)

    return asyncio.run(copy())


def peak_bytes() -> int:
    [kibibytes] = re.findall(r"VmHWM:\s*(\d+) kB", Path("/proc/self/status").read_text())
    return 1024 * int(kibibytes)


if __name__ == "__main__":
    run(main)
