"""Long-term memory in a copy. Each item is a conversation of one part, and its name is (namespace, key)."""

from collections.abc import Sequence
from typing import Any

from langgraph.store.base import GetOp, ListNamespacesOp, PutOp, SearchOp

from ..._adapters.copying.parts import Part, Parts
from ..._adapters.copying.stores import Stores, call
from ..._adapters.digests import digest
from .._common.steps import read_revisions
from .._store.items import Namespace, namespace_prefix, place_of
from .._store.store import RaftdStore

PAGE_ITEMS = 500
ALL_NAMESPACES = 2**31 - 1

Name = tuple[Namespace, str]


class Items(Stores):
    async def all_ids(self) -> list[Namespace]:
        """The namespaces that are not within another."""
        if isinstance(self.source, RaftdStore):
            return [()]
        [listed] = await call(self.source, "batch", [ListNamespacesOp(limit=ALL_NAMESPACES)])
        known = set(listed)
        return [each for each in listed if not any(each[:length] in known for length in range(len(each)))]

    async def names(self, id: str | Sequence[str]) -> list[Name]:
        prefix = (id,) if isinstance(id, str) else tuple(id)
        if isinstance(self.source, RaftdStore):
            # A search would also download the values.
            return list(map(place_of, await self.source._runner.arun(read_revisions(namespace_prefix(prefix)))))
        limit = PAGE_ITEMS
        names: list[Name] = []
        while True:
            search = SearchOp(prefix, limit=limit, offset=len(names), refresh_ttl=False)
            [page] = await call(self.source, "batch", [search])
            names += [(item.namespace, item.key) for item in page]
            if len(page) < limit:
                if len(page) == len(names) or len(set(names)) == len(names):
                    return names[::-1]
                # Items with equal times have no fixed order. Pages that repeat one have omitted another.
                limit *= 4
                names = []

    async def read(self, store: Any, name: Name) -> Parts:
        [item] = await call(store, "batch", [GetOp(*name, refresh_ttl=False)])
        return {digest(item.value): Part(None, item.value)} if item else {}

    async def write(self, store: Any, name: Name, parts: Parts, present: Parts, replaces: bool) -> None:
        ttl = (store.ttl_config or {}).get("default_ttl")
        await call(store, "batch", [PutOp(*name, part.value, ttl=ttl) for part in parts.values()])
