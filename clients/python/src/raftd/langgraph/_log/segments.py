"""A segment: consecutive entries that refer only to each other, so a reader needs nothing before them."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from ... import RaftdError
from . import deltas
from .codec import Codec, Typed
from .entries import (
    CHECKPOINT,
    PART,
    WRITES,
    Blob,
    Directory,
    Entry,
    Extent,
    Record,
    checksum,
    decode,
    id_hash,
    namespace_hash,
)

SMALLEST_SEGMENT = 256 * 1024
GROWTH = 4
"""A segment is at least so many times what the next one stores again, so repetition adds at most a third."""
RECORD_OVERHEAD = 256
LARGE_WRITES = 512
"""Writes of this size are a source for the channel value that results from them."""
_MUTABLE = {dict, list, set}


class Segment:
    """The records of one segment, with their indexes. A cached one is shared: `copy` it before `add`."""

    def __init__(self, thread: str, start: int = 0, directory: Directory = ()):
        self.thread = thread
        self.start = start
        """The index of its first entry in the log."""
        self.directory = directory
        self.length = 0
        """In entries, with the directory."""
        self.size = 0
        self.records: list[Record] = []
        self.blobs: dict[int, Blob] = {}
        self.checkpoints: dict[tuple[str, str], Record] = {}
        self.newest: dict[str, Record] = {}
        """By namespace."""
        self.writes: dict[tuple[str, str], tuple[Record, ...]] = {}
        self.runs: set[str | None] = set()
        self.latest: dict[str, int] = {}
        """The last blob of each channel, in any namespace."""
        self.largest: dict[str, int] = {}
        """The greatest size of each channel."""
        self.known: dict[str, tuple[int, bytes]] = {}
        """A blob of each channel that was rebuilt or written, with its value."""

    @property
    def end(self) -> int:
        return self.start + self.length

    @property
    def footprint(self) -> int:
        """An estimate of its bytes in memory."""
        return 2 * self.size + sum(self.largest.values())

    @property
    def is_full(self) -> bool:
        repeated = sum(self.largest.values()) + sum(len(each.hashes) for each in self.directory)
        return self.size > max(SMALLEST_SEGMENT, GROWTH * repeated)

    def copy(self) -> Segment:
        other = object.__new__(Segment)
        other.__dict__ = {name: each.copy() if type(each) in _MUTABLE else each for name, each in vars(self).items()}
        return other

    def following(self) -> Segment:
        """The empty segment after this one."""
        hashes = {id_hash(record.id) for record in self.records} | set(map(namespace_hash, self.newest))
        return Segment(self.thread, self.end, (*self.directory, Extent(self.length, b"".join(sorted(hashes)))))

    def add(self, record: Record, length: int) -> None:
        """`length` is the number of its entries."""
        self.length += length
        self.records.append(record)
        self.size += RECORD_OVERHEAD
        for blob in record.blobs:
            self.blobs[blob.number] = blob
            self.size += len(blob.data)
        place = record.place
        if record.kind == CHECKPOINT:
            self.checkpoints[place] = self.newest[record.namespace] = record
            self.runs.add(record.run)
            for channel, (number, _) in record.values.items():
                self.latest[channel] = number
                self.largest[channel] = max(self.largest.get(channel, 0), self.blobs[number].size)
        elif record.kind == WRITES:
            self.writes[place] = (*self.writes.get(place, ()), record)
            if self.blobs[record.state].size >= LARGE_WRITES:
                self.latest[WRITES] = record.state

    def extended(self, entries: Iterable[Entry]) -> Segment:
        """The last segment after these further entries. Raises RaftdError if they do not follow this one."""
        segment = self.copy()
        pending: list[Entry] = []
        try:
            for entry in entries:
                pending.append(entry)
                if entry["kind"] == PART:
                    continue
                decoded = decode(pending)
                if not isinstance(decoded, Record):
                    segment = Segment(self.thread, segment.end, decoded)
                    segment.length = len(pending)
                elif segment.length:
                    segment.add(decoded, len(pending))
                if entry["at"] != segment.length - 1:
                    raise ValueError("an entry is out of place")
                pending = []
            if pending:
                raise ValueError("the last entry is incomplete")
        except (LookupError, TypeError, ValueError) as error:
            raise damaged(self.thread, f"an entry near index {segment.end} is invalid ({error!r})") from None
        return segment

    def value(self, number: int, codec: Codec, channel: str | None = None) -> Typed:
        """The value of a blob, which is remembered for a `channel`. Raises RaftdError unless its checksum matches."""
        blob = self.blobs[number]
        known = dict(list(self.known.values()))

        def ranges_of(source: int) -> Sequence[deltas.Range]:
            return () if source in known else self._ranges(source)

        def delta_of(source: int) -> tuple[Sequence[deltas.Range], bytes]:
            if source in known:
                return (), known[source]
            each = self.blobs[source]
            return each.ranges, (data if each is blob else codec.decrypt(each.cipher, each.data))[4:]

        if (content := known.get(number)) is None:
            data = codec.decrypt(blob.cipher, blob.data)
            try:
                content = deltas.rebuild(number, blob.size, delta_of, ranges_of) if blob.ranges else data[4:]
            except LookupError:
                content = None
            if content is None or checksum(content) != data[:4]:
                raise damaged(self.thread, f"value {number} after index {self.start} does not match its checksum")
        if channel is not None:
            self.known[channel] = number, content
        return blob.format, content

    def _ranges(self, number: int) -> Sequence[deltas.Range]:
        return self.blobs[number].ranges


def damaged(thread: str, problem: str) -> RaftdError:
    return RaftdError(
        f"thread {thread}: its session log is damaged: {problem}. Only RaftdSaver may append to this log or remove "
        "entries from it. Restore the thread from a backup, or delete it."
    )
