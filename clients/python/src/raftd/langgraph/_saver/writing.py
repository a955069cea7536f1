"""Stores a checkpoint, or the writes of a task."""

from __future__ import annotations

from collections.abc import Collection, Container, Hashable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.base import ChannelVersions, Checkpoint, CheckpointMetadata
from langgraph.checkpoint.serde.types import ERROR, INTERRUPT

from ... import Conflict, Exists
from ..._core.steps import Steps
from .._common.checkpoints import SavedCheckpoint, rebuilt_channels
from .._common.exclusive import Run, conflict
from .._common.keys import HEAD, Address, marker_key
from .._common.steps import Change, Overtaken, attempt
from .._common.writes import numbered
from .._log.appending import Appender, Draft, Value
from .._log.codec import Codec
from .._log.committing import Expiry, contending, new_writer
from .._log.entries import CHECKPOINT, WRITES, Record, now
from .._log.queues import Queues, Submission
from .._log.reading import Reader
from .._log.sizes import Sizes
from .._log.tails import Tail
from .layouts import Layouts
from .repeated import drafts_for

SMALLEST_SHARED = 256
"""The bytes from which a value is stored once. A smaller one costs little more than a reference to it."""

Errors = Mapping[Submission, Exception]


@dataclass(slots=True)
class Writer:
    """One write with a config of LangGraph."""

    place: Address
    codec: Codec
    sizes: Sizes
    is_exclusive: bool
    is_graph: bool
    """False for a direct call, which may copy a checkpoint without its parent."""
    is_nested: bool
    run: Run | None
    revisited: Container[Address]
    """Checkpoints that a caller has read by their id when they were no longer the newest."""
    expiry: Expiry | None
    lease: Hashable
    token: bytes
    queues: Queues
    layouts: Layouts

    def put(
        self, checkpoint: Checkpoint, metadata: CheckpointMetadata, changed: ChannelVersions
    ) -> Steps[RunnableConfig]:
        """Stores a child of the checkpoint at `place`. Values are serialized now, unless the parent has them."""
        parent = None if self.place.checkpoint == HEAD else self.place.checkpoint
        tail = self.layouts.tails.get(self.place.thread)
        stored = tail and tail.segment.checkpoints.get((self.place.namespace, self.place.checkpoint))
        inherited = {channel: version for channel, (_, version) in stored.values.items()} if stored else {}
        small = {}
        large = {}
        for channel, value in checkpoint["channel_values"].items():
            version = checkpoint["channel_versions"].get(channel)
            is_unchanged = version is not None and channel not in changed
            if is_unchanged and inherited.get(channel) == version:
                large[channel] = Value(version, partial(self.codec.dumps, value), is_unchanged)
            elif len((typed := self.codec.dumps(value))[1]) >= SMALLEST_SHARED:
                large[channel] = Value.of(version, typed, is_unchanged)
            else:
                small[channel] = value
        saved = SavedCheckpoint(checkpoint=checkpoint, metadata=metadata, parent=parent)
        state = self.codec.dumps({**saved, "checkpoint": {**checkpoint, "channel_values": small}})
        run = None if (run_id := metadata.get("run_id")) is None else str(run_id)
        record = Record(CHECKPOINT, now(), self.place.namespace, checkpoint["id"], parent, run)
        draft = Draft(record, state, values=large)
        yield Submission(self.queues, self._key, draft, partial(self._check, saved), self._send, self._overtakes)
        return self.place.at(record.id).config

    def put_writes(
        self, writes: Sequence[tuple[str, Any]], task: str, task_path: str, needs_thread: bool
    ) -> Steps[None]:
        """They may arrive before their checkpoint. No checkpoint follows an interrupt or an error."""
        new = numbered(writes, task, task_path)
        record = Record(WRITES, now(), self.place.namespace, self.place.checkpoint, task=str(task))
        draft = Draft(record, self.codec.dumps([list(write) for write in new]))
        may_linger = self.is_graph and all(write.position >= 0 for write in new)
        # A caller may resume as soon as it sees the interrupt, or has cancelled, and that is stored in the background.
        overtakes = self._overtakes and any(write.channel not in (INTERRUPT, ERROR) for write in new)
        check = self._check_exists if needs_thread else None
        yield Submission(self.queues, self._key, draft, check, self._send, overtakes, may_linger)

    @property
    def _overtakes(self) -> bool:
        """A subgraph of no known run has its own namespace. Its caller may have no saver, and run several at once."""
        return self.run is not None or not self.is_nested

    @property
    def _key(self) -> Hashable:
        """Only calls with the same one may share a write."""
        return self.place.thread, self.lease, self.token, self.run

    def _send(self, batch: Sequence[Submission]) -> Steps[Errors]:
        is_cached = True

        def once(tail: Tail) -> Steps[Errors]:
            nonlocal is_cached
            may_be_stale = is_cached
            is_cached = False
            errors = yield from self._append(batch, tail)
            # Without a write, nothing has confirmed the tail by which they were rejected.
            if may_be_stale and len(errors) == len(batch):
                raise Overtaken
            if errors and self.lease:
                # It raises LeaseLost, if that is why another run has written.
                yield from attempt(Change(conditions=[Exists(marker_key(tail.thread))]))
            return errors

        return self.layouts.write(self.place.thread, self.codec, contending(once))

    def _append(self, batch: Sequence[Submission], tail: Tail) -> Steps[Errors]:
        name, number = tail.writer
        if self.run and name != self.run.name and number != self.run.seen:
            return dict.fromkeys(batch, (conflict if tail.revision else _thread_deleted)(tail.thread))
        reader = Reader(tail, self.codec)
        appender = Appender(tail.segment, self.codec, self.sizes)
        errors = {}
        for each in batch:
            try:
                if each.check:
                    yield from each.check(reader)
            except Conflict as error:
                errors[each] = error
            else:
                for draft in [each.draft] if self.is_graph else (yield from drafts_for(reader, each.draft)):
                    appender.add(draft)
        if appender.entries:
            overtakes = any(each.overtakes for each in batch if each not in errors)
            writer = new_writer(self.run.name if self.run else "") if overtakes else tail.writer
            yield from self.layouts.append(tail, appender, self.expiry, writer)
        return errors

    def _check(self, saved: SavedCheckpoint, reader: Reader) -> Steps[None]:
        """Raises Conflict if the parent is gone, and the checkpoint is not whole without it or would revive the thread,
        or if the checkpoint would hide another run's."""
        if saved["parent"] and not (yield from reader.find(self.place.namespace, saved["parent"])):
            if channels := rebuilt_channels(saved):
                raise _parent_deleted(self.place, channels)
            # Step -1 begins a thread, even if the caller's config names a checkpoint.
            if self.is_graph and saved["metadata"].get("step", -1) >= 0:
                yield from self._check_exists(reader)
        if self.is_exclusive and not (self.run or self.is_nested) and (saved["parent"] or self.is_graph):
            yield from self._check_parent(saved, reader)

    def _check_parent(self, saved: SavedCheckpoint, reader: Reader) -> Steps[None]:
        """For a write of no known run: a direct one, or one through a wrapper of the saver that drops the metadata."""
        if saved["metadata"].get("source") == "fork" or self.place in self.revisited:
            return
        newest = yield from reader.find(self.place.namespace, HEAD)
        is_branch = newest and newest.record.id != saved["parent"]
        if is_branch and not (yield from reader.find(self.place.namespace, saved["checkpoint"]["id"])):
            raise conflict(self.place.thread)

    def _check_exists(self, reader: Reader) -> Steps[None]:
        if not (yield from reader.find(self.place.namespace, HEAD)):
            raise _thread_deleted(self.place.thread)


def _parent_deleted(parent: Address, channels: Collection[str]) -> Conflict:
    return Conflict(
        f"thread {parent.thread}: checkpoint {parent.checkpoint} was deleted during this run, and "
        f"{', '.join(sorted(channels))} cannot be rebuilt without it. Run again from the newest checkpoint."
    )


def _thread_deleted(thread: str) -> Conflict:
    return Conflict(
        f"thread {thread} was deleted or has expired during this run, so its checkpoint was not stored. "
        "Start a new run."
    )
