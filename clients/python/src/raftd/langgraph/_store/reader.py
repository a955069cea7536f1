"""Reads items through bounded caches. Each search validates them, so it never uses a stale item."""

import logging
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from math import ceil, inf
from operator import attrgetter
from time import monotonic

from ... import KeyValue, WrongAddress
from ..._adapters.cache import Cache
from ..._core.access import Access
from ..._core.steps import Steps, answer_to, read_pages
from ..._heaps import tags as heaps
from ..._http.messages import Answer, Page
from ..._kv import keys as kv
from .._common.steps import LARGEST_PAGE, LARGEST_TRANSACTION, Overtaken, Pacer
from .entries import MAX_SINGLE_READS, Changes, entries_of, read_changes, read_entries, read_singly, scan_pages
from .items import END, Listed, StoredItem
from .listing import Listing, Updates
from .matrix import Matrix
from .turns import Queues, Turn

CACHE_SIZE = 256 * 1024 * 1024
LISTINGS_SHARE = 1 / 2
"""Of the cache, with their vectors."""
ITEMS_SHARE = 3 / 8
FILES_SHARE = 1 / 8
SCAN_PAGE = 250
"""With larger pages, the node and the client work in parallel for less of the time."""
RETRY_SECONDS = 60.0
"""After the read of changes was rejected, a prefix is listed for this long."""
SMALL_LISTING = 100
"""With fewer keys, one request verifies both ends of a listing."""
EDGE_PAGE = 8
"""The keys that are listed at the start of a larger one, besides those that are new."""


class Reader:
    """Listings are cached for each token. An item is used only if the token's listing has it."""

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
        self._queues = Queues()

    def listing(self, prefix: str, dimensions: int | None) -> Steps[Listing]:
        """Includes every write that was acknowledged before the call. With `dimensions`, it has a matrix."""
        token = self._access.fingerprint
        refresh = partial(self._refresh, token, prefix, dimensions)
        turn = Turn(self._queues, (token, prefix), lambda listing: listing.can_rank(dimensions), refresh)
        yield turn
        assert turn.listing
        return turn.listing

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
        if rest := self._files.get(item.file):
            # Heaps have rules of their own. This raises Forbidden as the download would.
            yield from answer_to(heaps.tags(item.file.heap))
        elif (rest := (yield from item.file.load())) is None:
            raise Overtaken
        self._files.put(item.file, rest, len(rest))
        return replace(item, body=item.body + rest, file=None)

    def entries(self, keys: Sequence[str], max_single_reads: int = MAX_SINGLE_READS) -> Steps[list[KeyValue | None]]:
        """Up to LARGEST_TRANSACTION keys, from the cluster."""
        if self._has_transactions:
            with suppress(WrongAddress):
                return (yield from read_entries(keys, max_single_reads))
        entries = yield from read_singly(keys)
        self._has_transactions = False
        return entries

    def _refresh(
        self, token: bytes, prefix: str, dimensions: int | None, last: Listing | None
    ) -> Steps[tuple[Listing, bool]]:
        """Also returns whether the client still has this token."""
        known = self._listings.get((token, prefix)) or last
        if known and not known.can_rank(dimensions):
            known = None
        matrix = known.matrix if known else None
        dimensions = dimensions or (matrix.dimensions if matrix else None)
        listing = yield from self._current(prefix, known, Matrix(dimensions) if dimensions else None)
        size = listing.size
        if has_same_token := token == self._access.fingerprint:
            self._listings.put((token, prefix), listing, size)
        if size > self._warning_size:
            self._warning_size = inf
            problem = "each search of %s downloads all its items: give RaftdStore a cache_size above %d"
            logging.getLogger("raftd.langgraph").warning(problem, prefix, size / LISTINGS_SHARE)
        return listing, has_same_token

    def _current(self, prefix: str, known: Listing | None, empty: Matrix | None) -> Steps[Listing]:
        processes = known.processes if known else frozenset()
        cursor = None
        if known and known.cursor:
            changes = yield from read_changes(prefix, known.cursor, known.by_key)
            if changes.cursor and changes.processes <= processes:
                yield from self._parse(known, changes.entries, updates := Updates())
                old_edges = known.edges
                known = yield from replace(known, cursor=changes.cursor).updated(updates)
                if (yield from _is_as_visible(prefix, known, old_edges, changes)):
                    return known
            cursor = changes.cursor
            processes |= changes.processes
            if changes.code in ("other_cluster", "never_reached"):
                known = None
        retry_at = known.retry_at if known else 0.0
        if cursor is None and monotonic() >= retry_at:
            # It precedes the listing, so that the next search sees what is written between two pages.
            start = yield from read_changes(prefix)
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
        if 2 * len(kept) < len(revisions):
            return None
        # A new or restored cluster repeats revisions. The newest item shows that, since its header has a time.
        newest = max(kept.values(), key=attrgetter("revision"), default=None)
        keys = ([newest.key] if newest else []) + sorted(revisions.keys() - kept.keys())
        updates = Updates(dict.fromkeys(known.by_key.keys() - kept.keys()))
        for start in range(0, len(keys), LARGEST_TRANSACTION):
            part = keys[start : start + LARGEST_TRANSACTION]
            entries = dict(zip(part, (yield from self.entries(part, max_single_reads=2)), strict=True))
            if newest and start == 0:
                entry = entries.pop(newest.key)
                if entry is None or StoredItem.read(entry).listed != newest:
                    return None
            yield from self._parse(known, entries, updates)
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


def _is_as_visible(prefix: str, listing: Listing, old_edges: tuple[str, ...], changes: Changes) -> Steps[bool]:
    """Whether the token's rules show exactly the keys of a listing that has just taken these changes. False if unsure.

    A node narrows a list or a read of changes to one longer prefix, and reports no change of rules. That prefix is one
    range of keys. So other rules hide an edge of the listing, or show keys beyond the edges that it had before."""
    size = SMALL_LISTING
    if old_edges and len(listing.items) >= SMALL_LISTING:
        size = EDGE_PAGE + sum(key < old_edges[0] for key in changes.entries)
    head: Page[tuple[str, int]] = yield from answer_to(kv.revisions(prefix, min(size, LARGEST_PAGE)))
    seen = dict(head.items)
    if head.next:
        if not (old_edges and listing.edges and max(seen) >= old_edges[0]):
            return False
        last = min(old_edges[-1], listing.edges[-1])
        just_before = last[:-1] + chr(ord(last[-1]) - 1) + END
        tail: Page[tuple[str, int]] = yield from answer_to(kv.revisions(prefix, LARGEST_PAGE, just_before))
        if tail.next:
            return False
        seen.update(tail.items)
    has_no_others = all(key in listing.by_key or revision > changes.revision for key, revision in seen.items())
    return has_no_others and all(key in seen for key in listing.edges)
