"""Where a thread is stored.

Every write goes to the thread's log. Releases up to 0.11 also stored threads in keys. Such a thread is read in place,
and its first write migrates it. The write that creates a log also puts the thread's marker, by which a reader of the
keys learns of a migration, and raftctl and the web page find the log.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import Any, NamedTuple, TypeVar

from ... import Conflict, NotFound
from ..._core.steps import Steps, answer_to
from ..._kv import keys as kv
from .._common import keys
from .._common.steps import Overtaken, read, repeated
from .._legacy_keys import expiry as keys_expiry
from .._legacy_keys.migration import is_copied, migrate
from .._log.appending import Appender
from .._log.codec import Codec
from .._log.committing import Expiry, append
from .._log.ownership import KEYS_ONLY, ForeignLog
from .._log.rewriting import delete_log
from .._log.sizes import Sizes
from .._log.tails import Tail, Tails, read_tail

T = TypeVar("T")


class Location(NamedTuple):
    tail: Tail
    """Of the thread's log, which may not exist."""
    has_keys: bool

    @property
    def is_on_keys(self) -> bool:
        """A migration deletes no key while the log is empty. Afterwards, keys are only leftovers."""
        return self.has_keys and not self.tail.content.end


class Layouts:
    """Runs an operation on the layout that its thread has. An operation may raise Overtaken to be repeated."""

    def __init__(self, sizes: Sizes, omits_expired: bool):
        self.tails = Tails()
        self._sizes = sizes
        self._omits_expired = omits_expired

    def read(self, thread: str, on_keys: Callable[[], Steps[T]], on_log: Callable[[Tail], Steps[T]]) -> Steps[T]:
        """It changes nothing. An expired thread looks like an absent log."""

        def once() -> Steps[T]:
            location = yield from self._locate(thread)
            if (yield from self._is_expired(location)):
                return (yield from on_log(Tail.absent(thread)))
            return (yield from (unless_migrated(thread, on_keys()) if location.is_on_keys else on_log(location.tail)))

        return repeated(once, _busy(thread))

    def write(self, thread: str, codec: Codec, operation: Callable[[Tail], Steps[T]]) -> Steps[T]:
        """Migrates a thread on keys, and deletes an expired one. The first attempt may get an outdated tail."""
        cached = [tail] if (tail := self.tails.get(thread)) and not self.has_expired(tail.state) else []

        def once() -> Steps[T]:
            tail = cached.pop() if cached else (yield from self._writable(thread, codec))
            return (yield from operation(tail))

        return repeated(once, _busy(thread))

    def append(self, tail: Tail, appender: Appender, expiry: Expiry | None, writer: tuple[str, int]) -> Steps[None]:
        """For an operation of `write`."""
        self.tails.put((yield from append(tail, appender, expiry, writer)))

    def remove(
        self, thread: str, codec: Codec, on_keys: Callable[[], Steps[None]], on_log: Callable[[Tail], Steps[None]]
    ) -> Steps[None]:
        """Deletes checkpoints in place, which also works in a full cluster."""

        def once() -> Steps[None]:
            location = yield from self._locate(thread)
            if location.is_on_keys:
                yield from unless_migrated(thread, on_keys())
                # A migration in progress may have read what is deleted now, so it must begin again.
                if log := (yield from _empty_log(thread)):
                    yield from delete_log(thread, log.revision, self._sizes.part)
            else:
                if location.has_keys:
                    yield from migrate(thread, codec, self._sizes)
                yield from on_log(location.tail)

        yield from repeated(once, _busy(thread))
        self.tails.drop(thread)

    def is_live_on_keys(self, thread: str) -> Steps[bool]:
        location = yield from repeated(lambda: self._locate(thread), _busy(thread))
        return location.is_on_keys and not (yield from self._is_expired(location))

    def has_expired(self, state: Mapping[str, Any]) -> bool:
        """Whether this saver omits the log with this state."""
        return self._omits_expired and "expires" in state and state["expires"] <= time.time()

    def _locate(self, thread: str) -> Steps[Location]:
        """Raises Overtaken if both the log and the keys have checkpoints of their own."""
        has_keys, is_marked = yield from _read_keys(thread)
        try:
            tail = replace((yield from read_tail(thread, self.tails.get(thread))), is_marked=is_marked)
        except KEYS_ONLY:
            if is_marked or not has_keys:
                raise
            tail = Tail.absent(thread)
        if has_keys or tail.is_foreign:
            self.tails.drop(thread)
        else:
            self.tails.put(tail)
        if has_keys and tail.content.end and not is_copied(tail, (yield from read(keys.writer_key(thread)))):
            raise Overtaken(_both(thread))
        return Location(tail, has_keys)

    def _writable(self, thread: str, codec: Codec) -> Steps[Tail]:
        location = yield from self._locate(thread)
        if location.tail.is_foreign:
            raise ForeignLog.of(thread)
        if location.is_on_keys and (yield from self._is_expired(location)):
            yield from keys_expiry.delete_if_expired(thread, self._sizes.part, time.time())
            raise Overtaken
        if location.has_keys:
            try:
                yield from migrate(thread, codec, self._sizes)
            except Conflict:
                # Once the log has the thread, this write need not wait for others who delete the keys too.
                if (yield from self._locate(thread)).is_on_keys:
                    raise
            if (location := (yield from self._locate(thread))).is_on_keys:
                raise Overtaken
        if self.has_expired(location.tail.state):
            yield from delete_log(thread, location.tail.revision, self._sizes.part)
            raise Overtaken
        return location.tail

    def _is_expired(self, location: Location) -> Steps[bool]:
        if location.is_on_keys:
            return self._omits_expired and (yield from keys_expiry.is_expired(location.tail.thread, time.time()))
        return self.has_expired(location.tail.state)


def unless_migrated(thread: str, steps: Steps[T]) -> Steps[T]:
    """Runs steps on keys, to which a migrated thread looks deleted. Raises Overtaken if it was migrated meanwhile."""
    try:
        result = yield from steps
    except (Conflict, NotFound):
        yield from _empty_log(thread)
        raise
    yield from _empty_log(thread)
    return result


def _empty_log(thread: str) -> Steps[Tail | None]:
    """The log of a migration that has begun, if any. Raises Overtaken if it has entries."""
    if not (yield from read(keys.marker_key(thread))):
        return None
    if (tail := (yield from read_tail(thread))).content.end:
        raise Overtaken
    return tail


def _read_keys(thread: str) -> Steps[tuple[bool, bool]]:
    """Whether the thread has checkpoints in keys, and whether it has its marker."""
    marker = keys.marker_key(thread)
    page = yield from answer_to(kv.page(keys.checkpoints_prefix(thread), 2))
    first = [entry.key for entry in page.items]
    has_keys = any(key != marker for key in first)
    # The namespace of a subgraph may sort before the marker.
    return has_keys, marker in first or (has_keys and first[-1] < marker and bool((yield from read(marker))))


def _busy(thread: str) -> Conflict:
    return Conflict(f"thread {thread} keeps changing, so this call has given up: retry when its runs have finished")


def _both(thread: str) -> Conflict:
    return Conflict(
        f"thread {thread} has checkpoints both in keys and in a session log, as after an import of one of the "
        "two. Nothing is lost: saver.migrate() merges them."
    )
