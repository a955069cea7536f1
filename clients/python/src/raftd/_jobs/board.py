"""A worker's copy of the front of a queue, and the assignment of jobs to free slots.

The n-th waiting job belongs to the n-th free slot. All workers compute that from the same changes, so they do not
compete for a job. A new job or slot joins the end of its line, and a claim removes a pair, so neither moves another
pair. Where the copies differ, the conditions of the claim decide."""

import heapq
from bisect import bisect_left, insort
from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import takewhile
from typing import NamedTuple

from .._keys import KeyValue
from .layout import Entry, Layout, Progress, object_of, position_of, running_entry
from .outcomes import needs_isolation

PAGE_KEYS = 500
MAX_WINDOW_KEYS = 1000
MIN_WINDOW_KEYS = 250


class Slot(NamedTuple):
    """A worker's offer to run one job. Slots sort in the order in which they get jobs."""

    order: tuple[int, ...]
    key: str
    worker: str
    revision: int


class Window:
    """The first keys of a prefix of waiting jobs."""

    def __init__(self, prefix: str):
        self.prefix = prefix
        self.end: str | None = prefix
        """Keys after this one are unknown. None if there are no such keys."""
        self._keys: list[str] = []
        self._entries: dict[str, Entry] = {}

    def __iter__(self) -> Iterator[Entry]:
        return map(self._entries.__getitem__, self._keys)

    @property
    def needs_page(self) -> bool:
        return self.end is not None and len(self._keys) < MIN_WINDOW_KEYS

    def extend(self, page: list[KeyValue], has_more: bool) -> None:
        """Takes the keys after `end`."""
        self.end = page[-1].key if has_more else None
        for each in page:
            self.apply(each.key, each.value, each.revision)

    def apply(self, key: str, value: bytes | None, revision: int) -> None:
        if self._entries.pop(key, None):
            del self._keys[bisect_left(self._keys, key)]
        if value is None or (self.end is not None and key > self.end):
            return
        due, id = position_of(key[len(self.prefix) :])
        self._entries[key] = Entry(due, key, id, revision, Progress.decode(value))
        insort(self._keys, key)
        if len(self._keys) > MAX_WINDOW_KEYS:
            del self._entries[self._keys.pop()]
            self.end = self._keys[-1]


class Board:
    def __init__(self, layout: Layout):
        self.revision = 0
        """All changes up to this one have been applied."""
        self.ready = Window(layout.ready)
        self.delayed = Window(layout.delayed)
        self.running: dict[str, Entry] = {}
        """By id."""
        self.workers: set[str] = set()
        self.slots: dict[str, Slot] = {}
        """By key."""
        self._layout = layout
        self._line: list[Slot] = []

    def apply(self, key: str, value: bytes | None, revision: int) -> None:
        """`value` is None for a deletion."""
        kind, _, name = key[len(self._layout.live) :].partition("/")
        match kind:
            case "ready":
                self.ready.apply(key, value, revision)
            case "delayed":
                self.delayed.apply(key, value, revision)
            case "running" if value is not None:
                self.running[name] = running_entry(self._layout, key, value, revision)
            case "running":
                self.running.pop(name, None)
            case "workers" if value is not None:
                self.workers.add(name)
            case "workers":
                self.workers.discard(name)
            case "slots":
                self._apply_slot(key, name.partition("/")[0], value, revision)

    def _apply_slot(self, key: str, worker: str, value: bytes | None, revision: int) -> None:
        if previous := self.slots.pop(key, None):
            del self._line[bisect_left(self._line, previous)]
        if value is not None:
            # Slots that have had no job come first, and alternate between the workers.
            rank = object_of(value).get("rank")
            order = (0, rank, -revision) if type(rank) is int else (1, revision)
            self.slots[key] = slot = Slot(order, key, worker, revision)
            insort(self._line, slot)

    def assignments(self, wall_time: int) -> list[tuple[Slot, Entry]]:
        """A job that needs isolation goes to the least busy worker, which gets no later job."""
        pairs: list[tuple[Slot, Entry]] = []
        free: Iterator[Slot] = (slot for slot in self._line if slot.worker in self.workers)
        due = takewhile(lambda entry: entry.due <= wall_time, self.delayed)
        for entry in heapq.merge(self.ready, due):
            if entry.id in self.running:
                continue
            if needs_isolation(entry.progress):
                remaining = list(free)
                slot = self._least_busy(remaining, (each.worker for each, _ in pairs))
                free = iter([each for each in remaining if slot and each.worker != slot.worker])
            else:
                slot = next(free, None)
            if slot is None:
                break
            pairs.append((slot, entry))
        return pairs

    def _least_busy(self, slots: list[Slot], assigned: Iterable[str]) -> Slot | None:
        load = Counter([*assigned, *(entry.progress.worker for entry in self.running.values())])
        return min(slots, key=lambda slot: load[slot.worker], default=None)
