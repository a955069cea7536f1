"""Which checkpoints `list` returns, and in which order."""

from collections.abc import Iterator
from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.base import CheckpointMetadata, CheckpointTuple, get_checkpoint_id
from langgraph.checkpoint.serde.base import SerializerProtocol

from ..._core.steps import Steps
from .._common import keys
from .reading import Reader, read_index
from .records import Summary


class Search:
    """One call of `list`. It reads all summaries of its place first, then each checkpoint when it is asked for."""

    def __init__(
        self,
        serde: SerializerProtocol,
        config: RunnableConfig | None,
        metadata: dict[str, Any] | None,
        before: RunnableConfig | None,
        limit: int | None,
    ):
        place = (config or {}).get("configurable", {})
        self._thread = place.get("thread_id")
        self._namespace = place.get("checkpoint_ns")
        self._checkpoint = place.get("checkpoint_id") or None
        self._before = get_checkpoint_id(before) if before else None
        self._before_thread = before["configurable"].get("thread_id") if before and self._thread is None else None
        self._metadata = metadata or {}
        self._limit = limit
        self._serde = serde
        self._reader = Reader(serde)
        self._candidates: Iterator[Summary] | None = None
        self._count = 0

    def next(self) -> Steps[CheckpointTuple | None]:
        """The next older checkpoint that matches. None at the end."""
        if self._limit is not None and self._count >= self._limit:
            return None
        if self._candidates is None:
            self._candidates = filter(self._may_match, (yield from self._summaries()))
        for summary in self._candidates:
            found = yield from self._reader.checkpoint(summary.address)
            if found and self._matches(found.metadata):
                self._count += 1
                return found
        return None

    def _summaries(self) -> Steps[list[Summary]]:
        # When a subgraph is replayed, `before` is a checkpoint of another namespace.
        namespace = None if self._before else self._namespace
        _, summaries = yield from read_index(keys.checkpoints_prefix(self._thread, namespace))
        if not self._before:
            return summaries
        for position, summary in enumerate(summaries):
            if self._is_cursor(summary):
                return summaries[position + 1 :]
        # Of a checkpoint that is deleted only the time in its id is left.
        return [summary for summary in summaries if summary.address.checkpoint < self._before]

    def _is_cursor(self, summary: Summary) -> bool:
        """Copies of a thread have the same ids."""
        return summary.address.checkpoint == self._before and (
            self._before_thread is None or str(self._before_thread) == summary.address.thread
        )

    def _may_match(self, summary: Summary) -> bool:
        address = summary.address
        if self._namespace not in (None, address.namespace) or self._checkpoint not in (None, address.checkpoint):
            return False
        return not (self._metadata and summary.metadata) or self._matches(self._serde.loads_typed(summary.metadata))

    def _matches(self, metadata: CheckpointMetadata) -> bool:
        return all(metadata.get(name) == value for name, value in self._metadata.items())
