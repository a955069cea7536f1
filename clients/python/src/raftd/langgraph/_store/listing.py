"""A client's copy of the items under a prefix, without their values."""

from bisect import bisect_left, insort
from dataclasses import dataclass, field, replace

from .._steps import Pacer, Steps
from .items import Listed

HEADER_BYTES = 800
"""The approximate memory of a listed item, without its key and vector sizes."""

Updates = dict[str, Listed | None]
"""By key. None deletes."""


@dataclass(frozen=True)
class Listing:
    """It is never modified, so concurrent searches need no lock, and a cancelled one leaves nothing half done."""

    items: list[Listed] = field(default_factory=list)
    """Most recently updated first."""
    by_key: dict[str, Listed] = field(default_factory=dict)
    size: int = 0
    """Its approximate memory, in bytes."""
    cursor: str | None = None
    """The listing has every write up to it. None if the server or a proxy has rejected the read of changes."""
    retry_at: float = 0.0
    """When to request a cursor again, by the monotonic clock."""

    def updated(self, updates: Updates) -> Steps["Listing"]:
        if not updates:
            return self
        items = self.items.copy()
        by_key = self.by_key.copy()
        size = self.size
        pacer = Pacer()
        for key, new in updates.items():
            if old := by_key.pop(key, None):
                del items[bisect_left(items, old)]
                size -= _size(old)
            if new:
                by_key[key] = new
                insort(items, new)
                size += _size(new)
            yield from pacer.pause()
        return replace(self, items=items, by_key=by_key, size=size)


def _size(item: Listed) -> int:
    return HEADER_BYTES + 3 * len(item.key) + 40 * len(item.header.vector_sizes)
