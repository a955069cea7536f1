"""Reads items through bounded caches. Each search validates them, so it never uses a stale item."""

import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from math import inf
from operator import attrgetter

from ... import KeyValue, WrongAddress
from ... import _keys as kv
from ..._access import Access
from ..._cache import Cache
from ..._messages import Answer, Call, Page
from .._steps import LARGEST_PAGE, LARGEST_TRANSACTION, Overtaken, Steps, answer_to
from .entries import entries_of, read_entries, read_singly, scan_pages
from .items import StoredItem

Revisions = Page[tuple[str, int]]

LISTINGS_BYTES = 48 * 1024 * 1024
ITEMS_BYTES = 48 * 1024 * 1024
FILES_BYTES = 32 * 1024 * 1024
HEADER_BYTES = 800
"""The approximate memory of a listed item, without its key and vector sizes."""
SCAN_PAGE = 250
"""With larger pages, the node and the client work in parallel for less of the time."""
MAX_UNPROBED = 100
"""For a longer listing, a page of one key first shows whether anything in the cluster has changed."""

_REVISION = re.compile(rb'\{"revision":(\d+),')


@dataclass
class Listing:
    """The items under a prefix."""

    revision: int | None
    """Of the cluster. The listing has every write up to it."""
    items: list[StoredItem]
    """Without bodies, most recently updated first."""
    pages: dict[bytes, Revisions] = field(default_factory=dict)
    """By their JSON without the cluster's revision, so that an unchanged page is not parsed again."""

    @cached_property
    def first_expiry(self) -> float:
        return min((item.header.expiry or inf for item in self.items), default=inf)

    def note_read(self, revision: int) -> None:
        """A transaction that only reads also takes a revision. That alone does not outdate the listing."""
        if self.revision == revision - 1:
            self.revision = revision


class Reader:
    """Listings and files are cached for each token. An item is used only if the token's listing has it."""

    def __init__(self, access: Access) -> None:
        self._access = access
        self._has_transactions = True
        """False behind a proxy that passes only the reads of keys."""
        self._listings: Cache[Listing] = Cache(LISTINGS_BYTES)
        self._items: Cache[StoredItem] = Cache(ITEMS_BYTES)
        self._files: Cache[bytes] = Cache(FILES_BYTES)

    def listing(self, prefix: str) -> Steps[Listing]:
        """Includes every write that was acknowledged before the call."""
        token = self._access.fingerprint
        known = self._listings.get((token, prefix))
        listing = (yield from self._updated(prefix, known)) if known else None
        listing = listing or (yield from self._scan(prefix))
        if listing is not known:
            listing.items.sort(key=lambda item: (item.rank, item.key))
            size = sum(HEADER_BYTES + 3 * len(item.key) + 40 * len(item.header.vector_sizes) for item in listing.items)
            if token == self._access.fingerprint:
                self._listings.put((token, prefix), listing, size)
        return listing

    def read(self, listing: Listing, listed: Sequence[StoredItem]) -> Steps[list[StoredItem]]:
        """Up to LARGEST_TRANSACTION items with their bodies, as listed or newer. It may omit deleted ones."""
        found = {}
        for each in listed:
            if (cached := self._items.get(each.key)) and cached.revision == each.revision:
                found[each.key] = cached
        entries = yield from self._entries(listing, [each.key for each in listed if each.key not in found])
        found |= {entry.key: self._cached(entry) for entry in entries if entry}
        return [found[each.key] for each in listed if each.key in found]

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

    def _scan(self, prefix: str) -> Steps[Listing]:
        revisions: list[int | None] = []
        items: list[StoredItem] = []

        def take(response: Answer) -> None:
            revisions.append(_revision(response))
            items.extend(map(self._listed, entries_of(response)))

        yield from scan_pages(prefix, SCAN_PAGE, take)
        return Listing(revisions[0], items)

    def _updated(self, prefix: str, known: Listing) -> Steps[Listing | None]:
        """None if a scan is cheaper, or the cluster is another one."""
        if len(known.items) > MAX_UNPROBED and known.revision:
            revision = yield from answer_to(Call(kv.revisions(prefix, 1).request, _revision))
            if revision == known.revision:
                return known if (yield from _has_same_history(known.items)) else None
        pages: dict[bytes, Revisions] = {}

        def read(call: Call[Revisions], response: Answer) -> tuple[int | None, Call[Revisions] | None]:
            revision = _revision(response)
            text = response.body.partition(b",")[2] if revision else response.body
            page = pages[text] = known.pages.get(text) or call.read(response)
            return revision, page.next

        first = kv.revisions(prefix, LARGEST_PAGE)
        revision, call = yield from answer_to(Call(first.request, partial(read, first)))
        while call:
            _, call = yield from answer_to(Call(call.request, partial(read, call)))
        if pages.keys() == known.pages.keys():
            if not (yield from _has_same_history(known.items)):
                return None
            known.revision = revision
            return known
        revisions = dict(pair for page in pages.values() for pair in page.items)
        items = [item for item in known.items if revisions.get(item.key) == item.revision]
        if 2 * len(items) < len(revisions) or not (yield from _has_same_history(items)):
            return None
        changed = sorted(revisions.keys() - {item.key for item in items})
        listing = Listing(revision, items, pages)
        for start in range(0, len(changed), LARGEST_TRANSACTION):
            entries = yield from self._entries(listing, changed[start : start + LARGEST_TRANSACTION])
            listing.items += [self._listed(entry) for entry in entries if entry]
        return listing

    def _entries(self, listing: Listing, keys: Sequence[str]) -> Steps[list[KeyValue | None]]:
        if self._has_transactions:
            with suppress(WrongAddress):
                return (yield from read_entries(keys, listing.note_read))
        entries = yield from read_singly(keys)
        self._has_transactions = False
        return entries

    def _listed(self, entry: KeyValue) -> StoredItem:
        item = self._cached(entry)
        return StoredItem(item.key, item.header, b"", item.revision)

    def _cached(self, entry: KeyValue) -> StoredItem:
        item = StoredItem.read(entry)
        self._items.put(item.key, item, len(entry.key) + len(entry.value))
        return item


def _has_same_history(items: Sequence[StoredItem]) -> Steps[bool]:
    """A new or restored cluster repeats revisions. The newest item shows that, since its header has a time."""
    if not items:
        return True
    newest = max(items, key=attrgetter("revision"))
    entry = yield from answer_to(kv.get(newest.key))
    return entry is not None and entry.revision == newest.revision and StoredItem.read(entry).header == newest.header


def _revision(response: Answer) -> int | None:
    match = _REVISION.match(response.body)
    return int(match[1]) if match else None
