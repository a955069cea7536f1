"""Lists the checkpoints and the threads of any saver, without holding their contents."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from copy import copy
from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.base import CheckpointTuple, empty_checkpoint

from ..._adapters.copying.stores import in_thread
from .._saver.listing import all_threads
from .._saver.saver import RaftdSaver

UNSTREAMED = {"PostgresSaver", "AsyncPostgresSaver"}
"""They fetch a whole listing at once, so they are paged. Others stream it, and may not sort it by id as pages need."""
PAGE_CHECKPOINTS = 250


async def thread_ids(saver: Any) -> list[str]:
    if isinstance(saver, RaftdSaver):
        # In this order, a concurrent migration hides no thread.
        return await saver._runner.arun(all_threads())
    lenient = copy(saver)
    lenient.serde = _Lenient(saver.serde)
    found: dict[str, None] = {}
    await scan(lenient, None, lambda saved: found.setdefault(saved.config["configurable"]["thread_id"]))
    return [*reversed(found)]


async def scan(saver: Any, config: RunnableConfig | None, visit: Callable[[CheckpointTuple], object]) -> None:
    """Visits the checkpoints, those of a namespace newest first. It may visit one twice."""
    if UNSTREAMED.isdisjoint(each.__name__ for each in type(saver).__mro__):
        await _list(saver, config, visit)
        return
    limit = PAGE_CHECKPOINTS
    before = None
    while len(ids := await _list(saver, config, visit, limit=limit, before=before)) == limit:
        # Copies of a thread have the same ids, so the next page begins with all that have the last one.
        if ids[0] == ids[-1]:
            limit *= 2
        else:
            before = {"configurable": {"checkpoint_id": ids[ids.index(ids[-1]) - 1]}}


async def _list(
    saver: Any, config: RunnableConfig | None, visit: Callable[[CheckpointTuple], object], **page: Any
) -> list[str]:
    """Returns the ids of a page."""
    task = asyncio.current_task()
    ids = []

    def take(saved: CheckpointTuple) -> None:
        visit(saved)
        if page:
            ids.append(saved.config["configurable"]["checkpoint_id"])

    def take_all() -> None:
        for saved in saver.list(config, **page):
            if task and task.cancelling() > cancellations:
                return
            take(saved)

    cancellations = task.cancelling() if task else 0
    try:
        async for saved in saver.alist(config, **page):
            take(saved)
    except NotImplementedError:
        await in_thread(take_all)
    return ids


class _Lenient:
    """A serializer with which an unreadable thread does not end the listing of all."""

    def __init__(self, serde: Any):
        self._serde = serde
        self.dumps_typed = serde.dumps_typed

    def loads_typed(self, data: tuple[str, bytes]) -> Any:
        with suppress(Exception):
            return self._serde.loads_typed(data)
        return empty_checkpoint()
