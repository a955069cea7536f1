"""Runs a graph in a reply. The saver needs only this file, which finds the guard of a run."""

from typing import Any

from langchain_core.runnables import RunnableConfig, ensure_config

GUARD = "__raftd_guard"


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
