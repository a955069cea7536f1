"""Reads a chain of checkpoints by pages. Keys sort by descending id, so ancestors normally follow their checkpoint."""

from collections import defaultdict

from ... import KeyValue
from ..._core.steps import Steps, answer_to
from ..._kv import keys as kv
from .._common import keys
from .._common.keys import Address
from .._common.steps import LARGEST_PAGE

FIRST_PAGE = 64
"""In keys. Pages start small, since the chain may end at a snapshot nearby."""
PAGE_GROWTH = 4

Entries = tuple[KeyValue | None, dict[str, KeyValue]]
"""The summary of a checkpoint, if it exists, and its attachments by key."""


class Prefetch:
    """The pages of one walk through a namespace. After a fork or clock skew, a new page starts at the parent."""

    def __init__(self) -> None:
        self._limit = FIRST_PAGE
        self._fetched: dict[Address, Entries] = {}

    def read(self, address: Address) -> Steps[Entries]:
        """The summary was read after the attachments, so they are complete if it exists."""
        if address not in self._fetched:
            yield from self._fetch(address)
            self._limit = min(self._limit * PAGE_GROWTH, LARGEST_PAGE)
        return self._fetched.pop(address, (None, {}))

    def _fetch(self, first: Address) -> Steps[None]:
        attachments, end = yield from self._attachments(first)
        prefix = keys.checkpoints_prefix(first.thread, first.namespace)
        # A checkpoint typically has a state and the writes of a task, so half as many summaries cover the same range.
        page = yield from answer_to(kv.page(prefix, self._limit // 2, keys.before_checkpoint_key(first)))
        for entry in page.items:
            address = Address.of_key(entry.key)
            if end is None or address.checkpoint > end.checkpoint:
                self._fetched[address] = entry, attachments.get(address, {})

    def _attachments(self, first: Address) -> Steps[tuple[dict[Address, dict[str, KeyValue]], Address | None]]:
        """The attachments from `first` on, and the checkpoint from which they may be incomplete: never `first`."""
        found: dict[Address, dict[str, KeyValue]] = defaultdict(dict)
        call = kv.page(keys.namespace_attachments_prefix(first), self._limit, keys.attachments_prefix(first))
        while True:
            page = yield from answer_to(call)
            for entry in page.items:
                found[Address.of_key(entry.key)][entry.key] = entry
            if page.next is None:
                return found, None
            last = Address.of_key(page.items[-1].key)
            if last != first:
                return found, last
            call = kv.page(keys.namespace_attachments_prefix(first), LARGEST_PAGE, page.items[-1].key)
