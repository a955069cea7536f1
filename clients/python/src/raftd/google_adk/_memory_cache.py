"""Loads a user's memories, and transfers and decodes only the records that the client has not loaded before.

A copy is validated by the rules of `conversations/history.py`. Unlike a conversation, it is shared between calls and
never modified, since copying a long log would block the event loop."""

import asyncio
from dataclasses import dataclass, field
from typing import Any
from weakref import WeakKeyDictionary

from .._adapters.cache import Cache
from .._adapters.conversations.history import FIELDS
from .._core.retries import Retries
from .._core.transport_async import AsyncTransport
from .._logs import views
from .._logs.sessions import data_of, is_message
from .._logs.views import View
from ._memory_log import Record, compact

CACHE_BYTES = 128 * 1024 * 1024
PAGE_ENTRIES = 250
"""The objects of a larger page would live long enough to cause a full garbage collection."""
RECORD_BYTES = 600
"""The approximate memory of a record without its content."""


@dataclass(frozen=True)
class Copy:
    """A log at one revision. By default it does not exist."""

    records: list[Record] = field(default_factory=list)
    indexes: list[int] = field(default_factory=list)
    """Of the records' entries."""
    revision: int = 0
    origin: tuple[int, int | None] | None = None
    """The log's epoch and first index."""
    last_row: dict[str, Any] | None = None
    size: int = 0

    def extended(self, page: View, rows: list[dict[str, Any]]) -> "Copy":
        messages = list(filter(is_message, rows))
        records = [compact(data_of(row)) for row in messages]
        return Copy(
            self.records + records,
            self.indexes + [row["index"] for row in messages],
            page.revision,
            (page.epoch, page.first_index),
            rows[-1] if rows else self.last_row,
            self.size
            + sum(RECORD_BYTES + len(each.get("content", "")) + len(each.get("text", "")) for each in records),
        )


# By client, since programs create a service for each request.
_caches: WeakKeyDictionary[AsyncTransport, Cache[Copy]] = WeakKeyDictionary()


async def load(transport: AsyncTransport, name: str) -> Copy:
    """Includes every write that was acknowledged before the call."""
    cache = _caches.setdefault(transport, Cache(CACHE_BYTES))
    retries = Retries(transport.cluster, f"read session {name}")
    copy = await _caught_up(transport, name, cache.get(name) or Copy())
    while copy is None:
        cache.put(name, None)
        if (copy := await _caught_up(transport, name, Copy())) is None:
            await transport.execute(retries.pause())
    cache.put(name, copy if copy.origin and copy.origin[1] is not None else None, copy.size)
    return copy


async def _caught_up(transport: AsyncTransport, name: str, copy: Copy) -> Copy | None:
    """None if the copy is invalid, or the log is rewritten between two pages."""
    overlap = [copy.last_row] if copy.last_row else []
    has_more = True
    while has_more:
        start = copy.last_row["index"] + 1 - len(overlap) if copy.last_row else 0
        page, has_more = await transport.call(views.page_from(name, FIELDS, PAGE_ENTRIES, start))
        if page is None:
            return Copy()
        if copy.origin not in (None, (page.epoch, page.first_index)) or page.rows[: len(overlap)] != overlap:
            return None
        copy = await asyncio.to_thread(copy.extended, page, page.rows[len(overlap) :])
        overlap = []
    return copy
