"""Stores a checkpoint, or the writes of a task. One transaction makes either visible."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.base import ChannelVersions, Checkpoint, CheckpointMetadata
from langgraph.checkpoint.serde.base import SerializerProtocol

from ... import Conflict, Delete, Exists, KeyValue, Missing, Put, RevisionIs, ValueIs
from .. import _keys as keys
from .._exclusive import Run, conflict
from .._keys import Address
from .._steps import Change, Overtaken, Steps, apply, check_marker, read, read_all, repeated
from .._writes import Write, merged, numbered
from .expiry import written
from .pruning import rebuilt_channels
from .reading import ValueCache, newest_address, unpacked
from .records import Head, SavedCheckpoint, Summary
from .uploads import Upload

SMALLEST_SHARED = 256
"""The bytes from which a value is stored once. A smaller one costs little more than a reference to it."""
LARGEST_METADATA = 4096
"""The bytes of metadata in a summary. More go into the state."""
MOST_RECENT = 4096
"""The summaries that a saver keeps."""


@dataclass(slots=True)
class Writer:
    """One write with a config of LangGraph."""

    place: Address
    serde: SerializerProtocol
    part_size: int
    is_exclusive: bool
    is_graph: bool
    """False for a direct call, which may copy a checkpoint without its parent."""
    run: Run | None
    expiry: float | None
    recent: dict[Address, Summary]
    """What the saver has stored last, which spares the next step a read. Transactions check that it still holds."""
    values: ValueCache

    def put(
        self, checkpoint: Checkpoint, metadata: CheckpointMetadata, changed: ChannelVersions
    ) -> Steps[RunnableConfig]:
        """Stores a child of the checkpoint at `place`."""
        parent = None if self.place.checkpoint == keys.HEAD else self.place.checkpoint
        saved = SavedCheckpoint(checkpoint=checkpoint, metadata=metadata, parent=parent)
        summary = yield from repeated(lambda: self._put(saved, changed), self._busy)
        if len(self.recent) >= MOST_RECENT:
            self.recent.clear()
        self.recent[summary.address] = replace(summary, metadata=None)
        return summary.address.config

    def put_writes(
        self, writes: Sequence[tuple[str, Any]], task: str, task_path: str, needs_thread: bool
    ) -> Steps[None]:
        """Stores the writes of a task as one value. They may arrive before their checkpoint."""
        key, new = keys.writes_key(self.place, task), numbered(writes, task, task_path)

        def merge() -> Steps[None]:
            attachments = yield from read_all(keys.attachments_prefix(self.place))
            found = attachments.get(key)
            stored = [Write(*write) for write in (yield from unpacked(self.serde, found, attachments))] if found else []
            yield from self._put_writes(key, merged(stored, new), found.revision if found else None)

        try:
            yield from self._put_writes(key, new, None, needs_thread)
        except Overtaken:
            if needs_thread:
                yield from self._check_exists()
            yield from repeated(merge, self._busy)

    def _put_writes(self, key: str, writes: list[Write], revision: int | None, is_guarded: bool = False) -> Steps[None]:
        upload = Upload(self.place, self.part_size)
        record = yield from upload.record(*self.serde.dumps_typed([list(write) for write in writes]))
        change = self._written + Change([Put(key, record)], [RevisionIs(key, revision) if revision else Missing(key)])
        change += Change(conditions=[Exists(keys.checkpoint_key(self.place))] if is_guarded else [])
        yield from self._apply(change + (yield from upload.send(change)))

    def _put(self, saved: SavedCheckpoint, changed: ChannelVersions) -> Steps[Summary]:
        address = self.place.at(saved["checkpoint"]["id"])
        parent = yield from self._parent(saved)
        upload = Upload(address, self.part_size)
        summary, state = yield from self._packed(saved, changed, parent, upload)
        key, head = keys.checkpoint_key(address), keys.head_key(address)
        entries = {key: bytes(summary), keys.state_key(address): state, head: bytes(Head(address))}
        change = self._written + Change(
            [Put(*entry) for entry in (entries | dict.fromkeys(summary.run_keys, b"")).items()],
            # While the parent is there, so are the values that are taken from it.
            [RevisionIs(keys.checkpoint_key(self.place), parent.revision)] if parent else [],
        )
        follows_head = ValueIs(head, bytes(Head(self.place))) if saved["parent"] else Missing(head)
        in_line = Change(conditions=[follows_head, Missing(key)])
        # Pruning counts on new checkpoints to follow the newest one. A branch makes it look again.
        branch = Change([Delete(keys.turn_key(address.thread))])
        change += yield from upload.send(change + in_line + branch)
        try:
            revision = yield from self._apply(change + in_line, saved["metadata"].get("source") == "input")
        except Overtaken:
            branch += yield from self._permit_branch(saved)
            revision = yield from self._apply(change + branch)
        return replace(summary, revision=revision)

    def _parent(self, saved: SavedCheckpoint) -> Steps[Summary | None]:
        """Raises Conflict if it is gone, and the checkpoint is not whole without it or would revive the thread."""
        if saved["parent"] is None:
            return None
        if recent := self.recent.pop(self.place, None):
            return recent
        entry = yield from read(keys.checkpoint_key(self.place))
        if entry is None and (channels := rebuilt_channels(saved)):
            raise parent_deleted(self.place, channels)
        # Step -1 begins a thread, even if the caller's config names a checkpoint.
        if entry is None and self.is_graph and saved["metadata"].get("step", -1) >= 0:
            yield from self._check_exists()
        return Summary.read(entry) if entry else None

    def _check_exists(self) -> Steps[None]:
        _, newest = yield from self._newest()
        if not (newest and newest.checkpoint):
            raise thread_deleted(self.place.thread)

    def _newest(self) -> Steps[tuple[KeyValue | None, Address | None]]:
        """The head of the namespace, and its newest checkpoint."""
        head = yield from read(keys.head_key(self.place))
        named = Head.read(head).address if head else None
        return head, named if named and named.checkpoint else (yield from newest_address(self.place)) or named

    def _packed(
        self, saved: SavedCheckpoint, changed: ChannelVersions, parent: Summary | None, upload: Upload
    ) -> Steps[tuple[Summary, bytes]]:
        """The summary and the state. A value that the parent shares in the same version is not even serialized."""
        checkpoint = saved["checkpoint"]
        small, shared = {}, {}
        for channel, value in checkpoint["channel_values"].items():
            version = checkpoint["channel_versions"].get(channel)
            known = parent.values.get(channel) if parent else None
            if known and version is not None and known.version == version and channel not in changed:
                shared[channel] = known
            elif len((typed := self.serde.dumps_typed(value))[1]) >= SMALLEST_SHARED:
                shared[channel] = yield from upload.share(version, *typed)
                self.values.put(self.place, channel, shared[channel], typed[1])
            else:
                small[channel] = value
        state: SavedCheckpoint = {**saved, "checkpoint": {**checkpoint, "channel_values": small}}
        run = saved["metadata"].get("run_id")
        summary = Summary(self.place.at(checkpoint["id"]), None if run is None else str(run), shared)
        metadata = self.serde.dumps_typed(saved["metadata"])
        if len(metadata[1]) <= min(LARGEST_METADATA, self.part_size // 8):
            summary, state["metadata"] = replace(summary, metadata=metadata), {}
        return summary, (yield from upload.record(*self.serde.dumps_typed(state)))

    def _permit_branch(self, saved: SavedCheckpoint) -> Steps[Change]:
        """An exclusive write of no known run is judged by its parent: Conflict unless that is the newest checkpoint."""
        if not self.is_exclusive or self.run or not saved["parent"] or saved["metadata"].get("source") == "fork":
            return Change()
        key = keys.head_key(self.place)
        head, newest = yield from self._newest()
        if newest and newest.checkpoint not in (saved["parent"], saved["checkpoint"]["id"]):
            raise conflict(self.place.thread)
        return Change(conditions=[RevisionIs(key, head.revision) if head else Missing(key)])

    def _apply(self, change: Change, is_input: bool = False) -> Steps[int]:
        """Raises Moved if the thread is in a log."""
        change += Change(conditions=[Missing(keys.marker_key(self.place.thread))])
        try:
            if self.run is None:
                return (yield from apply(change))
            return (yield from self.run.apply(change, is_first=is_input and self.place.namespace == self.run.namespace))
        except Overtaken:
            yield from check_marker(self.place.thread)
            raise

    @property
    def _written(self) -> Change:
        return written(self.place.thread, self.expiry, self.run.name if self.run else "")

    @property
    def _busy(self) -> Conflict:
        return Conflict(f"thread {self.place.thread}: concurrent writes keep changing this write's inputs. Run again.")


def parent_deleted(parent: Address, channels: Collection[str]) -> Conflict:
    return Conflict(
        f"thread {parent.thread}: checkpoint {parent.checkpoint} was deleted during this run, and "
        f"{', '.join(sorted(channels))} cannot be rebuilt without it. Run again from the newest checkpoint."
    )


def thread_deleted(thread: str) -> Conflict:
    return Conflict(
        f"thread {thread} was deleted or has expired during this run, so its checkpoint was not stored. "
        "Start a new run."
    )
