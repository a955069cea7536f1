"""Lists the checkpoints of a thread with any saver."""

from collections.abc import AsyncGenerator
from contextlib import aclosing, nullcontext
from typing import Any

from langgraph.checkpoint.base import CheckpointTuple

from .guard import REPLY


class History:
    def __init__(self, graph: Any, state: Any):
        self._saver = graph.checkpointer
        self._state = state
        self.is_complete = True
        """False once the saver is known to lack `alist`. Subgraphs that the state does not show are then missing."""

    async def newest_first(self, reply: str | None = None) -> AsyncGenerator[CheckpointTuple, None]:
        """In all subgraphs. With `reply`, at least the newest that it has written, and none of another."""
        thread = {"configurable": {"thread_id": self._state.config["configurable"]["thread_id"]}}
        options = {"filter": {REPLY: reply}, "limit": 1} if reply else {}
        try:
            listed = self._saver.alist(thread, **options)
            # The interface promises only an iterator.
            async with aclosing(listed) if hasattr(listed, "aclose") else nullcontext():
                async for saved in listed:
                    yield saved
        except NotImplementedError:
            self.is_complete = False
            configs = _latest_configs(self._state)
            while configs:
                configs.sort(key=lambda each: each["configurable"].get("checkpoint_id", ""))
                if saved := await self._saver.aget_tuple(configs.pop()):
                    configs += [saved.parent_config] if saved.parent_config else []
                    if reply in (None, saved.metadata.get(REPLY)):
                        yield saved

    async def has_reply(self, id: str) -> bool:
        async with aclosing(self.newest_first(id)) as written:
            return await anext(written, None) is not None


def _latest_configs(state: Any) -> list[Any]:
    return [state.config, *(each for task in state.tasks if task.state for each in _latest_configs(task.state))]
