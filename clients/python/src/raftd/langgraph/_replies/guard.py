"""Corrects how the graphs of a reply continue from their checkpoints.

LangGraph takes every resumption for the permission to pass a breakpoint. A subgraph that code calls is unknown until it
reads from the saver, so the saver calls the guard in the run's config."""

from collections.abc import Container, Mapping
from contextvars import Context, ContextVar
from dataclasses import dataclass, field
from re import Pattern
from typing import Any, NoReturn

from langchain_core.callbacks import BaseCallbackHandler
from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.base import BaseCheckpointSaver, CheckpointTuple
from langgraph.checkpoint.serde.types import RESUME
from langgraph.constants import START
from langgraph.errors import GraphInterrupt
from langgraph.pregel import Pregel

from ... import Lease
from ..._adapters.frameworks import unsupported
from ..._core.cluster import Cluster
from ..._core.steps import Steps
from .._common.internals import NO_TASK, PARENTS, RESUMING, calling_graph, stop_resuming
from .._saver.guarding import Read, path_of
from . import messages

REPLY = "raftd_reply"
"""In the metadata of a checkpoint: the id of the reply whose run wrote it."""


class Calls(BaseCallbackHandler):
    """Notes the arguments of a graph that starts, since a wrapper of the saver may read in another task."""

    run_inline = True
    latest: ContextVar[dict[str, Any] | None] = ContextVar("raftd_call", default=None)

    def on_chain_start(self, *_: Any, **__: Any) -> None:
        self.latest.set(calling_graph(Pregel))

    @classmethod
    def reading(cls, config: RunnableConfig) -> dict[str, Any] | None:
        # Each run of a graph has its own metadata.
        if (call := cls.latest.get()) and call["config"].get("metadata") is config.get("metadata", {}):
            return call
        return calling_graph(Pregel)


@dataclass
class Guard:
    graph: Any
    options: Mapping[str, Any]
    thread: str
    lease: Lease | None
    """For a saver that has none."""
    cluster: Cluster
    """That of the reply. A saver with another token or cluster may be unable to use the lease."""
    is_rerun: bool
    undecided: set[str]
    """The ids of the checkpoints at which the run may pass no breakpoint."""
    unlisted: Pattern[str] | None
    """If the saver cannot list all of those: matches the replies that have written them."""
    unapproved: Container[str]
    """The ids of the tool calls whose approval the question has withdrawn."""
    error: Exception | None = None
    _loaded: set[str] = field(default_factory=set)
    """The namespaces in which this attempt may have written."""

    def __deepcopy__(self, _: Any) -> "Guard":
        return self

    async def check_root(self, state: Any) -> None:
        """Raises GraphInterrupt if the top-level graph must keep waiting. It works with any saver."""
        if state.config["configurable"].get("checkpoint_id") in self.undecided and self._declared(""):
            read = self.graph.checkpointer.aget_tuple
            if _may_wait(saved := await read(state.config)):
                previous = state.parent_config and await read(state.parent_config)
                _pause_at_breakpoint(self.graph, self.options, saved, previous)

    def load(self, config: RunnableConfig, settings: Mapping[str, Any], read: Read) -> Steps[CheckpointTuple | None]:
        namespace = config["configurable"].get("checkpoint_ns", "")
        is_first = namespace not in self._loaded
        self._loaded.add(namespace)
        if (saved := (yield from read(config))) is None:
            return None
        if is_first and self.unlisted and self.unlisted.fullmatch(str(saved.metadata.get(REPLY))):
            self.undecided.add(saved.checkpoint["id"])
        graph = self._declared(namespace)
        if saved.checkpoint["id"] in self.undecided and _may_wait(saved) and graph is not self.graph:
            if (call := {"self": graph} if graph else Calls.reading(config)) is None:
                self._fail(namespace)
            if call:
                previous = (yield from read(saved.parent_config)) if saved.parent_config else None
                _pause_at_breakpoint(call["self"], call, saved, previous)
        if self.is_rerun:
            # An answer without an interrupt's id would also go to the next interrupt.
            writes = [each for each in saved.pending_writes or [] if tuple(each[:2]) != (NO_TASK, RESUME)]
            saved = saved._replace(pending_writes=writes)
        if not namespace or namespace in settings.get(PARENTS, ()):
            return saved
        if PARENTS not in settings:
            self._fail(namespace)
        # A subgraph with its own memory has the checkpoint of its previous run until it has begun.
        parents = set(settings[PARENTS].values()) - set(saved.metadata.get("parents", {}).values())
        nearest = settings[PARENTS].get(max(settings[PARENTS], key=len, default=""))
        must_begin = parents & self.undecided and settings.get(RESUMING, nearest in self.undecided)
        if must_begin and not stop_resuming(namespace) and calling_graph(Pregel) != {}:
            self._fail(namespace)
        takes_input = must_begin or (parents and not settings.get(RESUMING))
        needs_results = takes_input or saved.metadata.get("source") == "input"
        return _with_all_results(saved, self.unapproved) if needs_results else saved

    def _declared(self, namespace: str) -> Any:
        """The top-level graph, or one that is itself a node. Any other may get breakpoints from its caller."""
        graph = self.graph
        for name in path_of(namespace):
            graph = getattr(getattr(graph, "nodes", {}).get(name), "bound", None)
        return graph if getattr(type(graph), "astream", None) == Pregel.astream else None

    def _fail(self, namespace: str) -> NoReturn:
        """Pauses the graph, since a tool may catch any other exception."""
        problem = f"thread {self.thread}: the saver cannot tell how the graph {namespace!r} may continue"
        self.error = unsupported("langgraph", f"{problem}. A wrapper of the saver must read in its caller's task")
        raise GraphInterrupt


def _may_wait(saved: CheckpointTuple) -> bool:
    """A step with a task's writes has begun."""
    return saved.metadata.get("source") == "loop" and all(each[0] == NO_TASK for each in saved.pending_writes or [])


def _pause_at_breakpoint(
    graph: Any, options: Mapping[str, Any], saved: CheckpointTuple, previous: CheckpointTuple | None
) -> None:
    before = options.get("interrupt_before") or graph.interrupt_before_nodes
    after = options.get("interrupt_after") or graph.interrupt_after_nodes
    if after and (previous is None or previous.metadata["step"] + 1 != saved.metadata["step"]):
        # The last step is unknown, as with durability="exit".
        before = "*"
    for nodes, step in (before, saved), (after, previous):
        if nodes and step and any(nodes == "*" or name in nodes for name in _due(graph, step)):
            raise GraphInterrupt


def _due(graph: Any, saved: CheckpointTuple) -> set[str]:
    """The nodes that run next."""

    class Fixed(BaseCheckpointSaver[str]):
        def get_tuple(self, config: RunnableConfig) -> CheckpointTuple:
            return saved._replace(parent_config=None, pending_writes=[])

    # In the run's context, the graph would use the run's saver.
    state = Context().run(graph.copy({"checkpointer": Fixed()}).get_state, {"configurable": {"thread_id": "any"}})
    return set(state.next) - {START}


def _with_all_results(saved: CheckpointTuple, unapproved: Container[str]) -> CheckpointTuple:
    """For a subgraph with its own memory, whose previous run may have been stopped in a tool."""
    values = saved.checkpoint["channel_values"]
    if not isinstance(values.get("messages"), list):
        return saved
    writes = [] if saved.metadata.get("source") == "input" else saved.pending_writes or []
    written = [each for _, channel, value in writes for each in messages.listed({channel: value})]
    results = [each for each in written if getattr(each, "type", None) == "tool"]
    values = values | {"messages": messages.with_all_results(values["messages"] + results, unapproved)}
    return saved._replace(checkpoint={**saved.checkpoint, "channel_values": values})
