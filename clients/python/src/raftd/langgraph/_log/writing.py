"""Stores a checkpoint, or the writes of a task."""

from __future__ import annotations

import time
from collections.abc import Callable, Hashable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.base import ChannelVersions, Checkpoint, CheckpointMetadata

from ... import Conflict
from .._exclusive import Run, conflict
from .._keyed.pruning import rebuilt_channels
from .._keyed.records import SavedCheckpoint
from .._keyed.writing import SMALLEST_SHARED, parent_deleted, thread_deleted
from .._keys import HEAD, Address
from .._repeated import drafts_for
from .._steps import Overtaken, Steps
from .._writes import numbered
from .appending import Appender, Draft, Value
from .codec import Codec
from .committing import Expiry, append, contending
from .entries import CHECKPOINT, WRITES, Record
from .queues import Queues, Submission
from .reading import Reader
from .sizes import Sizes
from .tails import Tail, Tails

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
    run: Run | None
    expiry: Expiry | None
    sender: Hashable
    """The lease and the token. Only calls with the same ones may share a write."""
    queues: Queues
    tails: Tails
    with_tail: Callable[[Callable[[Tail], Steps[Errors]]], Steps[Errors]]
    """Repeats an operation until it is not overtaken, the first time with the cached tail."""

    def put(
        self, checkpoint: Checkpoint, metadata: CheckpointMetadata, changed: ChannelVersions, tail: Tail
    ) -> Steps[RunnableConfig]:
        """Stores a child of the checkpoint at `place`. Values are serialized now, unless the parent has them."""
        parent = None if self.place.checkpoint == HEAD else self.place.checkpoint
        stored = tail.segment.checkpoints.get((self.place.namespace, self.place.checkpoint))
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
        yield Submission(self.queues, self._key, draft, partial(self._check, saved), self._send)
        return self.place.at(record.id).config

    def put_writes(
        self, writes: Sequence[tuple[str, Any]], task: str, task_path: str, needs_thread: bool, _: Tail
    ) -> Steps[None]:
        """They may arrive before their checkpoint. No checkpoint follows an interrupt or an error."""
        new = numbered(writes, task, task_path)
        record = Record(WRITES, now(), self.place.namespace, self.place.checkpoint, task=str(task))
        draft = Draft(record, self.codec.dumps([list(write) for write in new]))
        may_linger = self.is_graph and all(write.position >= 0 for write in new)
        yield Submission(
            self.queues, self._key, draft, self._check_exists if needs_thread else None, self._send, may_linger
        )

    @property
    def _key(self) -> Hashable:
        return self.place.thread, self.sender, self.run

    def _send(self, batch: Sequence[Submission]) -> Steps[Errors]:
        is_cached = True

        def attempt(tail: Tail) -> Steps[Errors]:
            nonlocal is_cached
            may_be_stale = is_cached
            is_cached = False
            errors = yield from self._append(batch, tail)
            # Without a write, nothing has confirmed the tail by which they were rejected.
            if may_be_stale and len(errors) == len(batch):
                raise Overtaken
            return errors

        return self.with_tail(contending(attempt))

    def _append(self, batch: Sequence[Submission], tail: Tail) -> Steps[Errors]:
        name, number = tail.writer
        if self.run and name != self.run.name and number != self.run.seen:
            return dict.fromkeys(batch, conflict(tail.thread))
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
            run = self.run.name if self.run else ""
            self.tails.put((yield from append(tail, appender, run, self.expiry)))
        return errors

    def _check(self, saved: SavedCheckpoint, reader: Reader) -> Steps[None]:
        """Raises Conflict if the parent is gone, and the checkpoint is not whole without it or would revive the thread.
        An exclusive write of no known run is judged by its parent, which must be the newest checkpoint."""
        if saved["parent"] is None:
            return
        if not (yield from reader.find(self.place.namespace, saved["parent"])):
            if channels := rebuilt_channels(saved):
                raise parent_deleted(self.place, channels)
            # Step -1 begins a thread, even if the caller's config names a checkpoint.
            if self.is_graph and saved["metadata"].get("step", -1) >= 0:
                yield from self._check_exists(reader)
        if self.is_exclusive and not self.run and saved["metadata"].get("source") != "fork":
            newest = yield from reader.find(self.place.namespace, HEAD)
            if newest and newest.record.id not in (saved["parent"], saved["checkpoint"]["id"]):
                raise conflict(self.place.thread)

    def _check_exists(self, reader: Reader) -> Steps[None]:
        if not (yield from reader.find(self.place.namespace, HEAD)):
            raise thread_deleted(self.place.thread)


def now() -> int:
    """The `time` of a record."""
    return time.time_ns() // 1000
