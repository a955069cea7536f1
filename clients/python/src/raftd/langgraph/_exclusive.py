"""Exclusive runs: a run writes only if it wrote last, or nobody has written since it read.

LangGraph tells a saver of no run. But a run reads before it writes, and hands the metadata of the config that it has
read with to all of its writes and subgraphs. So the read leaves a note there. LangGraph stores no metadata whose name
begins with two underscores.
"""

import json
from secrets import token_hex
from typing import NamedTuple

from langchain_core.runnables import RunnableConfig

from .. import Conflict
from ._internals import is_nested
from ._keys import Address

NOTE = "__raftd_run"
COMPLETED = {"callbacks", "metadata", "recursion_limit", "tags"}
"""What LangGraph adds when it copies a config for a run. `get_state` reads with the caller's own, which stays as is."""


class Run(NamedTuple):
    """One `invoke` or `update_state`, with its subgraphs."""

    name: str
    thread: str
    namespace: str
    seen: int
    """The number in the log's writer when the run read. On keys, the revision of the writer key. 0: none."""

    @classmethod
    def of(cls, config: RunnableConfig) -> "Run | None":
        """The run that has read this thread with this config."""
        note = (config.get("metadata") or {}).get(NOTE)
        run = cls(*json.loads(note)) if note else None
        return run if run and run.thread == Address.of_config(config).thread else None


def begins_run(config: RunnableConfig) -> bool:
    """Whether a read with this config is the first of a run. A subgraph belongs to the graph that has called it."""
    outer = Run.of(config)
    is_own = outer is None or outer.namespace == Address.of_config(config).namespace
    return config.keys() >= COMPLETED and is_own and not is_nested(config)


def note(config: RunnableConfig, seen: int) -> None:
    """Notes a new run in its config."""
    address = Address.of_config(config)
    config["metadata"][NOTE] = json.dumps(Run(token_hex(8), address.thread, address.namespace, seen))


def conflict(thread: str) -> Conflict:
    return Conflict(
        f"thread {thread}: another run has written since this one read it. This write has changed nothing: "
        "read the state again, then decide whether to run again."
    )
