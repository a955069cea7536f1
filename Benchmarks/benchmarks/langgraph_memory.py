"""Usage: scripts/measure langgraph-memory [--memories N]... [--dimensions N]... [--queries N] [--rounds N]

A query for the ten most similar memories: RaftdStore on three nodes, and PostgresStore on one server with pgvector's
default index. They alternate at each query. The vectors are computed beforehand, by all-MiniLM-L6-v2; a random isometry
maps them to more than 384 dimensions. Times are medians, and recall is that of the exact top ten.

  cold            the first query of a new store object, in each of --rounds
  warm            each of --queries different queries
  after a write   another store object has just put an item into the namespace
  with a writer   as warm, while another process writes about 50 unrelated items a second to each system

Bytes are counted afterwards, through a proxy. The first run downloads the model, and installs PostgreSQL with
micromamba.
"""

import re
import struct
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from itertools import count, product
from multiprocessing import get_context
from statistics import mean, median
from typing import Any, NamedTuple

from testbed.figures import markdown_head, markdown_row
from testbed.node import Node
from testbed.packages import require
from testbed.proxy import Proxy
from testbed.running import Arguments, run

from benchmarks import database_peers, memories
from benchmarks.database_peers import postgres_title, raftd_and_postgres, store_at
from benchmarks.rounds import interleave

TOP = 10
FILL_BATCH = 1000
WRITE_PAUSE_SECONDS = 0.02
START_SECONDS = 120
PHASES = ("cold", "warm", "after a write", "with a writer")


class Sample(NamedTuple):
    milliseconds: float
    cpu_milliseconds: float
    """Of the client."""
    recall: float


class Case:
    """One namespace, whose memories have their numbers as keys."""

    def __init__(self, dimensions: int, size: int):
        texts, self.questions = memories.texts()
        vectors = memories.embeddings(texts + self.questions, dimensions)
        self.name = f"{dimensions:,}; {size:,}"
        self.namespace = (f"memories_{dimensions}_{size}",)
        self.texts = texts[:size]
        self.matrix = vectors[:size]
        self.vectors = dict(zip(texts + self.questions, vectors, strict=True))
        self.index = {"dims": dimensions, "embed": self.embed, "fields": ["text"]}
        self.exact = {each: set((self.matrix @ self.vectors[each]).argsort()[-TOP:]) for each in self.questions}

    def embed(self, texts: list[str]) -> list[list[float]]:
        return [self.vectors[text].tolist() for text in texts]

    def query(self, store: Any, number: int) -> Sample:
        question = self.questions[number % len(self.questions)]
        start = time.perf_counter()
        cpu_start = time.process_time()
        found = store.search(self.namespace, query=question, limit=TOP)
        cpu_seconds = time.process_time() - cpu_start
        seconds = time.perf_counter() - start
        recall = len(self.exact[question] & {int(item.key) for item in found}) / TOP
        return Sample(1000 * seconds, 1000 * cpu_seconds, recall)

    def rewrite(self, store: Any, number: int) -> None:
        store.put(self.namespace, str(number % len(self.texts)), {"text": self.texts[number % len(self.texts)]})


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--memories", type=int, action="append")
    parser.add_argument("--dimensions", type=int, action="append")
    parser.add_argument("--queries", type=int, default=100)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    sizes = options.memories or [1000, memories.MEMORIES]
    dimensions = options.dimensions or [memories.MODEL_DIMENSIONS, 1536]
    if not TOP <= min(sizes) <= max(sizes) <= memories.MEMORIES or min(dimensions) < memories.MODEL_DIMENSIONS:
        parser.error(f"use {TOP} to {memories.MEMORIES} memories, and at least {memories.MODEL_DIMENSIONS} dimensions")
    require("embeddings")
    programs = database_peers.pgvector_programs()
    control = (programs.parent / "share/extension/vector.control").read_text()
    [pgvector] = re.findall(r"default_version = '(.+)'", control)
    title = f"raftd / {postgres_title(programs)} with pgvector {pgvector}; times in ms"
    downloads = "raftd's download: cold; warm; after a write"
    print(markdown_head(title, "dimensions; memories", *PHASES, "warm, client CPU", "recall", downloads, "HNSW used"))
    for case in (Case(*pair) for pair in product(dimensions, sizes)):
        with raftd_and_postgres(programs) as (cluster, database):
            print(row(case, cluster.wait_leader(), database, options.queries, options.rounds), flush=True)
    return 0


def row(case: Case, leader: Node, database: str, queries: int, rounds: int) -> str:
    def both(phase: str, field: str, summary: Callable[[list[float]], float] = median, digits: int = 1) -> str:
        figures = (summary([getattr(each, field) for each in samples[phase, url]]) for url in urls)
        return " / ".join(f"{figure:,.{digits}f}" for figure in figures)

    urls = [leader.url, database]
    fill_raftd(case, leader.url)
    fill_postgres(case, database)
    samples = measure(case, urls, queries, rounds)
    times = [both(phase, "milliseconds") for phase in PHASES]
    warm = both("warm", "cpu_milliseconds"), both("warm", "recall", mean, 3)
    return markdown_row(case.name, *times, *warm, count_bytes(case, leader), "yes" if used_index(database) else "no")


def measure(case: Case, urls: list[str], queries: int, rounds: int) -> dict[tuple[str, str], list[Sample]]:
    samples = defaultdict(list)
    for number, url in interleave(urls, rounds):
        with store_at(url, case.index) as store:
            samples["cold", url].append(case.query(store, number))
    with ExitStack() as stack:
        stores, others = ({url: stack.enter_context(store_at(url, case.index)) for url in urls} for _ in range(2))
        for store in stores.values():
            case.query(store, -1)
        for number, url in interleave(urls, queries):
            samples["warm", url].append(case.query(stores[url], number))
        with writer(urls):
            for number, url in interleave(urls, queries):
                samples["with a writer", url].append(case.query(stores[url], number))
        for number, url in interleave(urls, queries):
            case.rewrite(others[url], number)
            samples["after a write", url].append(case.query(stores[url], number))
    return samples


def count_bytes(case: Case, leader: Node) -> str:
    with (
        Proxy(leader.client_port, hides_target=True) as proxy,
        store_at(proxy.url, case.index) as store,
        store_at(leader.url, case.index) as other,
    ):

        def download(number: int) -> int:
            proxy.received = 0
            case.query(store, number)
            return proxy.received

        cold = download(0)
        other.put(("other",), "note", {}, index=False)
        warm = download(1)
        case.rewrite(other, 0)
        return f"{cold / 1e6:.1f} MB; {warm / 1e3:.1f} KB; {download(2) / 1e3:.1f} KB"


@contextmanager
def writer(urls: list[str]) -> Iterator[None]:
    context = get_context("spawn")
    has_started = context.Event()
    process = context.Process(target=write_forever, args=(urls, has_started), daemon=True)
    process.start()
    try:
        if not has_started.wait(START_SECONDS):
            raise SystemExit("the writer did not start")
        yield
        if not process.is_alive():
            raise SystemExit("the writer has failed")
    finally:
        process.kill()
        process.join()


def write_forever(urls: list[str], has_started: Any) -> None:
    with ExitStack() as stack:
        stores = [stack.enter_context(store_at(url)) for url in urls]
        for number in count():
            for store in stores:
                store.put(("other",), str(number % 100), {"number": number})
            has_started.set()
            time.sleep(WRITE_PAUSE_SECONDS)


def fill_raftd(case: Case, url: str) -> None:
    with store_at(url, case.index) as store:
        put_all(case, store, index=None)


def fill_postgres(case: Case, url: str) -> None:
    """It copies the vectors in, and then builds the store's own index. Putting them would take minutes."""
    with store_at(url, case.index) as store:
        store.setup()
        put_all(case, store, index=False)
        query = "SELECT indexname, indexdef FROM pg_indexes WHERE indexdef LIKE '%USING hnsw%'"
        [index] = store.conn.execute(query).fetchall()
        store.conn.execute(f"DROP INDEX {index['indexname']}")
        statement = "COPY store_vectors (prefix, key, field_name, embedding) FROM STDIN (FORMAT BINARY)"
        with store.conn.cursor().copy(statement) as copy:
            copy.set_types(["text", "text", "text", "bytea"])
            for number, vector in enumerate(case.matrix):
                encoded = struct.pack(">HH", len(vector), 0) + vector.astype(">f4").tobytes()
                copy.write_row([case.namespace[0], str(number), "text", encoded])
        for statement in ("SET maintenance_work_mem = '512MB'", index["indexdef"], "VACUUM ANALYZE", "CHECKPOINT"):
            store.conn.execute(statement)


def put_all(case: Case, store: Any, index: Any) -> None:
    from langgraph.store.base import PutOp

    puts = [PutOp(case.namespace, str(number), {"text": text}, index) for number, text in enumerate(case.texts)]
    for start in range(0, len(puts), FILL_BATCH):
        store.batch(puts[start : start + FILL_BATCH])


def used_index(url: str) -> bool:
    """For a small table, the planner may prefer a scan."""
    with store_at(url) as store:
        query = "SELECT idx_scan FROM pg_stat_user_indexes WHERE pg_get_indexdef(indexrelid) LIKE '%USING hnsw%'"
        return bool(store.conn.execute(query).fetchone()["idx_scan"])


if __name__ == "__main__":
    run(main)
