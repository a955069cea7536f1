"""Turns checkpoints and writes into the entries that follow a segment. Nothing here sends anything."""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from math import inf
from typing import NamedTuple

from ... import RaftdError
from . import deltas
from .codec import Codec, Typed
from .entries import (
    BLOBS,
    CHECKPOINT,
    Blob,
    Entry,
    Record,
    Version,
    checksum,
    encode_directory,
    encode_record,
    head_size,
)
from .segments import Segment
from .sizes import Sizes

SMALLEST_DELTA = 512
SMALL_VALUE = 2048
SMALL_VALUE_EFFORT = 4
"""A value below SMALL_VALUE bytes is usually a new message, so its sources are at most so many times as large."""
MOST_SOURCES = 4


class Value(NamedTuple):
    """A large value of a channel."""

    version: Version
    load: Callable[[], Typed]
    is_unchanged: bool = False
    """If so, and the parent has this version, it is not even loaded."""

    @classmethod
    def of(cls, version: Version, typed: Typed, is_unchanged: bool = False) -> "Value":
        return cls(version, lambda: typed, is_unchanged)


@dataclass(slots=True)
class Draft:
    """A record with plain values in place of its blobs."""

    record: Record
    state: Typed
    metadata: Typed | None = None
    values: Mapping[str, Value] = field(default_factory=dict)

    @classmethod
    def of(cls, segment: Segment, record: Record, codec: Codec) -> "Draft":
        values = {
            channel: Value.of(version, segment.value(number, codec, channel))
            for channel, (number, version) in record.values.items()
        }
        metadata = segment.value(record.metadata, codec) if record.metadata else None
        return cls(record, segment.value(record.state, codec), metadata, values)


class Appender:
    """Collects the entries of one write."""

    def __init__(self, segment: Segment, codec: Codec, sizes: Sizes):
        self.segment = segment.copy()
        """The last segment once the entries are stored."""
        self.entries: list[Entry] = []
        self.runs: set[str] = set()
        """The runs that are new to their segment."""
        self.sizes = sizes
        self.limit = sizes.limit
        """The limit that the entries are made for. Another call may lower that of `sizes` meanwhile."""
        self._codec = codec

    def add(self, draft: Draft) -> None:
        record = draft.record
        if record.kind == CHECKPOINT and self.segment.is_full:
            self.segment = self.segment.following()
        segment = self.segment
        base = record.parent if record.kind == CHECKPOINT else record.id
        parent = segment.checkpoints.get((record.namespace, base or ""))
        inherited = parent.values if parent else {}
        blobs: list[Blob] = []
        plain: list[Typed] = []
        values: dict[str, tuple[int, Version]] = {}
        written: dict[str, tuple[int, bytes]] = {}

        def store(typed: Typed, sources: Mapping[int, bytes]) -> int:
            number = next(reversed(segment.blobs), 0) + len(blobs) + 1
            blobs.append(self._blob(number, typed, sources))
            plain.append(typed)
            return number

        for channel, value in draft.values.items():
            number, version = inherited.get(channel, (0, None))
            if not (value.is_unchanged and version is not None and version == value.version):
                format, content = typed = value.load()
                sources = self._sources(parent, channel, len(content))
                equal = (each for each in sources if sources[each] == content and segment.blobs[each].format == format)
                number = next(equal, 0) or store(typed, sources)
                written[channel] = number, content
            values[channel] = number, value.version
        state = store(draft.state, {} if record.kind == CHECKPOINT else self._sources(parent, "", len(draft.state[1])))
        metadata = store(draft.metadata, {}) if draft.metadata else None
        self._append(self._fitted(replace(record, state=state, metadata=metadata, values=values, blobs=blobs), plain))
        segment.known.update(written)

    def splice(self, source: Segment, kept: Collection[Record]) -> None:
        """Adds these records of another segment as a segment of their own, without decrypting them."""
        needed = {number for record in source.records if record in kept for number in record.references}
        for number, blob in reversed(source.blobs.items()):
            if number in needed:
                needed.update(each[0] for each in blob.ranges)
        if needed and self.segment.length:
            self.segment = self.segment.following()
        for record in source.records:
            if record in kept:
                self._append(record)
            elif blobs := [blob for blob in record.blobs if blob.number in needed]:
                self._append(Record(BLOBS, record.time, blobs=blobs))

    def _fitted(self, record: Record, plain: Sequence[Typed]) -> Record:
        """Ranges cannot be split into parts, so the values with the most are stored in full until the rest fit."""
        while self.limit < inf and head_size(record) > self.limit and any(blob.ranges for blob in record.blobs):
            blobs = [*record.blobs]
            _, index = max((len(blob.ranges), index) for index, blob in enumerate(blobs))
            blobs[index] = self._blob(blobs[index].number, plain[index], {})
            record = replace(record, blobs=blobs)
        return record

    def _append(self, record: Record) -> None:
        segment = self.segment
        if not segment.length:
            self.entries += (directory := encode_directory(segment.directory, self.sizes.part, self.limit))
            segment.length = len(directory)
        if record.run is not None and record.run not in segment.runs:
            self.runs.add(record.run)
        self.entries += (entries := encode_record(record, segment.length, self.sizes.part, self.limit))
        segment.add(record, len(entries))

    def _sources(self, parent: Record | None, channel: str, size: int) -> dict[int, bytes]:
        """The earlier values of the channel, then the largest current ones. These may be of any namespace, since a
        subgraph receives and returns the whole state."""
        if size < SMALLEST_DELTA:
            return {}
        segment = self.segment
        channels = {number: name for name, (number, _) in parent.values.items()} if parent else {}
        channels |= {number: name for name, number in segment.latest.items()}
        ranked = sorted(channels, key=lambda number: (channels[number] != channel, -segment.blobs[number].size))
        largest = size * (SMALL_VALUE_EFFORT if size < SMALL_VALUE else deltas.SEARCH_EFFORT)
        usable = [number for number in ranked if segment.blobs[number].size <= largest]
        return {number: segment.value(number, self._codec, channels[number])[1] for number in usable[:MOST_SOURCES]}

    def _blob(self, number: int, typed: Typed, sources: Mapping[int, bytes]) -> Blob:
        format, content = typed
        ranges, literal = deltas.difference(content, sources) if sources else ([], content)
        if literal == content:
            ranges = []
        else:
            # A wrong delta would damage the rest of the segment.
            origins = {**sources, deltas.LITERAL: literal}
            if b"".join([origins[source][start : start + length] for source, start, length in ranges]) != content:
                raise RaftdError(f"thread {self.segment.thread}: a delta is wrong and was not stored. Report this bug.")
        return Blob(number, format, len(content), ranges, *self._codec.encrypt(checksum(content) + literal))
