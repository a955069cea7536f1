"""What a writer has accepted and the cluster has not yet acknowledged."""

from collections import deque
from dataclasses import dataclass
from itertools import islice

from .stages import PART_BYTES
from .writes import MAX_ENTRIES, Write

MAX_BYTES = 1 << 20


@dataclass(frozen=True)
class Batch:
    """Encoded entries, or else one other change. With neither, it only renews the log."""

    entries: list[bytes]
    change: Write | None = None


class Backlog:
    def __init__(self) -> None:
        self.added = 0
        self.acknowledged = 0
        """This and `added` count items since the start."""
        self.entry_count = 0
        self._items: deque[bytes | Write] = deque()
        self._size = 0

    def __len__(self) -> int:
        return len(self._items)

    @property
    def is_full(self) -> bool:
        return self._size >= MAX_BYTES

    @property
    def fills_a_batch(self) -> bool:
        return self.is_full or len(self) >= MAX_ENTRIES

    def add(self, item: bytes | Write) -> None:
        self._items.append(item)
        self.added += 1
        if isinstance(item, bytes):
            self._size += len(item)
            self.entry_count += 1

    def batch(self) -> Batch:
        """The oldest items that fit one write. They stay until they are acknowledged."""
        if not self._items:
            return Batch([])
        if isinstance(first := self._items[0], Write):
            return Batch([], first)
        entries = [first]
        size = len(first)
        for item in islice(self._items, 1, MAX_ENTRIES):
            if isinstance(item, Write) or (size := size + len(item) + 1) > PART_BYTES:
                break
            entries.append(item)
        return Batch(entries)

    def acknowledge(self, batch: Batch) -> None:
        for _ in range(len(batch.entries) if batch.change is None else 1):
            self._items.popleft()
            self.acknowledged += 1
        self._size -= sum(map(len, batch.entries))
        self.entry_count -= len(batch.entries)
