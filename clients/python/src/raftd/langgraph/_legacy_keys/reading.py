"""Reads checkpoints whole, whatever others write and delete meanwhile."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from langgraph.checkpoint.base import CheckpointTuple, PendingWrite
from langgraph.checkpoint.serde.base import SerializerProtocol

from ... import KeyValue, NotFound
from ..._core.steps import Steps, answer_to
from ..._kv import keys as kv
from .._common import keys
from .._common.checkpoints import SavedCheckpoint
from .._common.keys import Address
from .._common.steps import Overtaken, read, read_all, read_revisions, repeated, scan
from .._common.versions import convert_numbers
from .._common.writes import Write, pending
from . import heaps
from .prefetch import Prefetch
from .records import Head, Record, SharedValue, Summary, head_or_summary

if TYPE_CHECKING:
    from langgraph.checkpoint.base import DeltaChannelHistory


@dataclass(frozen=True)
class Stored:
    """The keys of one checkpoint, without the values that it shares."""

    summary: Summary
    state: KeyValue
    attachments: Mapping[str, KeyValue]

    def saved(self, serde: SerializerProtocol) -> Steps[SavedCheckpoint]:
        saved: SavedCheckpoint = yield from unpacked(serde, self.state, self.attachments)
        if self.summary.metadata is not None:
            saved["metadata"] = serde.loads_typed(self.summary.metadata)
        if self.summary.is_whole:
            convert_numbers(saved["checkpoint"])
        return saved

    def writes(self, serde: SerializerProtocol) -> Steps[list[PendingWrite]]:
        writes: list[Write] = []
        for task in self._tasks:
            writes += map(Write._make, (yield from unpacked(serde, task, self.attachments)))
        return pending(writes)

    @property
    def _tasks(self) -> list[KeyValue]:
        prefix = keys.writes_prefix(self.summary.address)
        return [entry for key, entry in self.attachments.items() if key.startswith(prefix)]


def read_stored(address: Address, prefetch: Prefetch | None = None) -> Steps[Stored | None]:
    """Reads the summary last. It is deleted first: so if it is there, the attachments were complete."""
    if prefetch:
        entry, attachments = yield from prefetch.read(address)
    else:
        attachments = yield from read_all(keys.attachments_prefix(address))
        entry = yield from read(keys.checkpoint_key(address))
    if entry is None:
        return None
    summary = Summary.read(entry)
    state = entry if summary.is_whole else attachments.get(keys.state_key(address))
    # An import writes the two separately. Otherwise they differ only if the checkpoint was stored again meanwhile.
    if state is None or (state.revision != summary.revision and (yield from read(state.key)) != state):
        raise Overtaken
    return Stored(summary, state, attachments)


def read_index(prefix: str) -> Steps[tuple[list[Head], list[Summary]]]:
    """The heads with this prefix, and the summaries, the newest first."""
    found = yield from scan(prefix, lambda entry: None if _is_log_marker(entry) else head_or_summary(entry))
    summaries = sorted((each for each in found if isinstance(each, Summary)), key=lambda each: each.order, reverse=True)
    summaries = yield from _with_imports_by_id(prefix, summaries)
    heads = []
    for each in found:
        if isinstance(each, Head):
            heads.append(each if each.address.checkpoint else (yield from _unless_restored(each, summaries)))
    return heads, summaries


def _unless_restored(empty: Head, summaries: Sequence[Summary]) -> Steps[Head]:
    """A deletion empties the head before it deletes it, and `raftctl undo` restores it so, beside imported checkpoints.
    Then the newest of those counts."""
    newest = next((each for each in summaries if each.address.at("") == empty.address), None)
    if newest is None:
        return empty
    state = yield from read(keys.state_key(newest.address))
    is_restored = newest.revision > empty.revision or (state is not None and state.revision != newest.revision)
    return Head(newest.address, empty.revision) if is_restored else empty


def _with_imports_by_id(prefix: str, summaries: list[Summary]) -> Steps[list[Summary]]:
    """The revisions of imported checkpoints say nothing about their order. They precede all that were written since."""
    ids = [each.address.checkpoint for each in summaries]
    if ids == sorted(ids, reverse=True):
        return summaries
    revisions = yield from read_revisions(keys.attachments_prefix_of(prefix))

    def order(summary: Summary) -> tuple[int, str]:
        is_imported = revisions.get(keys.state_key(summary.address), summary.revision) != summary.revision
        return (0, summary.address.checkpoint) if is_imported else summary.order

    return sorted(summaries, key=order, reverse=True)


def read_part(key: str) -> Steps[bytes]:
    """Raises Overtaken if the part is gone."""
    if keys.is_marker(key):
        return (yield from heaps.load(key))
    part = yield from read(key)
    if part is None:
        raise Overtaken
    return part.value


def unpacked(serde: SerializerProtocol, entry: KeyValue, attachments: Mapping[str, KeyValue]) -> Steps[Any]:
    return serde.loads_typed((yield from packed(entry, attachments)))


def packed(entry: KeyValue, attachments: Mapping[str, KeyValue]) -> Steps[tuple[str, bytes]]:
    """What a Record holds. Raises Overtaken if its heap is gone, or a part is not among the attachments."""
    record = Record.read(entry.value)
    if record.upload is None:
        return record.format, record.content
    parts = record.keys(Address.of_key(entry.key))
    if record.part_count is None:
        return record.format, (yield from heaps.load(parts[0]))
    if not attachments.keys() >= set(parts):
        raise Overtaken
    return record.format, b"".join(attachments[key].value for key in parts)


class Reader:
    """Reads the checkpoints of one call. A value that neighbours share travels once."""

    def __init__(self, serde: SerializerProtocol):
        self._serde = serde
        self._last: dict[str, tuple[SharedValue, bytes]] = {}
        """What was read last of each channel."""

    def checkpoint(self, address: Address) -> Steps[CheckpointTuple | None]:
        """The checkpoint, or the newest one for the address of a head. Raises NotFound if a piece of it is missing."""
        operation = self._newest if address.checkpoint == keys.HEAD else self._checkpoint
        return repeated(lambda: operation(address), _incomplete(address))

    def history(self, address: Address, channels: Sequence[str]) -> Steps[dict[str, "DeltaChannelHistory"]]:
        """What delta channels are rebuilt from. Raises NotFound if the checkpoint is deleted: they would seem empty."""
        return repeated(lambda: self._history(address, channels), _incomplete(address))

    def _newest(self, place: Address) -> Steps[CheckpointTuple | None]:
        address = yield from newest_address(place)
        if address is None:
            return None
        found = yield from self._checkpoint(address)
        if found is None:
            raise Overtaken
        return found

    def _checkpoint(self, address: Address) -> Steps[CheckpointTuple | None]:
        stored = yield from read_stored(address)
        if stored is None:
            return None
        saved = yield from stored.saved(self._serde)
        for channel in stored.summary.values:
            saved["checkpoint"]["channel_values"][channel] = yield from self._value(stored.summary, channel)
        return CheckpointTuple(
            config=address.config,
            checkpoint=saved["checkpoint"],
            metadata=saved["metadata"],
            parent_config=address.at(saved["parent"]).config if saved["parent"] else None,
            pending_writes=(yield from stored.writes(self._serde)),
        )

    def _value(self, summary: Summary, channel: str) -> Steps[Any]:
        value = summary.values[channel]
        if channel not in self._last or self._last[channel][0] != value:
            parts = []
            for key in value.keys(summary.address.thread):
                parts.append((yield from read_part(key)))
            self._last[channel] = value, b"".join(parts)
        return self._serde.loads_typed((value.format, self._last[channel][1]))

    def _history(self, place: Address, channels: Sequence[str]) -> Steps[dict[str, "DeltaChannelHistory"]]:
        histories: dict[str, DeltaChannelHistory] = {channel: {"writes": []} for channel in channels}
        address = (yield from newest_address(place)) if place.checkpoint == keys.HEAD else place
        if address is None or not channels:
            return histories
        prefetch = Prefetch()
        stored = yield from read_stored(address, prefetch)
        parent = (yield from stored.saved(self._serde))["parent"] if stored else None
        wanted, visited = set(channels), {address.checkpoint}
        while wanted and parent and parent not in visited:
            stored = yield from read_stored(address.at(parent), prefetch)
            if stored is None:
                break
            visited.add(parent)
            saved = yield from stored.saved(self._serde)
            writes = yield from stored.writes(self._serde)
            for channel in wanted:
                histories[channel]["writes"][:0] = [write for write in writes if write[1] == channel]
                if channel in stored.summary.values:
                    histories[channel]["seed"] = yield from self._value(stored.summary, channel)
                elif channel in saved["checkpoint"]["channel_values"]:
                    histories[channel]["seed"] = saved["checkpoint"]["channel_values"][channel]
            wanted = {channel for channel in wanted if "seed" not in histories[channel]}
            parent = saved["parent"]
        # Children are pruned before their parents.
        if wanted and not (yield from read(keys.checkpoint_key(address))):
            raise NotFound(f"thread {address.thread} no longer has checkpoint {address.checkpoint}: read it again")
        return histories


def newest_address(place: Address) -> Steps[Address | None]:
    """A namespace without a head begins with its newest checkpoint: release 0.3 and full clusters leave such."""
    page = yield from answer_to(kv.page(keys.checkpoints_prefix(place.thread, place.namespace), 2))
    first = next((entry for entry in page.items if not _is_log_marker(entry)), None)
    address = head_or_summary(first).address if first else None
    if address and not address.checkpoint:
        heads, _ = yield from read_index(keys.checkpoints_prefix(place.thread, place.namespace))
        address = heads[0].address if heads else None
    return address if address and address.checkpoint else None


def _is_log_marker(entry: KeyValue) -> bool:
    return Address.of_key(entry.key).checkpoint == keys.MARKER


def _incomplete(address: Address) -> NotFound:
    return NotFound(
        f"thread {address.thread} is incomplete: a copy into it or a deletion is in progress or was interrupted, "
        "or keys of it were deleted. Read it later, retry the copy or the deletion, or delete the thread."
    )
