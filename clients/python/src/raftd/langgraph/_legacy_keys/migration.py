"""Moves or copies a thread from keys into a log. Values stay the bytes that they are."""

from collections.abc import Collection, Iterable, Mapping
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from functools import partial

from langgraph.checkpoint.base import Checkpoint

from ... import KeyValue, NotFound, Put, RaftdError
from ..._core.steps import Steps
from .._common import keys
from .._common.checkpoints import SavedCheckpoint
from .._common.keys import Address
from .._common.steps import Change, Overtaken, apply, read, read_all, read_revisions
from .._log.appending import Appender, Draft, Value
from .._log.codec import Codec, Typed
from .._log.committing import Expiry, append, new_writer
from .._log.entries import CHECKPOINT, WRITES, Record, now
from .._log.ownership import ForeignLog
from .._log.reading import Reader
from .._log.rewriting import delete_log
from .._log.segments import Segment
from .._log.sizes import Sizes
from .._log.tails import Tail, read_tail
from .deleting import delete_thread, read_marks
from .expiry import holds
from .reading import packed, read_index, read_part, read_stored
from .records import SharedValue, Summary
from .turns import Turn, in_deletion_turn


def threads_on_keys(among: Iterable[str] | None) -> Steps[list[str]]:
    """Also those of which only writes are left."""
    threads: set[str] = set()
    for checkpoints in [keys.checkpoints_prefix()] if among is None else map(keys.checkpoints_prefix, among):
        for prefix in (checkpoints, keys.attachments_prefix_of(checkpoints)):
            addresses = map(Address.of_key, (yield from read_revisions(prefix)))
            threads.update(each.thread for each in addresses if each.checkpoint != keys.MARKER)
    return sorted(threads)


def migrate(thread: str, codec: Codec, sizes: Sizes) -> Steps[None]:
    """Creates the log with its marker, appends what the log lacks in one write, and deletes the keys. Wherever it is
    interrupted, the thread can be read, and its next write completes the rest."""
    if (yield from read_tail(thread)).is_foreign:
        raise ForeignLog.of(thread)
    try:
        yield from in_deletion_turn(thread, sizes.part, partial(_migrate, codec, sizes))
    except Exception:
        # With the marker gone, a token for keys alone can read the thread again.
        with suppress(RaftdError):
            yield from delete_if_empty(thread, sizes.part)
        raise


def is_copied(tail: Tail, writer: KeyValue | None) -> bool:
    """Whether the log has received all that the keys have. `writer` is the thread's writer key."""
    return tail.state.get("migrated") == (writer.revision if writer else 0)


def delete_if_empty(thread: str, part_size: int) -> Steps[None]:
    with suppress(Overtaken):
        tail = yield from read_tail(thread)
        if not tail.content.end:
            yield from delete_log(thread, tail.revision, part_size)


def _migrate(codec: Codec, sizes: Sizes, turn: Turn) -> Steps[None]:
    thread = turn.thread
    tail = yield from read_tail(thread)
    if not tail.revision:
        tail = yield from append(tail, Appender(tail.segment, codec, sizes), None, tail.writer)
    elif not (yield from read(keys.marker_key(thread))):
        yield from apply(Change([Put(keys.marker_key(thread), b"")]))
    writer, deadline = yield from read_marks(thread)
    if not is_copied(tail, writer):
        yield from _copy(tail, writer, deadline, codec, sizes)
    yield from delete_thread(turn)


def _copy(tail: Tail, writer: KeyValue | None, deadline: KeyValue | None, codec: Codec, sizes: Sizes) -> Steps[None]:
    """The log takes over the writer, so a run that has read the keys continues. A merge overtakes all runs."""
    appender = Appender(tail.segment, codec, sizes)
    yield from KeysSource(tail.thread, codec, (yield from Reader(tail, codec).segments())).add_to(appender)
    if appender.entries or (writer and not tail.content.end):
        run, revision = (writer.text, writer.revision) if writer else ("", 0)
        expiry = Expiry(float(deadline.value)) if writer and deadline and holds(deadline, writer) else None
        yield from append(
            tail, appender, expiry, new_writer() if tail.content.end else (run, revision), migrated=revision
        )


class KeysSource:
    """A thread on keys as drafts. It omits what the segments of the target have already."""

    def __init__(self, thread: str, codec: Codec, target: Collection[Segment] = ()):
        self._thread = thread
        self._codec = codec
        self._target = target
        self._present = {place for segment in target for place in segment.checkpoints}
        self._values: dict[str, tuple[SharedValue, Typed]] = {}
        """What was read last of each channel."""

    def add_to(self, appender: Appender) -> Steps[None]:
        """Raises NotFound if the thread is an incomplete copy, and Overtaken if it loses keys meanwhile."""
        heads, summaries = yield from read_index(keys.checkpoints_prefix(self._thread))
        attached = yield from read_revisions(keys.thread_attachments_prefix(self._thread))
        addresses = {each.address for each in summaries}
        tips = {head.address for head in heads}
        # An empty head shows that the deletion of its namespace was interrupted.
        deleted = {tip.namespace for tip in tips if not tip.checkpoint}
        if any(tip.checkpoint and (tip.namespace, tip.checkpoint) not in self._present for tip in tips - addresses):
            raise NotFound(f"thread {self._thread} is incomplete: retry the interrupted copy or deletion, or delete it")
        for summary in _oldest_first(summaries, tips):
            if summary.address.namespace not in deleted:
                yield from self._add_checkpoint(summary.address, appender)
        for address in dict.fromkeys(map(Address.of_key, attached)):
            if address not in addresses and address.namespace not in deleted:
                yield from self._add_writes(address, (yield from read_all(keys.attachments_prefix(address))), appender)

    def _add_checkpoint(self, address: Address, appender: Appender) -> Steps[None]:
        stored = yield from read_stored(address)
        if stored is None:
            raise Overtaken
        if (address.namespace, address.checkpoint) not in self._present:
            summary = stored.summary
            state = self._codec.plain((yield from packed(stored.state, stored.attachments)))
            values = {}
            for channel, value in summary.values.items():
                values[channel] = Value.of(value.version, (yield from self._value(channel, value)))
            saved: SavedCheckpoint = self._codec.loads(state)
            time = _time_of(saved["checkpoint"])
            record = Record(CHECKPOINT, time, address.namespace, address.checkpoint, saved["parent"], summary.run)
            metadata = summary.metadata and self._codec.plain(summary.metadata)
            appender.add(Draft(replace(record, has_numbers=summary.is_whole or None), state, metadata, values))
        yield from self._add_writes(address, stored.attachments, appender)

    def _add_writes(self, address: Address, attachments: Mapping[str, KeyValue], appender: Appender) -> Steps[None]:
        place = address.namespace, address.checkpoint
        stored = [(each, record.state) for each in self._target for record in each.writes.get(place, ())]
        present = {segment.value(number, self._codec) for segment, number in stored}
        for key, entry in attachments.items():
            if key.startswith(keys.writes_prefix(address)):
                writes = self._codec.plain((yield from packed(entry, attachments)))
                if writes not in present:
                    appender.add(Draft(Record(WRITES, now(), *place, task=keys.last_name(key)), writes))

    def _value(self, channel: str, value: SharedValue) -> Steps[Typed]:
        if channel not in self._values or self._values[channel][0] != value:
            parts = []
            for key in value.keys(self._thread):
                parts.append((yield from read_part(key)))
            self._values[channel] = value, self._codec.plain((value.format, b"".join(parts)))
        return self._values[channel][1]


def _time_of(checkpoint: Checkpoint) -> int:
    try:
        return int(datetime.fromisoformat(checkpoint["ts"]).timestamp() * 1e6)
    except (KeyError, TypeError, ValueError):
        return now()


def _oldest_first(summaries: list[Summary], tips: Collection[Address]) -> Iterable[Summary]:
    """The last of a namespace is the one that its head names, even if an interrupted deletion has left newer ones."""
    newest = {each.address.namespace: each.address for each in reversed(summaries)}
    late = set(tips) - set(newest.values())
    return sorted(reversed(summaries), key=lambda each: each.address in late)
