"""Lists the checkpoints of a thread with any saver."""

from collections.abc import AsyncGenerator
from contextlib import aclosing, nullcontext
from typing import Any

from langgraph.checkpoint.base import CheckpointTuple

from .._saver.saver import RaftdSaver
from .guard import REPLY


class History:
    def __init__(self, graph: Any, state: Any, durability: str | None = None):
        self._saver = graph.checkpointer
        self._state = state
        self.is_complete = True
        """False once the saver is known to lack `alist`. Subgraphs that the state does not show are then missing."""
        self.may_begin_late = durability == "exit" or isinstance(self._saver, RaftdSaver)
        """Whether a checkpoint without a parent is the first one at any step. With `durability="exit"` the first steps
        are not stored, but a saver that keeps only the newest checkpoint may omit its parent too."""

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


class Lineage:
    """Finds out whether checkpoints are missing before those that it is given."""

    def __init__(self, may_begin_late: bool):
        self._may_begin_late = may_begin_late
        self._ids: set[str] = set()
        self._parents: set[str] = set()

    @property
    def is_whole(self) -> bool:
        return self._parents <= self._ids

    def add(self, saved: CheckpointTuple) -> None:
        self._ids.add(saved.checkpoint["id"])
        # Input begins a thread at step -1, whatever parent the caller has named. An edit begins it at step 0.
        step = saved.metadata.get("step", -1)
        is_first = step < 0 or (not parent_of(saved) and (step == 0 or self._may_begin_late))
        if not is_first:
            self._parents.add(parent_of(saved))


def parent_of(saved: CheckpointTuple) -> str:
    """The id of its parent, or an empty string."""
    return str(saved.parent_config and saved.parent_config["configurable"].get("checkpoint_id") or "")


def _latest_configs(state: Any) -> list[Any]:
    return [state.config, *(each for task in state.tasks if task.state for each in _latest_configs(task.state))]
