"""The operations of a store, as steps."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from functools import partial
from itertools import takewhile
from math import inf

from langgraph.checkpoint.serde.base import SerializerProtocol
from langgraph.store.base import GetOp, IndexConfig, Item, ListNamespacesOp, Op, PutOp, Result, SearchItem, SearchOp

from ... import Conflict, Delete, Exists, KeyValue, Missing, Put, RevisionIs
from .._capacity import refresh_unless_full
from .._steps import Change, Steps, apply, attempt, batches, read, read_revisions, repeated, scan
from .._sweeper import seconds
from . import vectors
from .filters import has_fields, meets
from .items import ROOT, Header, Namespace, StoredItem, item_key, namespace_prefix, place_of


@dataclass
class Batch:
    """One call of `batch`. Its reads see none of its puts, and of two puts of one item the last counts."""

    operations: Sequence[Op]
    serde: SerializerProtocol
    index: IndexConfig | None
    omits_expired: bool
    part_size: int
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
                    results.append((yield from self._get(operation)))
                case SearchOp():
                    results.append((yield from self._search(operation)))
                case ListNamespacesOp():
                    results.append((yield from self._namespaces(operation)))
                case PutOp():
                    results.append(None)
                case _:
                    raise ValueError(f"{type(operation).__name__} is not a GetOp, SearchOp, ListNamespacesOp or PutOp")
        unwritten = {key: self._item(key, put, position) for position, (key, put) in enumerate(self._puts.items())}
        busy = Conflict("these items are being created and deleted concurrently, so some were not stored: retry")
        yield from repeated(lambda: self._write(unwritten), busy)
        return results

    # Read

    def _get(self, get: GetOp) -> Steps[Item | None]:
        item = self._visible((yield from read(item_key(get.namespace, get.key))))
        if item and get.refresh_ttl:
            yield from self._renew([item])
        return Item(**item.fields(self.serde)) if item else None

    def _search(self, search: SearchOp) -> Steps[list[SearchItem]]:
        """The most similar first. Without a score, the most recently updated first."""
        query = self._queries.get(search.query or "")

        def scored(entry: KeyValue) -> tuple[float | None, StoredItem] | None:
            item = self._visible(entry)
            if item is None or (search.filter and not has_fields(item.value(self.serde), search.filter)):
                return None
            return vectors.similarity(query, item.vectors, item.key) if query else None, item

        def rank(score: float | None, item: StoredItem) -> tuple[float, ...]:
            return inf if score is None else -score, *item.rank

        found = yield from scan(namespace_prefix(search.namespace_prefix), scored)
        page = sorted(found, key=lambda match: rank(*match))[search.offset : search.offset + search.limit]
        if search.refresh_ttl:
            yield from self._renew(item for _, item in page)
        return [SearchItem(**item.fields(self.serde), score=score) for score, item in page]

    def _namespaces(self, listing: ListNamespacesOp) -> Steps[list[Namespace]]:
        """Reads the keys, and of each namespace items until one has not expired, the last written first."""
        conditions = listing.match_conditions or ()
        path = next((each.path for each in conditions if each.match_type == "prefix"), ())
        revisions = yield from read_revisions(namespace_prefix(tuple(takewhile(lambda label: label != "*", path))))
        members = defaultdict(list)
        for key in sorted(revisions, key=revisions.__getitem__, reverse=True):
            namespace, _ = place_of(key)
            if all(meets(namespace, condition) for condition in conditions):
                members[namespace[: listing.max_depth]].append(key)
        found: list[Namespace] = []
        for namespace in sorted(members):
            if len(found) >= listing.offset + listing.limit:
                break
            for key in members[namespace]:
                if not self.omits_expired or self._visible((yield from read(key))):
                    found.append(namespace)
                    break
        return found[listing.offset :]

    def _visible(self, entry: KeyValue | None) -> StoredItem | None:
        item = StoredItem.read(entry) if entry else None
        return None if item and self.omits_expired and item.has_expired(self.now) else item

    # Write

    @property
    def _puts(self) -> dict[str, PutOp]:
        return {item_key(each.namespace, each.key): each for each in self.operations if isinstance(each, PutOp)}

    def _item(self, key: str, put: PutOp, position: int) -> StoredItem | None:
        if put.value is None:
            return None
        format, content = self.serde.dumps_typed(dict(put.value))
        packed = [vectors.packed(self._documents[text]) for text in vectors.texts(put, self.index)]
        ttl = seconds("ttl", put.ttl)
        header = Header(
            format,
            created=self.now,
            updated=self.now,
            first_revision=0,
            position=position,
            ttl=ttl,
            expiry=None if ttl is None else self.now + ttl,
            vector_sizes=[len(vector) for vector in packed],
        )
        return StoredItem(key, header, packed, content)

    def _write(self, unwritten: dict[str, StoredItem | None]) -> Steps[None]:
        """Stores items, deletes those that are None, and takes out what is done. Updates do not hold each other up."""
        changes = []
        for key, item in unwritten.items():
            if item is None:
                changes.append(Change([Delete(key)]))
                continue
            entry = yield from read(key)
            old = self._visible(entry)
            put = Put(key, bytes(item.succeeding(old) if old else item))
            changes.append(Change([put], [Exists(key) if entry else Missing(key)]))
        for batch in batches(changes, self.part_size):
            change = sum(batch, Change())
            yield from apply(change)
            for operation in change.operations:
                del unwritten[operation.key]

    def _renew(self, items: Iterable[StoredItem]) -> Steps[None]:
        """Whoever has changed an item meanwhile has renewed it, or deleted it."""
        renewed = filter(None, (item.renewed(self.now) for item in items))
        changes = [Change([Put(item.key, bytes(item))], [RevisionIs(item.key, item.revision)]) for item in renewed]
        if changes:
            others = f" and {len(changes) - 1} more" if len(changes) > 1 else ""
            subject = f"item {changes[0].operations[0].key}{others}"
            yield from refresh_unless_full(subject, _attempt_each(changes, self.part_size))


def sweep(part_size: int, now: float) -> Steps[int]:
    """Deletes the items that have expired and are not changed meanwhile. Returns how many."""

    def deletion(entry: KeyValue) -> Change | None:
        if not StoredItem.read(entry).has_expired(now):
            return None
        return Change([Delete(entry.key)], [RevisionIs(entry.key, entry.revision)])

    return (yield from _attempt_each((yield from scan(ROOT, deletion)), part_size))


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
