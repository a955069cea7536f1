"""The checkpoints of one log that `list` returns, the newest first. It reads segments only as it reaches them."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from langgraph.checkpoint.base import CheckpointTuple

from ..._core.steps import Steps
from .entries import CHECKPOINT, Record, id_hash, namespace_hash
from .reading import Located, Reader

Found = tuple[int, CheckpointTuple]
"""The time of a checkpoint's record, and the checkpoint."""


@dataclass(frozen=True)
class Query:
    namespace: str | None
    checkpoint: str | None
    metadata: Mapping[str, Any]
    before: str | None
    accepts: Callable[[Record], bool] = lambda _: True


def find_cursor(reader: Reader, id: str) -> Steps[Located | None]:
    """When a subgraph is replayed, `before` is a checkpoint of another namespace."""
    for number in reader.numbers(id_hash(id)):
        segment = yield from reader.segment(number)
        for record in reversed(segment.records):
            if record.id == id and record.kind == CHECKPOINT:
                return Located(segment, record)
    return None


class Search:
    def __init__(self, reader: Reader, query: Query):
        self._reader = reader
        self._query = query
        self._numbers: list[int] | None = None
        """The segments that are left, the oldest first."""
        self._cursor: Located | None = None
        self._candidates: list[Located] = []

    def next(self) -> Steps[Found | None]:
        """The next older checkpoint that matches. None at the end."""
        if self._numbers is None:
            self._numbers = yield from self._begin()
        while self._candidates or self._numbers:
            if not self._candidates:
                segment = yield from self._reader.segment(self._numbers.pop())
                records = segment.records
                if self._cursor and self._cursor.segment.start == segment.start:
                    records = records[: self._cursor.segment.records.index(self._cursor.record)]
                self._candidates = [Located(segment, record) for record in records if self._may_match(record)]
            elif (yield from self._matches(found := self._candidates.pop())):
                return found.record.time, (yield from self._reader.checkpoint(found))
        return None

    def _begin(self) -> Steps[list[int]]:
        query = self._query
        hash = b"" if query.namespace is None else namespace_hash(query.namespace)
        numbers = self._reader.numbers(id_hash(query.checkpoint) if query.checkpoint else hash)[::-1]
        if query.before:
            self._cursor = yield from find_cursor(self._reader, query.before)
        return [number for number in numbers if not self._cursor or number <= len(self._cursor.segment.directory)]

    def _may_match(self, record: Record) -> bool:
        query = self._query
        # Of a cursor that is deleted, only the time in its id is left.
        if record.kind != CHECKPOINT or (query.before and not self._cursor and record.id >= query.before):
            return False
        is_placed = query.namespace in (None, record.namespace) and query.checkpoint in (None, record.id)
        return is_placed and query.accepts(record)

    def _matches(self, found: Located) -> Steps[bool]:
        """A checkpoint that was stored twice counts at its last place."""
        last = yield from self._reader.find(*found.record.place)
        if not last or last.segment.start != found.segment.start:
            return False
        if found.segment.checkpoints[found.record.place] is not found.record:
            return False
        metadata = self._reader.saved(found)["metadata"] if self._query.metadata else {}
        return all(metadata.get(name) == value for name, value in self._query.metadata.items())
