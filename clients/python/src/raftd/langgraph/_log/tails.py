"""The end of a thread's log: all that a write needs, and most reads.

The state of the log has these members:

    writer    the exclusive run that wrote last, or "", and a random number that its writes change
    expires   when the thread may be swept, in seconds since 1970
    pause     a program that keeps losing races asks the others to wait
    migrated  the revision of the writer key, or 0, at which the log has received all of the thread's keys
    thread    the encoded id, if the name of the log is shortened
"""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Any

from ... import RaftdError
from ..._adapters.cache import Cache
from ..._core.steps import Steps, answer_to
from ..._logs import views
from ..._logs.sessions import data_of
from .._common import keys
from .._common.steps import LARGEST_PAGE, Overtaken
from .entries import Entry
from .fetched import Fetched
from .ownership import is_thread
from .segments import Segment, damaged

FIELDS = "index,data"
CACHE_BYTES = 128 * 1024 * 1024


@dataclass(frozen=True)
class Tail:
    """A log as of one revision, which is 0 if it does not exist."""

    content: Segment | Fetched
    revision: int
    epoch: int
    state: Mapping[str, Any]
    is_marked: bool = False
    """Whether the thread has its marker among the keys."""
    is_foreign: bool = False
    """True if the thread has no log, but a foreign log has its name."""

    @classmethod
    def absent(cls, thread: str) -> "Tail":
        return cls(Segment(thread), 0, 0, {})

    @property
    def thread(self) -> str:
        return self.content.thread

    @property
    def segment(self) -> Segment:
        return self.content.decoded() if isinstance(self.content, Fetched) else self.content

    @property
    def writer(self) -> tuple[str, int]:
        name, number = self.state.get("writer", ("", 0))
        return name, number


class Tails:
    """The tails that a saver has seen last. They may be outdated: a read checks them, and a write depends on them."""

    def __init__(self) -> None:
        self._cache: Cache[Tail] = Cache(CACHE_BYTES)

    def get(self, thread: str) -> Tail | None:
        return self._cache.get(thread)

    def put(self, tail: Tail) -> None:
        # A very large thread is kept too, or each of its steps would read it again.
        self._cache.put(tail.thread, tail, min(tail.content.footprint, CACHE_BYTES // 3))

    def drop(self, thread: str) -> None:
        self._cache.put(thread, None)


def read_tail(thread: str, known: Tail | None = None) -> Steps[Tail]:
    """Reads only what follows a `known` tail, if that is still valid. Raises Overtaken if the log is rewritten."""
    name = keys.log_name(thread)
    if known and known.content.end:
        view, has_more = yield from answer_to(views.page_from(name, FIELDS, LARGEST_PAGE, known.content.end - 1))
        if view is None:
            return Tail.absent(thread)
        if view.revision == known.revision:
            return known
        # A restored backup keeps the epoch, so the last known entry is compared too.
        last, *entries = [*map(data_of, view.rows)] or [None]
        # LookupError: it has no record. RaftdError: it was damaged, and may have been restored since.
        with suppress(LookupError, RaftdError):
            is_same = isinstance(last, dict) and last.get("time") == known.segment.records[-1].time
            # A write after a trim would keep `raftctl undo` from restoring the log in place.
            is_whole = (view.first_index or 0) <= known.segment.start
            if view.epoch == known.epoch and is_same and is_whole and not has_more:
                return replace(known, content=known.segment.extended(entries), revision=view.revision, state=view.state)
    view, _ = yield from answer_to(views.page(name, FIELDS, 1, None))
    if view is None:
        return Tail.absent(thread)
    if not is_thread(view.state, view.data()):
        return replace(Tail.absent(thread), is_foreign=True)
    if view.next_index and not view.rows:
        raise _trimmed(thread, view.next_index - 1)
    segment: Segment | Fetched = Segment(thread)
    if view.rows:
        last = data_of(view.rows[0])
        if not (isinstance(last, dict) and isinstance(last.get("at"), int) and 0 <= last["at"] < view.next_index):
            raise damaged(thread, "its last entry is invalid")
        start = view.next_index - 1 - last["at"]
        entries = yield from read_entries(thread, view.epoch, start, view.next_index - 1)
        segment = Fetched(thread, start, [*entries, last])
    return Tail(segment, view.revision, view.epoch, view.state)


def read_entries(thread: str, epoch: int, start: int, end: int) -> Steps[list[Entry]]:
    """Raises Overtaken if the log no longer has this epoch."""
    entries: list[Entry] = []
    while (index := start + len(entries)) < end:
        call = views.page_from(keys.log_name(thread), FIELDS, min(LARGEST_PAGE, end - index), index)
        view, _ = yield from answer_to(call)
        if view is None or view.epoch != epoch or view.next_index < end:
            raise Overtaken
        if not view.rows or view.rows[0]["index"] != index:
            raise _trimmed(thread, index)
        entries += map(data_of, view.rows)
    return entries


def _trimmed(thread: str, index: int) -> RaftdError:
    return RaftdError(
        f"thread {thread}: its session log is damaged: entry {index} was trimmed. Restore it now with `raftctl undo "
        f"REVISION`; `raftctl changes --prefix '{keys.log_name(thread)}'` shows the revision. Exclude "
        f"{keys.LOGS_PREFIX} from jobs that trim logs, and call saver.prune() instead."
    )
