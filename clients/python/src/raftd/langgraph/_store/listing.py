"""A client's copy of the items under a prefix, without their values."""

from bisect import bisect_left, insort
from dataclasses import dataclass, field, replace
from math import inf

from ..._core.steps import Steps
from .._common.steps import Pacer
from .items import Listed
from .matrix import FLOAT_BYTES, Matrix, Row

HEADER_BYTES = 800
"""The approximate memory of a listed item, without its key and vectors."""


@dataclass
class Updates:
    items: dict[str, Listed | None] = field(default_factory=dict)
    """By key. None deletes."""
    vectors: dict[str, bytes] = field(default_factory=dict)
    """Of those items, if they are needed and the key has them."""


@dataclass(frozen=True)
class Listing:
    """It is never modified, so concurrent searches need no lock, and a cancelled one leaves nothing half done."""

    matrix: Matrix | None
    """None until a search of the prefix has a query."""
    items: list[Listed] = field(default_factory=list)
    """Most recently updated first."""
    by_key: dict[str, Listed] = field(default_factory=dict)
    outside_matrix: dict[str, Listed] = field(default_factory=dict)
    """The items whose vectors are in a heap, or have other dimensions."""
    edges: tuple[str, ...] = ()
    """The smallest and the greatest key."""
    items_size: int = 0
    first_expiry: float = inf
    """No item expires earlier."""
    cursor: str | None = None
    """The listing has every write up to it. None if the server or a proxy has rejected the read of changes."""
    processes: frozenset[str] = frozenset()
    """Those whose history it was verified against. Another one may run on a data directory that was copied back."""
    retry_at: float = 0.0
    """When to request a cursor again, by the monotonic clock."""

    @property
    def size(self) -> int:
        """Its approximate memory, in bytes."""
        return self.items_size + (self.matrix.size if self.matrix else 0)

    def can_rank(self, dimensions: int | None) -> bool:
        """Whether it serves a search whose query has these dimensions, or that has no query."""
        return dimensions in (None, self.matrix and self.matrix.dimensions)

    def updated(self, updates: Updates) -> Steps["Listing"]:
        if not updates.items:
            return self
        items = self.items.copy()
        by_key = self.by_key.copy()
        outside = self.outside_matrix.copy()
        size = self.items_size
        expiry = self.first_expiry
        rows: list[Row] = []
        width = FLOAT_BYTES * self.matrix.dimensions if self.matrix else 0
        pacer = Pacer()
        for key, new in updates.items.items():
            if old := by_key.pop(key, None):
                del items[bisect_left(items, old)]
                outside.pop(key, None)
                size -= _size(old)
            if new:
                vectors = updates.vectors.get(key)
                by_key[key] = new
                insort(items, new)
                size += _size(new)
                expiry = min(expiry, new.header.expiry or inf)
                if vectors and set(new.header.vector_sizes) == {width}:
                    rows += [(new, vectors[start : start + width]) for start in range(0, len(vectors), width)]
                elif self.matrix and new.header.vector_sizes:
                    outside[key] = new
            yield from pacer.pause()
        matrix = (yield from self.matrix.updated(set(updates.items), rows)) if self.matrix else None
        return replace(
            self,
            matrix=matrix,
            items=items,
            by_key=by_key,
            outside_matrix=outside,
            edges=(min(by_key), max(by_key)) if by_key else (),
            items_size=size,
            first_expiry=expiry,
        )


def _size(item: Listed) -> int:
    return HEADER_BYTES + 3 * len(item.key) + 40 * len(item.header.vector_sizes)
