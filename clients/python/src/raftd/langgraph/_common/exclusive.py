"""Exclusive runs: a run writes only if it wrote last, or nobody has written since it read.

LangGraph tells a saver of no run. But a run reads before it writes, and hands the metadata of the config that it has
read with to all of its writes and subgraphs. So the read leaves a note there. LangGraph stores no metadata whose name
begins with two underscores.
"""

import json
from secrets import token_hex
from typing import NamedTuple

from langchain_core.runnables import RunnableConfig

from ... import Conflict
from ..._core.access import Access
from .internals import is_nested
from .keys import Address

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
    def of(cls, config: RunnableConfig, access: Access) -> "Run | None":
        """The run that has read this thread with this config."""
        note = (config.get("metadata") or {}).get(_note_name(access))
        run = cls(*json.loads(note)) if note else None
        return run if run and run.thread == Address.of_config(config).thread else None


def begins_run(config: RunnableConfig, access: Access) -> bool:
    """Whether a read with this config is the first of a run. A subgraph belongs to the graph that has called it."""
    outer = Run.of(config, access)
    is_own = outer is None or outer.namespace == Address.of_config(config).namespace
    return config.keys() >= COMPLETED and is_own and not is_nested(config)


def note(config: RunnableConfig, access: Access, seen: int) -> None:
    """Notes a new run in its config."""
    address = Address.of_config(config)
    config["metadata"][_note_name(access)] = json.dumps(Run(token_hex(8), address.thread, address.namespace, seen))


def _note_name(access: Access) -> str:
    """Each client has its own, since a wrapper may pass one config to the savers of two clusters."""
    return f"__raftd_run_{id(access):x}"


def conflict(thread: str) -> Conflict:
    return Conflict(
        f"thread {thread}: another run has written since this one read it. This write has changed nothing: "
        "read the state again, then decide whether to run again."
    )
