"""Loads a whole log, but transfers only the entries that the client has not loaded before.

Each load reads the log from the last cached entry on. The cached entries are still valid if the log was:

- not truncated or recreated: it has the same epoch;
- not restored from an older backup: that entry is the same, including its timestamp;
- not trimmed: it has the same first index.
"""

import marshal
from dataclasses import replace
from typing import Any, NamedTuple
from weakref import WeakKeyDictionary

from ..._core.transport_async import AsyncTransport
from ..._logs import views
from ..._logs.operations import Log
from ..._logs.views import PAGE_ENTRIES, View
from ..cache import Cache

FIELDS = "index,id,data,timestamp"
MIN_CACHED_BYTES = 16 * 1024
"""A smaller log costs less to read again than to cache."""


class _Cached(NamedTuple):
    rows: bytes
    """Marshaled, since callers may modify what they get, and this is the fastest deep copy."""
    last_index: int
    epoch: int


# By client, since programs create an adapter for each request.
_caches: WeakKeyDictionary[AsyncTransport, Cache[_Cached]] = WeakKeyDictionary()


class History:
    def __init__(self, transport: AsyncTransport, name: str):
        self._transport = transport
        self._name = name
        self._cache = _caches.setdefault(transport, Cache())

    async def load(self) -> View | None:
        if (cached := self._cache.get(self._name)) and (view := await self._refresh(cached)):
            return view
        view = await self._transport.run(Log(self._transport.cluster, self._name).view(FIELDS))
        rows = b"" if view is None else marshal.dumps(view.rows)
        if view is not None and len(rows) >= MIN_CACHED_BYTES:
            self._store(view, rows)
        else:
            self.forget()
        return view

    def forget(self) -> None:
        self._cache.put(self._name, None)

    async def _refresh(self, cached: _Cached) -> View | None:
        """None if the cached entries are invalid, or more than a page is new."""
        call = views.page_from(self._name, FIELDS, PAGE_ENTRIES, cached.last_index)
        tail, has_more = await self._transport.call(call)
        if tail is None or has_more or tail.epoch != cached.epoch:
            return None
        rows: list[dict[str, Any]] = marshal.loads(cached.rows)
        if tail.rows[:1] != rows[-1:] or tail.first_index != rows[0]["index"]:
            return None
        view = replace(tail, rows=rows + tail.rows[1:])
        self._store(view, marshal.dumps(view.rows) if len(tail.rows) > 1 else cached.rows)
        return view

    def _store(self, view: View, rows: bytes) -> None:
        self._cache.put(self._name, _Cached(rows, view.rows[-1]["index"], view.epoch), len(rows))
