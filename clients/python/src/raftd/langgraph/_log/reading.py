"""Reads checkpoints as of one revision of a log."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from langgraph.checkpoint.base import CheckpointTuple, PendingWrite

from ... import NotFound
from ..._core.steps import Steps
from .._common.checkpoints import SavedCheckpoint
from .._common.keys import HEAD, Address
from .._common.versions import convert_numbers
from .._common.writes import Write, merged, pending
from .codec import Codec
from .entries import Record, id_hash, namespace_hash
from .segments import Segment
from .tails import Tail, read_entries

if TYPE_CHECKING:
    from langgraph.checkpoint.base import DeltaChannelHistory

KEPT_SEGMENTS = 3
"""The writes of a checkpoint may be in the segments beside its own."""


class Located(NamedTuple):
    segment: Segment
    record: Record


class Reader:
    """Segments are numbered from 0. Reading an earlier one raises Overtaken if the log has been rewritten."""

    def __init__(self, tail: Tail, codec: Codec):
        self.tail = tail
        self.codec = codec
        self._loaded: dict[int, Segment] = {}

    def numbers(self, hash: bytes = b"") -> list[int]:
        """The segments that may contain an id or a namespace with this hash, the newest first."""
        directory = self.tail.segment.directory
        return [len(directory), *(number for number in range(len(directory))[::-1] if hash in directory[number].hashes)]

    def segment(self, number: int) -> Steps[Segment]:
        last = self.tail.segment
        if number == len(last.directory):
            return last
        if (segment := self._loaded.pop(number, None)) is None:
            start = last.start - sum(each.length for each in last.directory[number:])
            entries = yield from read_entries(
                last.thread, self.tail.epoch, start, start + last.directory[number].length
            )
            segment = Segment(last.thread, start).extended(entries)
        self._loaded[number] = segment
        if len(self._loaded) > KEPT_SEGMENTS:
            del self._loaded[next(iter(self._loaded))]
        return segment

    def segments(self) -> Steps[list[Segment]]:
        """The whole log, the oldest segment first."""
        segments = []
        for number in reversed(self.numbers()):
            segments.append((yield from self.segment(number)))
        return segments

    def find(self, namespace: str, id: str) -> Steps[Located | None]:
        """The last record of a checkpoint. For HEAD, the newest checkpoint of the namespace."""
        for number in self.numbers(namespace_hash(namespace) if id == HEAD else id_hash(id)):
            segment = yield from self.segment(number)
            if record := segment.newest.get(namespace) if id == HEAD else segment.checkpoints.get((namespace, id)):
                return Located(segment, record)
        return None

    def is_newest(self, checkpoint: Record) -> Steps[bool]:
        newest = yield from self.find(checkpoint.namespace, HEAD)
        return newest is not None and newest.record.id == checkpoint.id

    def saved(self, found: Located) -> SavedCheckpoint:
        """The checkpoint without its large values."""
        segment, record = found
        saved: SavedCheckpoint = self._load(segment, record.state)
        if record.metadata:
            saved["metadata"] = self._load(segment, record.metadata)
        if record.has_numbers:
            convert_numbers(saved["checkpoint"])
        return saved

    def checkpoint(self, found: Located) -> Steps[CheckpointTuple]:
        segment, record = found
        address = Address(segment.thread, *record.place)
        saved = self.saved(found)
        for channel, (number, _) in record.values.items():
            saved["checkpoint"]["channel_values"][channel] = self._load(segment, number, channel)
        return CheckpointTuple(
            config=address.config,
            checkpoint=saved["checkpoint"],
            metadata=saved["metadata"],
            parent_config=address.at(saved["parent"]).config if saved["parent"] else None,
            pending_writes=(yield from self._writes(record)),
        )

    def history(self, place: Address, channels: Sequence[str]) -> Steps[dict[str, "DeltaChannelHistory"]]:
        """What delta channels are rebuilt from. Raises NotFound if the checkpoint is deleted: they would seem empty."""
        histories: dict[str, DeltaChannelHistory] = {channel: {"writes": []} for channel in channels}
        found = yield from self.find(place.namespace, place.checkpoint)
        if found is None:
            if channels and place.checkpoint != HEAD:
                raise NotFound(f"thread {place.thread} no longer has checkpoint {place.checkpoint}: read it again")
            return histories
        wanted = set(channels)
        visited = {found.record.id}
        while wanted and (parent := found.record.parent) and parent not in visited:
            if (found := (yield from self.find(place.namespace, parent))) is None:
                break
            visited.add(parent)
            small = self.saved(found)["checkpoint"]["channel_values"]
            writes = yield from self._writes(found.record)
            for channel in wanted:
                histories[channel]["writes"][:0] = [write for write in writes if write[1] == channel]
                if channel in found.record.values:
                    histories[channel]["seed"] = self._load(found.segment, found.record.values[channel][0], channel)
                elif channel in small:
                    histories[channel]["seed"] = small[channel]
            wanted = {channel for channel in wanted if "seed" not in histories[channel]}
        return histories

    def _writes(self, checkpoint: Record) -> Steps[list[PendingWrite]]:
        tasks: dict[str | None, list[Write]] = {}
        for number in reversed(self.numbers(id_hash(checkpoint.id))):
            segment = yield from self.segment(number)
            for record in segment.writes.get(checkpoint.place, ()):
                writes = map(Write._make, self._load(segment, record.state))
                tasks[record.task] = merged(tasks.get(record.task, ()), writes)
        return pending(write for writes in tasks.values() for write in writes)

    def _load(self, segment: Segment, number: int, channel: str | None = None) -> Any:
        return self.codec.loads(segment.value(number, self.codec, channel))
