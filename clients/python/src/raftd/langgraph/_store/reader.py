"""Reads items through bounded caches. Each search validates them, so it never uses a stale item."""

import logging
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from math import ceil, inf
from operator import attrgetter
from time import monotonic

from ... import KeyValue, WrongAddress
from ... import _keys as kv
from ..._access import Access
from ..._cache import Cache
from ..._messages import Answer
from .._steps import LARGEST_PAGE, LARGEST_TRANSACTION, Overtaken, Pacer, Steps, read, read_pages
from .entries import entries_of, read_changes, read_entries, read_singly, scan_pages
from .items import Listed, StoredItem
from .listing import Listing, Updates
from .matrix import Matrix

CACHE_SIZE = 256 * 1024 * 1024
LISTINGS_SHARE = 1 / 2
"""Of the cache, with their vectors."""
ITEMS_SHARE = 3 / 8
FILES_SHARE = 1 / 8
SCAN_PAGE = 250
"""With larger pages, the node and the client work in parallel for less of the time."""
RETRY_SECONDS = 60.0
"""After the read of changes was rejected, a prefix is listed for this long."""


class Reader:
    """Listings and files are cached for each token. An item is used only if the token's listing has it."""

    def __init__(self, access: Access, cache_size: int) -> None:
        if not cache_size > 0:
            raise ValueError(f"cache_size must be a positive number of bytes, not {cache_size}")
        self._access = access
        self._has_transactions = True
        """False behind a proxy that passes only the reads of keys."""
        self._listings: Cache[Listing] = Cache(ceil(cache_size * LISTINGS_SHARE))
        self._items: Cache[StoredItem] = Cache(ceil(cache_size * ITEMS_SHARE))
        self._files: Cache[bytes] = Cache(ceil(cache_size * FILES_SHARE))
        self._warning_size = cache_size * LISTINGS_SHARE

    def listing(self, prefix: str, dimensions: int | None) -> Steps[Listing]:
        """Includes every write that was acknowledged before the call. With `dimensions`, it has a matrix."""
        token = self._access.fingerprint
        known = self._listings.get((token, prefix))
        if known and known.matrix:
            dimensions = dimensions or known.matrix.dimensions
        if known and dimensions != (known.matrix and known.matrix.dimensions):
            known = None
        listing = yield from self._current(prefix, known, Matrix(dimensions) if dimensions else None)
        size = listing.size
        if token == self._access.fingerprint:
            self._listings.put((token, prefix), listing, size)
        if size > self._warning_size:
            self._warning_size = inf
            problem = "each search of %s downloads all its items: give RaftdStore a cache_size above %d"
            logging.getLogger("raftd.langgraph").warning(problem, prefix, size / LISTINGS_SHARE)
        return listing

    def read(self, listed: Sequence[Listed]) -> Steps[dict[str, StoredItem]]:
        """Up to LARGEST_TRANSACTION items with their bodies, as listed or newer. It may omit deleted ones.
        One that is as listed may be stripped."""
        found = {}
        for each in listed:
            if (cached := self._items.get(each.key)) and cached.listed == each:
                found[each.key] = cached
        entries = yield from self.entries([each.key for each in listed if each.key not in found])
        return found | {entry.key: self._cached(entry) for entry in entries if entry}

    def whole(self, item: StoredItem) -> Steps[StoredItem]:
        """The item with the contents of its heap. Raises Overtaken if it was replaced or deleted."""
        if item.file is None:
            return item
        key = self._access.fingerprint, item.file
        rest = self._files.get(key) or (yield from item.file.load())
        if rest is None:
            raise Overtaken
        self._files.put(key, rest, len(rest))
        return replace(item, body=item.body + rest, file=None)

    def entries(self, keys: Sequence[str]) -> Steps[list[KeyValue | None]]:
        """Up to LARGEST_TRANSACTION keys, from the cluster."""
        if self._has_transactions:
            with suppress(WrongAddress):
                return (yield from read_entries(keys))
        entries = yield from read_singly(keys)
        self._has_transactions = False
        return entries

    def _current(self, prefix: str, known: Listing | None, empty: Matrix | None) -> Steps[Listing]:
        processes = known.processes if known else frozenset()
        if known and known.cursor:
            changes = yield from read_changes(prefix, SCAN_PAGE, known.cursor)
            if changes.cursor and changes.processes <= processes:
                yield from self._parse(known, changes.entries, updates := Updates())
                return (yield from replace(known, cursor=changes.cursor).updated(updates))
            processes |= changes.processes
            if changes.code in ("other_cluster", "never_reached"):
                known = None
        cursor = None
        retry_at = known.retry_at if known else 0.0
        if monotonic() >= retry_at:
            # It precedes the listing, so that the next search sees what is written between two pages.
            start = yield from read_changes(prefix, SCAN_PAGE)
            cursor, processes = start.cursor, processes | start.processes
            retry_at = 0.0 if cursor else monotonic() + RETRY_SECONDS
        listing = (yield from self._relisted(prefix, known)) if known else None
        listing = listing or (yield from self._scan(prefix, Listing(empty)))
        return replace(listing, cursor=cursor, processes=processes, retry_at=retry_at)

    def _scan(self, prefix: str, empty: Listing) -> Steps[Listing]:
        updates = Updates()

        def take(response: Answer) -> None:
            for entry in entries_of(response):
                self._add(empty, entry, updates)

        yield from scan_pages(prefix, SCAN_PAGE, take)
        return (yield from empty.updated(updates))

    def _relisted(self, prefix: str, known: Listing) -> Steps[Listing | None]:
        """Lists the keys, and downloads those that differ. None if a scan is cheaper, or the cluster is another one."""
        revisions = dict((yield from read_pages(kv.revisions(prefix, LARGEST_PAGE), lambda pair: pair)))
        kept = {item.key: item for item in known.items if revisions.get(item.key) == item.revision}
        if 2 * len(kept) < len(revisions) or not (yield from _has_same_history(kept.values())):
            return None
        updates = Updates(dict.fromkeys(known.by_key.keys() - kept.keys()))
        changed = sorted(revisions.keys() - kept.keys())
        for start in range(0, len(changed), LARGEST_TRANSACTION):
            keys = changed[start : start + LARGEST_TRANSACTION]
            entries = yield from self.entries(keys)
            yield from self._parse(known, dict(zip(keys, entries, strict=True)), updates)
        return (yield from known.updated(updates))

    def _parse(self, listing: Listing, entries: Mapping[str, KeyValue | None], updates: Updates) -> Steps[None]:
        pacer = Pacer()
        for key, entry in entries.items():
            if entry:
                self._add(listing, entry, updates)
            else:
                updates.items[key] = None
                self._items.put(key, None)
            yield from pacer.pause()

    def _add(self, listing: Listing, entry: KeyValue, updates: Updates) -> None:
        item = self._cached(entry)
        updates.items[item.key] = item.listed
        if listing.matrix and (vectors := item.vectors):
            updates.vectors[item.key] = vectors

    def _cached(self, entry: KeyValue) -> StoredItem:
        item = StoredItem.read(entry)
        stripped = item.stripped()
        self._items.put(item.key, stripped, len(entry.key) + len(entry.value) - len(item.body) + len(stripped.body))
        return item


def _has_same_history(items: Collection[Listed]) -> Steps[bool]:
    """A new or restored cluster repeats revisions. The newest item shows that, since its header has a time."""
    if not items:
        return True
    newest = max(items, key=attrgetter("revision"))
    entry = yield from read(newest.key)
    return entry is not None and StoredItem.read(entry).listed == newest
