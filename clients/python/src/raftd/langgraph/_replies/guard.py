"""Corrects how the graphs of a reply continue from their checkpoints.

A graph that a tool calls is unknown until it reads from the saver, so the saver calls the guard in the run's config.
LangGraph does not tell a saver who reads. The graph's loop is therefore taken from the call stack."""

import sys
from collections.abc import Callable
from dataclasses import dataclass, field
from types import FrameType
from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.base import Checkpoint, CheckpointTuple
from langgraph.checkpoint.serde.types import RESUME, TASKS

from ... import Lease
from ..._cluster import Cluster
from .._resuming import LOOP_ENTRIES
from .._steps import Steps
from . import messages

GUARD = "__raftd_guard"
REPLY = "raftd_reply"
"""In the metadata of a checkpoint: the id of the reply whose run wrote it."""
NO_TASK = "00000000-0000-0000-0000-000000000000"
RESUMING = "__pregel_resuming"
MAX_FRAMES = 8

Read = Callable[[RunnableConfig], Steps[CheckpointTuple | None]]


@dataclass
class Guard:
    reply: str
    thread: str
    lease: Lease | None
    """For a saver that has none."""
    cluster: Cluster
    """That of the reply. A saver with another token or cluster may be unable to use the lease."""
    is_rerun: bool
    _continued: set[str] = field(default_factory=set)
    """The ids of the earlier attempt's checkpoints from which a graph has continued."""

    def __deepcopy__(self, _: Any) -> "Guard":
        return self

    def load(self, loop: Any, config: RunnableConfig, read: Read) -> Steps[CheckpointTuple | None]:
        if (saved := (yield from read(config))) is None:
            return None
        settings = loop.config["configurable"]
        parents = set(settings.get("checkpoint_map", {}).values())
        if (parents - set(saved.metadata.get("parents", {}).values())) & self._continued:
            # A subgraph with its own memory had not begun. It would resume its previous run, and ignore the input.
            settings[RESUMING] = False
        is_resuming = settings.get(RESUMING, not loop.is_nested)
        if self.is_rerun and is_resuming:
            if saved.metadata.get(REPLY) == self.reply:
                self._continued.add(saved.checkpoint["id"])
                yield from _pause_at_breakpoint(loop, saved, read)
            # An answer without an interrupt's id would also go to the next interrupt.
            writes = [each for each in saved.pending_writes or [] if tuple(each[:2]) != (NO_TASK, RESUME)]
            saved = saved._replace(pending_writes=writes)
        if loop.is_nested and (not is_resuming or saved.metadata.get("source") == "input"):
            return _with_all_results(saved)
        return saved


def guard_of(config: RunnableConfig) -> Guard | None:
    settings = config.get("configurable", {})
    guard: Guard | None = settings.get(GUARD)
    return guard if guard and guard.thread == str(settings.get("thread_id")) else None


def guarded(config: RunnableConfig, read: Read) -> Steps[CheckpointTuple | None]:
    frame: FrameType | None = sys._getframe(1)
    guard = guard_of(config)
    for _ in range(MAX_FRAMES):
        if guard is None or frame is None:
            break
        if frame.f_code.co_qualname in LOOP_ENTRIES:
            loop = frame.f_locals["self"]
            return guard.load(loop, config, read) if config is loop.checkpoint_config else read(config)
        frame = frame.f_back
    return read(config)


def _pause_at_breakpoint(loop: Any, saved: CheckpointTuple, read: Read) -> Steps[None]:
    """LangGraph takes every resumption for the permission to pass it."""
    from langgraph.errors import GraphInterrupt

    if saved.metadata.get("source") != "loop":
        return
    previous = (yield from read(saved.parent_config)) if loop.interrupt_after and saved.parent_config else None
    for nodes, step in (loop.interrupt_before, saved), (loop.interrupt_after, previous):
        if nodes and step and any(nodes == "*" or name in nodes for name in _due(loop, step.checkpoint)):
            raise GraphInterrupt


def _due(loop: Any, checkpoint: Checkpoint) -> set[str]:
    """The nodes that run next."""
    values = checkpoint["channel_values"]
    due = {send.node for send in values.get(TASKS, [])}
    for name, node in loop.nodes.items():
        seen = checkpoint["versions_seen"].get(name, {})
        for channel in set(node.triggers) & values.keys():
            is_new = checkpoint["channel_versions"].get(channel) != seen.get(channel)
            if is_new and loop.specs[channel].from_checkpoint(values[channel]).is_available():
                due.add(name)
    return due - {"__start__"}


def _with_all_results(saved: CheckpointTuple) -> CheckpointTuple:
    """For a subgraph with its own memory, whose previous run may have been stopped in a tool."""
    values = saved.checkpoint["channel_values"]
    if not isinstance(values.get("messages"), list):
        return saved
    writes = [] if saved.metadata.get("source") == "input" else saved.pending_writes or []
    written = [each for _, channel, value in writes for each in messages.listed({channel: value})]
    results = [each for each in written if getattr(each, "type", None) == "tool"]
    values = values | {"messages": messages.with_all_results(values["messages"] + results)}
    return saved._replace(checkpoint={**saved.checkpoint, "channel_values": values})
