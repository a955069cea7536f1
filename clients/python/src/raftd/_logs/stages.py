"""Entries that wait, invisibly, for the write that appends them: `/v1/sessions/NAME/stage`."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import TypeVar
from uuid import uuid4

from .._base.errors import InvalidRequest
from .._http.messages import Call, Request, query
from .sessions import path_of
from .writes import MAX_ENTRIES, Message, conditional, encoded

T = TypeVar("T")

PART_BYTES = 1_000_000
"""Of a part with more than one entry. So a part stays below the limit on JSON values, and delays no other write."""
DISCARD_SECONDS = 0.5
"""A stage that is not discarded in this time expires by itself."""


@dataclass(frozen=True)
class Stage:
    session: str
    first_index: int
    id: str = field(default_factory=lambda: str(uuid4()))

    def add(self, offset: int, entries: Sequence[bytes]) -> Call[None]:
        """`offset` is the number of entries staged so far."""
        subject = f"write to session {self.session}"
        members = self.id.encode(), self.first_index, offset, b",".join(entries)
        body = b'{"id":"%b","first_index":%d,"offset":%d,"append":[%b]}' % members
        request = Request(subject, "POST", f"{path_of(self.session)}/stage", {"Content-Type": "application/json"}, body)
        return conditional(request, lambda _: None)

    def discard(self) -> Call[None]:
        path = f"{path_of(self.session)}/stage{query(id=self.id)}"
        request = Request(f"discard a stage of session {self.session}", "DELETE", path)
        return Call(request, lambda _: None, time_limit=DISCARD_SECONDS)


def parts(messages: Iterable[Message]) -> Iterator[list[bytes]]:
    """The entries of each request, encoded when they are needed."""
    entries = (entry for message in messages for entry in encoded([message]))
    return batched(((entry, len(entry) + 1) for entry in entries), PART_BYTES + 1)


def batched(sized: Iterable[tuple[T, int]], limit: float) -> Iterator[list[T]]:
    """Splits entries, which come with their sizes, into writes. Only a single entry can exceed the limit."""
    batch: list[T] = []
    total = 0
    for entry, size in sized:
        if batch and (total + size > limit or len(batch) == MAX_ENTRIES):
            yield batch
            batch = []
            total = 0
        batch.append(entry)
        total += size
    yield batch


def is_too_large(error: InvalidRequest) -> bool:
    return error.code in ("too_large", "value_too_large")
