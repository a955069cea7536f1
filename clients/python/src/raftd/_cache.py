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
        self._entries: OrderedDict[Hashable, tuple[V, int]] = OrderedDict()
        self._size = 0
        self._lock = Lock()

    def get(self, key: Hashable) -> V | None:
        entry = self._entries.get(key)
        return None if entry is None else entry[0]

    def put(self, key: Hashable, value: V | None, size: int = 0) -> None:
        """None removes the key."""
        # It never waits, since a forked process may have inherited the lock in the held state.
        if not self._lock.acquire(blocking=False):
            return
        try:
            self._size -= self._entries.pop(key, (None, 0))[1]
            size += ENTRY_OVERHEAD_BYTES
            capacity = self._capacity or MAX_BYTES
            if value is not None and size <= capacity:
                self._entries[key] = (value, size)
                self._size += size
            while self._entries and self._size > capacity:
                _, (_, evicted) = self._entries.popitem(last=False)
                self._size -= evicted
        finally:
            self._lock.release()
