"""What an adapter keeps of conversations between turns."""

from collections import OrderedDict
from collections.abc import Hashable
from threading import Lock
from typing import Generic, TypeVar

V = TypeVar("V")

MAX_BYTES = 32 * 1024 * 1024
ENTRY_OVERHEAD_BYTES = 512


class Cache(Generic[V]):
    """Evicts what was put least recently. A value may be out of date, so its user must validate it.

    The token may change between calls. Unless that validation needs the same rules as the value, the key must include
    the token's fingerprint."""

    def __init__(self, capacity: int | None = None) -> None:
        self._capacity = capacity
        # Not pairs, which would add an object for Python's garbage collector to each entry.
        self._entries: dict[Hashable, V] = {}
        self._sizes: OrderedDict[Hashable, int] = OrderedDict()
        self._size = 0
        self._lock = Lock()

    def get(self, key: Hashable) -> V | None:
        return self._entries.get(key)

    def put(self, key: Hashable, value: V | None, size: int = 0) -> None:
        """None removes the key."""
        # It never waits, since a forked process may have inherited the lock in the held state.
        if not self._lock.acquire(blocking=False):
            return
        try:
            self._entries.pop(key, None)
            self._size -= self._sizes.pop(key, 0)
            size += ENTRY_OVERHEAD_BYTES
            capacity = self._capacity or MAX_BYTES
            if value is not None and size <= capacity:
                self._entries[key] = value
                self._sizes[key] = size
                self._size += size
            while self._sizes and self._size > capacity:
                oldest, evicted = self._sizes.popitem(last=False)
                self._entries.pop(oldest, None)
                self._size -= evicted
        finally:
            self._lock.release()
