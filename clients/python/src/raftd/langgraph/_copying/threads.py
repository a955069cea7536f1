"""Threads in a copy. A part is a checkpoint, a DeltaChannel's snapshot, the results of a task, or a special write."""

from collections import defaultdict
from collections.abc import Iterator
from copy import copy
from dataclasses import replace
from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.base import WRITES_IDX_MAP, CheckpointTuple

from ..._adapters.copying.parts import Part, Parts
from ..._adapters.copying.stores import Stores, call
from ..._adapters.digests import digest
from .._common.exclusive import COMPLETED, conflict
from .._common.internals import is_snapshot
from .._common.keys import Address
from .._saver.saver import RaftdSaver
from .classes import requiring_classes
from .listing import scan, thread_ids

KEPT_CHECKPOINTS = 32
"""Each has the whole state, so older ones are read again when they are written."""


class Threads(Stores):
    """The value of a part is the address of its checkpoint, and the checkpoint if it was kept. A snapshot has none."""

    async def all_ids(self) -> list[str]:
        try:
            return await thread_ids(self.source)
        except Exception as error:
            error.add_note("The source's threads could not be listed. Pass their ids instead.")
            raise

    async def names(self, id: Any) -> list[str]:
        return [str(id)]

    async def read(self, saver: Any, name: str) -> Parts:
        checkpoints: dict[Address, Parts] = {}

        def visit(saved: CheckpointTuple) -> None:
            address = Address.of_config(saved.config)
            value = address, saved if len(checkpoints) < KEPT_CHECKPOINTS else None
            parts = {each: Part(sequence, value) for each, sequence, _ in _parts(saved)}
            # Some savers return a snapshot with every checkpoint that has its version, and others with the first.
            for channel, snapshot in _snapshots(saved).items():
                version = saved.checkpoint["channel_versions"].get(channel)
                each = digest(address.namespace, channel, version, snapshot)
                parts[each] = Part(each, None)
            checkpoints.setdefault(address, parts)

        _uncache(saver, name)
        with requiring_classes(saver.serde):
            await scan(saver, {"configurable": {"thread_id": name}}, visit)
        _uncache(saver, name)
        return {each: part for parts in reversed(checkpoints.values()) for each, part in parts.items()}

    async def write(self, saver: Any, name: str, parts: Parts, present: Parts, replaces: bool) -> None:
        saver = _exclusive(saver)
        run = await _begin_run(saver, name, present)
        if replaces:
            await call(saver, "delete_thread", name)
            run = await _begin_run(saver, name, {})
        for address, saved in dict(part.value for part in parts.values() if part.value).items():
            if not (saved := saved or await call(self.source, "get_tuple", address.config)):
                raise LookupError(f"the source no longer has checkpoint {address.checkpoint}")
            for each, _, writes in _parts(saved):
                if each in parts and writes:
                    await call(saver, "put_writes", {**address.config, "metadata": run}, *writes)
                elif each in parts:
                    place = {"thread_id": name, "checkpoint_ns": address.namespace, "checkpoint_id": _parent(saved)}
                    config: RunnableConfig = {"configurable": place, "metadata": run}
                    # A version without a value could overwrite an earlier snapshot that has the same version.
                    values = saved.checkpoint["channel_values"]
                    versions = {key: of for key, of in saved.checkpoint["channel_versions"].items() if key in values}
                    await call(saver, "put", config, saved.checkpoint, saved.metadata, versions)
        _uncache(self.source, name)


def _exclusive(saver: Any) -> Any:
    """raftd's saver then rejects the copy's writes once another run has written to the thread."""
    # A method that was patched on the instance would still be bound to the original.
    if isinstance(saver, RaftdSaver) and vars(saver).keys().isdisjoint(vars(RaftdSaver)):
        saver = copy(saver)
        saver._threads = replace(saver._threads, is_exclusive=True)
    return saver


async def _begin_run(saver: Any, thread: str, present: Parts) -> dict[str, Any]:
    """Reads as a graph does, and returns the metadata for the run's writes."""
    metadata: dict[str, Any] = {}
    config = dict.fromkeys(COMPLETED) | {"configurable": {"thread_id": thread}, "metadata": metadata}
    newest = await call(saver, "get_tuple", config)
    if newest and newest.checkpoint["id"] not in {part.value[0].checkpoint for part in present.values() if part.value}:
        raise conflict(thread)
    return metadata


def _parts(saved: CheckpointTuple) -> Iterator[tuple[bytes, object, tuple[Any, ...]]]:
    """The digest and the sequence of each, and for writes the arguments of `put_writes`."""
    address = Address.of_config(saved.config)
    place = address.namespace, address.checkpoint
    # PostgreSQL's saver drops this field of old releases.
    metadata = {name: value for name, value in saved.metadata.items() if name != "writes"}
    snapshots = _snapshots(saved)
    values = {name: value for name, value in saved.checkpoint["channel_values"].items() if name not in snapshots}
    yield digest(place, _parent(saved), {**saved.checkpoint, "channel_values": values}, metadata), address.namespace, ()
    groups = defaultdict(list)
    for task, channel, value in saved.pending_writes or ():
        groups[task, channel if channel in WRITES_IDX_MAP else None].append((channel, value))
    for position, ((task, special), writes) in enumerate(groups.items()):
        # A DeltaChannel replays tasks in the order of their paths, which no saver returns. These keep that order, and
        # sort after LangGraph's own.
        path = f"~~{position:06}"
        yield digest(place, task, writes), (place, special and (task, special)), (writes, task, path)


def _snapshots(saved: CheckpointTuple) -> dict[str, Any]:
    values = saved.checkpoint["channel_values"]
    return {channel: value for channel, value in values.items() if is_snapshot(value)}


def _parent(saved: CheckpointTuple) -> str | None:
    return saved.parent_config["configurable"]["checkpoint_id"] if saved.parent_config else None


def _uncache(saver: Any, thread: str) -> None:
    """So that a read verifies what the cluster has stored, and the cache does not fill."""
    if isinstance(saver, RaftdSaver):
        saver._threads.layouts.tails.drop(thread)
