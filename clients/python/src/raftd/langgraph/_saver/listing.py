"""Which checkpoints `list` returns, and in which order, across both layouts."""

from collections.abc import Callable
from contextlib import nullcontext, suppress
from dataclasses import replace
from heapq import heappop, heappush
from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.base import CheckpointTuple, get_checkpoint_id
from langgraph.checkpoint.serde.base import SerializerProtocol

from ... import SessionInfo
from ..._core.steps import Steps, read_pages
from ..._logs import sessions
from .._common import keys
from .._common.steps import Overtaken, at_once, read
from .._legacy_keys.migration import threads_on_keys
from .._legacy_keys.search import Search as KeysSearch
from .._log.codec import Codec
from .._log.ownership import KEYS_ONLY
from .._log.reading import Reader
from .._log.search import Found, Query, Search, find_cursor
from .._log.tails import Tail
from .layouts import Layouts, unless_migrated

CLOCK_SKEW_SECONDS = 1.0


class Listing:
    """One call of `list`. Without a thread, it merges the logs by time, and then lists the threads on keys."""

    def __init__(
        self,
        layouts: Layouts,
        serde: SerializerProtocol,
        config: RunnableConfig | None,
        metadata: dict[str, Any] | None,
        before: RunnableConfig | None,
        limit: int | None,
    ):
        place = (config or {}).get("configurable", {})
        cursor = get_checkpoint_id(before) if before else None
        self._layouts = layouts
        self._codec = Codec(serde)
        self._query = Query(place.get("checkpoint_ns"), place.get("checkpoint_id") or None, metadata or {}, cursor)
        self._keys = KeysSearch(serde, config, metadata, before, None)
        self._all_keys = KeysSearch(serde, config, metadata, None, None)
        self._cursor_thread = before["configurable"].get("thread_id") if before and cursor else None
        self._left = limit
        self._single = None
        if (thread := place.get("thread_id")) is not None:
            self._single = ThreadListing(layouts, self._codec, str(thread), self._query, self._keys)
        self._unopened: list[tuple[int, str]] | None = None
        """The logs with their last change, the oldest first."""
        self._bound: tuple[int, str] | None = None
        self._heads: list[tuple[int, str, CheckpointTuple, ThreadListing]] = []
        self._taken: ThreadListing | None = None
        self._is_live: dict[str, bool] = {}
        """Of each thread with keys: False if it has expired, or they are the leftovers of a migration."""

    def next(self) -> Steps[CheckpointTuple | None]:
        """The next older checkpoint that matches. None at the end."""
        if self._left is not None:
            if self._left <= 0:
                return None
            self._left -= 1
        if self._single:
            found = yield from self._single.next()
            return found[1] if found else None
        return (yield from self._next_of_logs()) or (yield from self._next_of_keys())

    def _next_of_keys(self) -> Steps[CheckpointTuple | None]:
        while saved := (yield from self._keys.next()):
            if (thread := saved.config["configurable"]["thread_id"]) not in self._is_live:
                self._is_live[thread] = yield from self._layouts.is_live_on_keys(thread)
            if self._is_live[thread]:
                break
        return saved

    def _next_of_logs(self) -> Steps[CheckpointTuple | None]:
        if self._unopened is None:
            self._unopened = yield from self._logs()
        if self._taken:
            yield from self._advance(self._taken)
            self._taken = None
        while self._unopened and (not self._heads or self._unopened[-1][0] >= -self._heads[0][0]):
            _, thread = self._unopened.pop()
            yield from self._advance(ThreadListing(self._layouts, self._codec, thread, self._query_of(thread), None))
        if not self._heads:
            return None
        _, _, saved, self._taken = heappop(self._heads)
        return saved

    def _advance(self, listing: "ThreadListing") -> Steps[None]:
        if found := (yield from listing.next()):
            heappush(self._heads, (-found[0], listing.thread, found[1], listing))

    def _logs(self) -> Steps[list[tuple[int, str]]]:
        logs = yield from threads_in_logs()
        if logs and self._cursor_thread is not None and not (yield from self._locate_cursor(str(self._cursor_thread))):
            return []
        return logs

    def _locate_cursor(self, thread: str) -> Steps[bool]:
        """False if it is on keys, and so after all logs."""

        def on_log(tail: Tail) -> Steps[bool]:
            if cursor := (yield from find_cursor(Reader(tail, self._codec), self._query.before or "")):
                self._bound = -cursor.record.time, thread
                self._keys = self._all_keys
            return True

        return self._layouts.read(thread, lambda: at_once(False), on_log)

    def _query_of(self, thread: str) -> Query:
        """Copies of a thread have the same ids, so in other logs the cursor is a time."""
        bound = self._bound
        if bound is None or bound[1] == thread:
            return self._query
        return replace(self._query, before=None, accepts=lambda record: (-record.time, thread) > bound)


class ThreadListing:
    """The checkpoints of one thread. If it is rewritten or migrated meanwhile, it resumes after the last result."""

    def __init__(self, layouts: Layouts, codec: Codec, thread: str, query: Query, on_keys: KeysSearch | None):
        self.thread = thread
        self._layouts = layouts
        self._codec = codec
        self._query = query
        self._on_keys = on_keys
        self._resume: Callable[[], Steps[Found | None]] | None = None

    def next(self) -> Steps[Found | None]:
        found = yield from self._next()
        if found:
            self._query = replace(self._query, before=found[1].checkpoint["id"])
        return found

    def _next(self) -> Steps[Found | None]:
        if self._resume:
            with suppress(Overtaken):
                return (yield from self._resume())
        return (yield from self._layouts.read(self.thread, self._next_on_keys, self._first_of_log))

    def _next_on_keys(self) -> Steps[Found | None]:
        self._resume = lambda: unless_migrated(self.thread, self._next_on_keys())
        saved = (yield from self._on_keys.next()) if self._on_keys else None
        return (0, saved) if saved else None

    def _first_of_log(self, tail: Tail) -> Steps[Found | None]:
        self._resume = Search(Reader(tail, self._codec), self._query).next
        return self._resume()


def all_threads() -> Steps[list[str]]:
    return (yield from threads_on_keys(None)) + [thread for _, thread in (yield from threads_in_logs())]


def threads_in_logs() -> Steps[list[tuple[int, str]]]:
    """With their last change, the oldest first. Until a saver has created one, a token for keys alone is enough."""
    logs: list[SessionInfo] = []
    with nullcontext() if (yield from read(keys.LAYOUT_KEY)) else suppress(*KEYS_ONLY):
        logs = yield from read_pages(sessions.details(keys.LOGS_PREFIX, "name", True), lambda log: log)
    threads = ((_changed(log), keys.thread_of_log(log.name, log.state or {})) for log in logs)
    return sorted((changed, thread) for changed, thread in threads if thread is not None)


def _changed(log: SessionInfo) -> int:
    """No record of the log is newer, as far as the clocks agree."""
    return int((log.changed_at.timestamp() + CLOCK_SKEW_SECONDS) * 1e6) if log.changed_at else 0
