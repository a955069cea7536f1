"""The store as LangGraph calls it: it embeds texts, and carries out the steps of `batch`."""

import asyncio
import time
from collections.abc import Iterable
from contextlib import AbstractContextManager
from dataclasses import replace
from functools import partial

from langgraph.checkpoint.serde.base import SerializerProtocol
from langgraph.checkpoint.serde.jsonplus import JsonPlusSerializer
from langgraph.store.base import BaseStore, IndexConfig, Op, PutOp, Result, TTLConfig, ensure_embeddings

from ... import AsyncClient, Client, Lease
from ..._adapters.fence import Fence, fencing
from ..._core.steps import Steps
from .._common.runner import Runner
from .._common.steps import PART_SIZE
from .._common.sweeper import Sweeper, seconds
from .._saver.saver import fence_of_graph
from .batch import Batch, sweep
from .items import FILES
from .matrix import load_numpy
from .reader import CACHE_SIZE, Reader
from .vectors import checked
from .writer import Writer


class RaftdStore(BaseStore):
    """Long-term memory in raftd, with blocking and async methods.

    With `index`, `search` ranks items by cosine similarity to the query. Without a query, it returns the most recently
    updated first. A query without `index` raises ValueError, as does an option of `index` that cannot take effect.

    `updated_at` is by the writer's clock, and a TTL refresh does not change it.

    Filters and vectors are evaluated in the client: the first search reads all items under its prefix, and later ones
    only what has changed. The store caches about `cache_size` bytes for that, 256 MiB by default. Half of it holds the
    listings: 1 KB for each item, and 4 bytes for each dimension of a vector.

    A TTL is any number of minutes, measured by the clients' clocks. Reads refresh it by default, and omit expired items
    unless `omit_expired` is False. `sweep_ttl` deletes expired items, and runs automatically every
    `sweep_interval_minutes`, which defaults to `default_ttl`, or an hour if that is shorter. Unless `refresh_on_read`
    is False, an item may outlive its TTL by 5 %, so that reads rewrite it at most once in that time.

    An item above the nodes' `--max-value-size` is stored in a heap. `part_size` is the number of bytes that a batch
    writes at a time, at most that limit.

    Within `stream_reply`, `fenced`, or a graph whose RaftdSaver has a Lease, a put or deletion raises LeaseLost if the
    run has lost its lease without finishing."""

    supports_ttl = True

    def __init__(
        self,
        client: Client | AsyncClient,
        *,
        index: IndexConfig | None = None,
        ttl: TTLConfig | None = None,
        serde: SerializerProtocol | None = None,
        part_size: int = PART_SIZE,
        cache_size: int = CACHE_SIZE,
    ):
        self.index_config = checked(index) if index else None
        self.embeddings = ensure_embeddings(index.get("embed")) if index else None
        if index:
            # In the first query, this import would block the event loop.
            load_numpy()
        self.ttl_config = ttl
        ttl = ttl or {}
        seconds("default_ttl", ttl.get("default_ttl"))
        self._omits_expired = ttl.get("omit_expired", True)
        self._refreshes_on_read = ttl.get("refresh_on_read", True)
        self._serde = serde or JsonPlusSerializer()
        self._runner = Runner(client)
        self._reader = Reader(self._runner.cluster.access, cache_size)
        self._writer = Writer(part_size)
        self._sweeper = Sweeper(self._runner, ttl, partial(sweep, part_size))

    def batch(self, ops: Iterable[Op]) -> list[Result]:
        batch = self._batch(ops)
        if self.embeddings:
            documents = self.embeddings.embed_documents(texts) if (texts := batch.documents) else []
            batch.embedded(documents, map(self.embeddings.embed_query, batch.queries))
        return self._runner.run(batch.steps(time.time()))

    async def abatch(self, ops: Iterable[Op]) -> list[Result]:
        batch = self._batch(ops)
        if self.embeddings:
            documents = await self.embeddings.aembed_documents(texts) if (texts := batch.documents) else []
            batch.embedded(documents, await asyncio.gather(*map(self.embeddings.aembed_query, batch.queries)))
        return await self._runner.arun(batch.steps(time.time()))

    def fenced(self, lease: Lease | str) -> AbstractContextManager[None]:
        """Makes the puts and deletions of a `with` block, and of the tasks that it starts, depend on this lease or
        claim. That ends if the block ends without an exception."""
        return fencing(lease, self._runner.cluster, is_explicit=True)

    def sweep_ttl(self, *, erase: bool = False) -> int:
        """Deletes the items that have expired by this machine's clock, and returns how many. It reads all keys
        with their values, and also deletes the heaps that no item uses, including that of an interrupted put.

        With `erase`, it also deletes the uncommitted heaps of an import, which fails if it is still running. It then
        raises Forbidden if the token may not delete every heap of the store."""
        return self._runner.run(self._explicit_sweep(erase))

    async def asweep_ttl(self, *, erase: bool = False) -> int:
        """The async version of `sweep_ttl`."""
        return await self._runner.arun(self._explicit_sweep(erase))

    def _explicit_sweep(self, erase: bool) -> Steps[int]:
        """Unlike the automatic one, it does not wait for open uploads to expire."""
        return sweep(self._writer.part_size, time.time(), "all" if erase else "closable")

    def _batch(self, operations: Iterable[Op]) -> Batch:
        self._sweeper.start()
        listed = list(operations)
        cluster = self._runner.cluster
        has_writes = any(isinstance(each, PutOp) for each in listed)
        files = replace(FILES, fence=Fence.of(cluster) or fence_of_graph(cluster)) if has_writes else FILES
        batch = Batch(
            listed,
            self._serde,
            self.index_config,
            self._omits_expired,
            self._refreshes_on_read,
            self._reader,
            self._writer,
            files,
        )
        if batch.queries and not self.index_config:
            raise ValueError(
                "this RaftdStore has no index, so it cannot search by a query: omit the query, or pass index= to "
                "RaftdStore. The index in langgraph.json does not apply to it."
            )
        return batch
