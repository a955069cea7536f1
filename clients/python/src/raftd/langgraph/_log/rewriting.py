"""Deletes threads, runs and old checkpoints. One write changes the log; leftover keys go afterwards, or on a retry."""

from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress

from ... import Delete, RevisionIs, SessionChanged
from ..._core.steps import Steps, answer_to
from ..._logs import writes
from ..._logs.writes import Write
from .._common import keys
from .._common.checkpoints import rebuilt_channels
from .._common.steps import Change, Overtaken, apply, attempt, batches, read, read_revisions
from .appending import Appender, Draft
from .codec import Codec
from .committing import LOSSES_BEFORE_PAUSE, commit
from .entries import BLOBS, CHECKPOINT, WRITES, Record
from .ownership import thread_info
from .reading import Located, Reader
from .segments import Segment
from .sizes import Sizes
from .tails import Tail, read_tail


def prune(codec: Codec, sizes: Sizes, tail: Tail) -> Steps[None]:
    """Keeps the newest checkpoint of each namespace, what its delta channels are rebuilt from, and their writes."""
    run_keys, reader, segments = yield from _read(tail, codec)
    stored = {place: Located(each, record) for each in segments for place, record in each.checkpoints.items()}
    tips = {namespace: record for each in segments for namespace, record in each.newest.items()}
    kept = {record for tip in tips.values() for record in _chain(reader, stored, tip)}
    places = {record.place for record in kept}
    passed = set()
    for record in (record for each in segments for record in each.records):
        tip = tips.get(record.namespace)
        if record is tip:
            passed.add(record.namespace)
        # Writes may precede their checkpoint. Those follow the newest one, or have a greater id.
        is_early = record.place not in stored and (tip is None or record.namespace in passed or record.id > tip.id)
        if record.kind == WRITES and (record.place in places or is_early):
            kept.add(record)
    yield from _rewrite(reader, segments, kept, run_keys, sizes)


def delete_run(run: str, codec: Codec, sizes: Sizes, tail: Tail) -> Steps[None]:
    """Deletes the checkpoints of the run, with their writes."""
    run_keys, reader, segments = yield from _read(tail, codec)
    runs = {place: record.run for each in segments for place, record in each.checkpoints.items()}
    records = (record for each in segments for record in each.records if record.kind != BLOBS)
    kept = {record for record in records if run not in (record.run, runs.get(record.place))}
    yield from _rewrite(reader, segments, kept, run_keys, sizes)


def delete_thread(thread: str, part_size: int) -> Steps[None]:
    """Deletes the log unless it is foreign, and the keys. The last attempt has no condition, so that a busy writer
    cannot starve it."""
    for losses in range(LOSSES_BEFORE_PAUSE + 1):
        info = yield from thread_info(thread)
        revision = 0 if info is None else info.revision if losses < LOSSES_BEFORE_PAUSE else None
        with suppress(Overtaken):
            return (yield from delete_log(thread, revision, part_size))


def delete_log(thread: str, revision: int | None, part_size: int) -> Steps[None]:
    """Deletes the log and then its keys. Raises Overtaken unless it is at `revision`."""
    try:
        if revision != 0:
            yield from answer_to(writes.delete(keys.log_name(thread), revision))
    except SessionChanged:
        raise Overtaken from None
    yield from delete_keys(thread, part_size)


def delete_keys(thread: str, part_size: int) -> Steps[bool]:
    """Deletes the keys of a log that no longer exists, and returns whether it has deleted the marker or the deadline.
    A write that creates the log again puts them again, so each deletion depends on a revision from before the check."""
    run_keys = yield from read_revisions(keys.log_runs_prefix(thread))
    marks = [(yield from read(keys.marker_key(thread))), (yield from read(keys.deadline_key(thread)))]
    changes = [Change([Delete(mark.key)], [RevisionIs(mark.key, mark.revision)]) for mark in marks if mark]
    if (yield from thread_info(thread)):
        return False
    yield from _delete_run_keys(thread, run_keys, (), part_size)
    with suppress(Overtaken):
        return bool(changes and (yield from apply(sum(changes, Change()))))
    return False


def _read(tail: Tail, codec: Codec) -> Steps[tuple[dict[str, int], Reader, list[Segment]]]:
    """Lists the run keys first, so that the log has the checkpoints of each."""
    run_keys = yield from read_revisions(keys.log_runs_prefix(tail.thread))
    reader = Reader((yield from read_tail(tail.thread, tail)), codec)
    return run_keys, reader, (yield from reader.segments())


def _chain(reader: Reader, stored: Mapping[tuple[str, str], Located], tip: Record) -> set[Record]:
    """The checkpoint, and its ancestors back to the last value of each delta channel."""
    chain: set[Record] = set()
    found = stored.get(tip.place)
    channels = rebuilt_channels(reader.saved(stored[tip.place]))
    while found and found.record not in chain:
        chain.add(found.record)
        channels -= {*reader.saved(found)["checkpoint"]["channel_values"], *found.record.values}
        found = stored.get((tip.namespace, found.record.parent)) if channels and found.record.parent else None
    return chain


def _rewrite(
    reader: Reader, segments: Sequence[Segment], kept: Collection[Record], run_keys: Mapping[str, int], sizes: Sizes
) -> Steps[None]:
    """Replaces the log from the first segment that loses a record. Without the cipher it cannot compute new deltas, so
    the blobs that the kept records refer to stay."""
    tail = reader.tail
    codec = reader.codec
    if not kept:
        return (yield from delete_log(tail.thread, tail.revision, sizes.part))
    is_readable = codec.has_cipher or not any(blob.cipher for each in segments for blob in each.blobs.values())
    for number, segment in enumerate(segments):
        if any(record not in kept and (is_readable or record.kind != BLOBS) for record in segment.records):
            appender = Appender(Segment(tail.thread, segment.start, segment.directory), codec, sizes)
            for each in segments[number:]:
                if not is_readable:
                    appender.splice(each, kept)
                    continue
                for record in filter(kept.__contains__, each.records):
                    appender.add(Draft.of(each, record, codec))
            yield from commit(tail, Write(truncate=segment.start), appender)
            break
    runs = {record.run for record in kept if record.kind == CHECKPOINT}
    yield from _delete_run_keys(tail.thread, run_keys, runs, sizes.part)


def _delete_run_keys(
    thread: str, revisions: Mapping[str, int], spared: Collection[str | None], part_size: int
) -> Steps[None]:
    """A key that was put again since it was listed stays, with the others of its batch: they do no harm."""
    changes = [
        Change([Delete(each) for each in keys.log_run_keys(thread, run)], [RevisionIs(key, revision)])
        for key, revision in revisions.items()
        if (run := keys.last_name(key)) not in spared
    ]
    for batch in batches(changes, part_size):
        yield from attempt(sum(batch, Change()))
