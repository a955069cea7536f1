"""Finds the guard that a reply has put into the config of its run."""

from collections.abc import Callable, Mapping
from typing import Any, Protocol

from langchain_core.runnables import RunnableConfig, ensure_config
from langgraph.checkpoint.base import CheckpointTuple

from ... import Lease
from ..._core.cluster import Cluster
from ..._core.steps import Steps

GUARD = "__raftd_guard"

Read = Callable[[RunnableConfig], Steps[CheckpointTuple | None]]


class RunGuard(Protocol):
    """What the saver uses of `_replies.guard.Guard`."""

    lease: Lease | None
    cluster: Cluster

    def load(
        self, config: RunnableConfig, settings: Mapping[str, Any], read: Read
    ) -> Steps[CheckpointTuple | None]: ...


def guarded_settings(config: RunnableConfig) -> dict[str, Any] | None:
    """The `configurable` of a reply's run. A wrapper of the saver may have dropped it, but a subgraph's node has it."""
    given = settings = config.get("configurable", {})
    if GUARD not in given and given.get("checkpoint_ns"):
        node = ensure_config()["configurable"]
        settings = node if path_of(node.get("checkpoint_ns", "")) == path_of(given["checkpoint_ns"]) else given
    return settings if GUARD in settings and settings[GUARD].thread == str(given.get("thread_id")) else None


def path_of(namespace: str) -> list[str]:
    """The names of the nodes, without task ids and call counters."""
    return [each.partition(":")[0] for each in namespace.split("|") if each and not each.isdigit()]
