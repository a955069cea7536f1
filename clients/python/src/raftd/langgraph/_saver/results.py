"""Which nodes have stored their results under a Lease. LangGraph reports no end of a run to a saver, but whatever such
a node still writes is background work."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any
from weakref import WeakKeyDictionary

from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.serde.types import ERROR

from ... import Lease
from ..._adapters.cache import Cache
from .._common.internals import PARENTS
from .._common.keys import Address

THREADS_BYTES = 4 * 1024 * 1024


@dataclass
class Results:
    """Those of a thread's top-level graph. A subgraph's nodes belong to the task that has called it."""

    checkpoint: str = ""
    """The last one that was stored. It has the results of all earlier steps."""
    tasks: dict[str, str] = field(default_factory=dict)
    """The tasks that have returned or paused since then, with the checkpoints of their steps."""


_results: WeakKeyDictionary[Lease, Cache[Results]] = WeakKeyDictionary()


def note_checkpoint(lease: Lease | str | None, stored: RunnableConfig) -> None:
    address = Address.of_config(stored)
    if results := _results_at(lease, address):
        results.checkpoint = address.checkpoint
        for task, checkpoint in results.tasks.copy().items():
            if checkpoint < address.checkpoint:
                results.tasks.pop(task, None)


def note_task(lease: Lease | str | None, config: RunnableConfig, task: str, writes: Sequence[tuple[str, Any]]) -> None:
    address = Address.of_config(config)
    if results := _results_at(lease, address):
        if any(channel == ERROR for channel, _ in writes):
            # It may have paused earlier.
            results.tasks.pop(task, None)
        else:
            results.tasks[task] = address.checkpoint


def has_result(lease: Lease, settings: Mapping[str, Any]) -> bool:
    """Whether the node with this `configurable` has stored its result."""
    threads = _results.get(lease)
    results = threads.get(str(settings["thread_id"])) if threads else None
    if results is None or (checkpoint := settings.get(PARENTS, {}).get("")) is None:
        return False
    task = settings.get("checkpoint_ns", "").partition("|")[0].partition(":")[2]
    return task in results.tasks or checkpoint < results.checkpoint


def _results_at(lease: Lease | str | None, address: Address) -> Results | None:
    if not isinstance(lease, Lease) or address.namespace:
        return None
    threads = _results.setdefault(lease, Cache(THREADS_BYTES))
    if (results := threads.get(address.thread)) is None:
        threads.put(address.thread, results := Results())
    return results
