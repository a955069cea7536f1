"""The operations of a store, as steps."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import partial
from heapq import merge
from itertools import chain, islice, repeat
from math import inf

from langgraph.checkpoint.serde.base import SerializerProtocol
from langgraph.store.base import GetOp, IndexConfig, Item, ListNamespacesOp, Op, PutOp, Result, SearchItem, SearchOp

from ... import Conflict, Delete, KeyValue, Put, RevisionIs
from ..._adapters.files import Closing, Files, Sweep
from ..._core.steps import Steps, answer_to
from ..._http.messages import Call, Page
from ..._kv import keys as kv
from .._common.capacity import refresh_unless_full
from .._common.steps import LARGEST_PAGE, LARGEST_TRANSACTION, Change, Pacer, attempt, batches, read, repeated
from .._common.sweeper import seconds
from . import vectors
from .filters import has_fields
from .items import (
    FILES,
    ROOT,
    SMALL_ITEM_BYTES,
    TTL_MARGIN,
    Header,
    Listed,
    Namespace,
    StoredItem,
    item_key,
    namespace_prefix,
)
from .listing import Listing
from .matrix import FLOAT_BYTES, Query, Scored
from .namespaces import NamespaceLister
from .reader import Reader
from .writer import Writer

Candidate = tuple[float | None, Listed]


@dataclass
class Batch:
    """One call of `batch`. Its reads see none of its puts, and of two puts of one item the last counts."""

    operations: Sequence[Op]
    serde: SerializerProtocol
    index: IndexConfig | None
    omits_expired: bool
    refreshes_on_read: bool
    reader: Reader
    writer: Writer
    files: Files
    now: float = 0.0
    _documents: dict[str, list[float]] = field(default_factory=dict)
    _queries: dict[str, list[float]] = field(default_factory=dict)

    @property
    def documents(self) -> list[str]:
        """The texts of items that need a vector."""
        return list(dict.fromkeys(text for put in self._puts.values() for text in vectors.texts(put, self.index)))

    @property
    def queries(self) -> list[str]:
        """The queries that need a vector."""
        return list(dict.fromkeys(each.query for each in self.operations if isinstance(each, SearchOp) and each.query))

    def embedded(self, documents: Iterable[Sequence[float]], queries: Iterable[Sequence[float]]) -> None:
        """Takes the vectors of `documents` and `queries`."""
        unit = partial(vectors.unit, dimensions=(self.index or {}).get("dims"))
        self._documents = dict(zip(self.documents, map(unit, documents), strict=True))
        self._queries = dict(zip(self.queries, map(unit, queries), strict=True))

    def steps(self, now: float) -> Steps[list[Result]]:
        self.now = now
        results: list[Result] = []
        for operation in self.operations:
            match operation:
                case GetOp():
                    results.append((yield from repeated(partial(self._get, operation), _changing())))
                case SearchOp():
                    results.append((yield from repeated(partial(self._search, operation), _changing())))
                case ListNamespacesOp():
                    results.append((yield from self._namespaces(operation)))
                case PutOp():
                    results.append(None)
                case _:
                    raise ValueError(f"{type(operation).__name__} is not a GetOp, SearchOp, ListNamespacesOp or PutOp")
        items = {key: self._item(key, put, position) for position, (key, put) in enumerate(self._puts.items())}
        yield from self.writer.write(self.files, items, self._visible)
        return results

    # Read

    def _get(self, get: GetOp) -> Steps[Item | None]:
        item = self._visible((yield from read(item_key(get.namespace, get.key))))
        if item is None:
            return None
        whole = yield from self.reader.whole(item)
        if get.refresh_ttl:
            yield from self._renew([item])
        return Item(**whole.fields(self.serde))

    def _search(self, search: SearchOp) -> Steps[list[SearchItem]]:
        """The most similar first. Without a score, the most recently updated first."""
        vector = self._queries.get(search.query or "")
        query = Query(vector) if vector else None
        prefix = namespace_prefix(search.namespace_prefix)
        listing = yield from self.reader.listing(prefix, query.dimensions if query else None)
        candidates: Iterator[Candidate] = zip(repeat(None), listing.items)
        if query:
            candidates = yield from self._ranked(listing, search, query)
        if self.now >= listing.first_expiry:
            candidates = (each for each in candidates if self._is_visible(each[1].header))
        offset = min(max(search.offset, 0), len(listing.items))
        if not search.filter:
            candidates = islice(candidates, offset, None)
            offset = 0
        page = (yield from self._first_matches(candidates, offset + search.limit, search, query))[offset:]
        results = []
        pacer = Pacer()
        for score, item in page:
            whole = yield from self.reader.whole(item)
            results.append(SearchItem(**whole.fields(self.serde), score=score))
            yield from pacer.pause()
        if search.refresh_ttl:
            yield from self._renew(item for _, item in page)
        return results

    def _ranked(self, listing: Listing, search: SearchOp, query: Query) -> Steps[Iterator[Candidate]]:
        assert listing.matrix
        others = (each for each in listing.outside_matrix.values() if self._is_visible(each.header))
        matches = yield from self._first_matches(zip(repeat(None), others), len(listing.items), search, query)
        scored = sorted(((score, item.listed) for score, item in matches if score is not None), key=_order)
        unscored = ((None, each) for each in listing.items if not each.header.vector_sizes)
        merged = merge((yield from listing.matrix.ranked(query)), scored, key=_order)
        return chain(merged, unscored)

    def _first_matches(
        self, candidates: Iterator[Candidate], needed: int, search: SearchOp, query: Query | None
    ) -> Steps[list[tuple[float | None, StoredItem]]]:
        """Scores those that have no score yet, or that have changed since they were listed."""
        found: list[tuple[float | None, StoredItem]] = []
        pacer = Pacer()
        while len(found) < needed:
            count = LARGEST_TRANSACTION if search.filter else min(LARGEST_TRANSACTION, needed - len(found))
            if not (part := list(islice(candidates, count))):
                break
            items = yield from self.reader.read([listed for _, listed in part])
            for score, listed in part:
                item = items.get(listed.key) if len(found) < needed else None
                if item and self._is_visible(item.header) and (yield from self._matches(item, search)):
                    if query and (score is None or item.revision != listed.revision):
                        score = yield from self._score(item, query)
                    found.append((score, item))
                yield from pacer.pause()
        return sorted(found, key=lambda match: inf if match[0] is None else -match[0])

    def _matches(self, item: StoredItem, search: SearchOp) -> Steps[bool]:
        return not search.filter or has_fields((yield from self.reader.whole(item)).value(self.serde), search.filter)

    def _score(self, item: StoredItem, query: Query) -> Steps[float | None]:
        """The greatest cosine of the query and the item's vectors. Raises ValueError if their dimensions differ."""
        if not item.header.vector_sizes:
            return None
        if set(item.header.vector_sizes) != {FLOAT_BYTES * query.dimensions}:
            raise ValueError(
                f"{item.key} was not embedded with {query.dimensions} dimensions: put it again with this embedding"
            )
        rows = item.vectors or (yield from self.reader.whole(item)).vectors
        assert rows, f"{item.key} was stripped, but is not in the matrix"
        return float(max(query.scores(rows)))

    def _namespaces(self, operation: ListNamespacesOp) -> Steps[list[Namespace]]:
        def is_live(entry: KeyValue) -> bool:
            return self._visible(entry) is not None

        return NamespaceLister(operation, self.reader, is_live if self.omits_expired else None).steps()

    def _visible(self, entry: KeyValue | None) -> StoredItem | None:
        item = StoredItem.read(entry) if entry else None
        return item if item and self._is_visible(item.header) else None

    def _is_visible(self, header: Header) -> bool:
        return not (self.omits_expired and header.has_expired(self.now))

    # Write

    @property
    def _puts(self) -> dict[str, PutOp]:
        return {item_key(each.namespace, each.key): each for each in self.operations if isinstance(each, PutOp)}

    def _item(self, key: str, put: PutOp, position: int) -> StoredItem | None:
        if put.value is None:
            return None
        format, content = self.serde.dumps_typed(dict(put.value))
        packed = [vectors.packed(self._documents[text]) for text in vectors.texts(put, self.index)]
        body = b"".join([*packed, content])
        ttl = seconds("ttl", put.ttl)
        margin = TTL_MARGIN if self.refreshes_on_read and len(body) > SMALL_ITEM_BYTES else 0
        header = Header(
            format,
            created=self.now,
            updated=self.now,
            first_revision=0,
            position=position,
            ttl=ttl,
            expiry=None if ttl is None else self.now + ttl * (1 + margin),
            vector_sizes=tuple(map(len, packed)),
        )
        return StoredItem(key, header, body)

    def _renew(self, items: Iterable[StoredItem]) -> Steps[None]:
        """Whoever has changed an item meanwhile has renewed it, or deleted it."""
        margin = TTL_MARGIN if self.refreshes_on_read else 0
        due = [item for item in items if item.renewed(self.now, margin)]
        complete = [item for item in due if not item.is_stripped]
        keys = [item.key for item in due if item.is_stripped]
        for start in range(0, len(keys), LARGEST_TRANSACTION):
            entries = yield from self.reader.entries(keys[start : start + LARGEST_TRANSACTION])
            complete += map(StoredItem.read, filter(None, entries))
        renewed = filter(None, (item.renewed(self.now, margin) for item in complete))
        changes = [Change([Put(item.key, bytes(item))], [RevisionIs(item.key, item.revision)]) for item in renewed]
        if changes:
            others = f" and {len(changes) - 1} more" if len(changes) > 1 else ""
            subject = f"item {changes[0].operations[0].key}{others}"
            yield from refresh_unless_full(subject, _attempt_each(changes, self.writer.part_size))


def sweep(part_size: int, now: float, closes: Closing = "none") -> Steps[int]:
    """Deletes unused heaps, and the items that have expired and are not changed meanwhile. Returns how many items."""
    heaps = Sweep(FILES, ROOT, closes)
    count = 0
    call: Call[Page[KeyValue]] | None = kv.page(ROOT, LARGEST_PAGE)
    while call:
        page: Page[KeyValue] = yield from answer_to(call)
        expired = [item for item in map(StoredItem.read, page.items) if item.header.has_expired(now)]
        count += yield from _delete_unchanged(expired, part_size)
        yield from heaps.advance(page.items)
        call = page.next
    yield from heaps.finish()
    yield from FILES.collect()
    return count


def _delete_unchanged(items: Sequence[StoredItem], part_size: int) -> Steps[int]:
    small = [Change([Delete(item.key)], [RevisionIs(item.key, item.revision)]) for item in items if not item.file]
    count = yield from _attempt_each(small, part_size)
    for item in items:
        if item.file:
            unchanged = RevisionIs(item.key, item.revision)
            count += yield from FILES.commit([unchanged], [Delete(item.key)], removed=[item.file])
    return count


def _order(scored: Scored) -> Scored:
    return -scored[0], scored[1]


def _changing() -> Conflict:
    return Conflict("a large item was replaced during each attempt to read it: retry")


def _attempt_each(changes: Iterable[Change], size: int) -> Steps[int]:
    """Applies those whose conditions are met, together where all are. Returns how many."""
    count = 0
    for batch in batches(changes, size):
        if (yield from attempt(sum(batch, Change()))).succeeded:
            count += len(batch)
        elif len(batch) > 1:
            for change in batch:
                count += (yield from attempt(change)).succeeded
    return count
