"""What one worker does next: which jobs it claims, which slots it offers, and what it cleans up for other workers."""

from collections.abc import Iterator
from dataclasses import dataclass
from math import inf

from .._transactions import Delete, Put
from . import outcomes
from .board import Board, Slot
from .layout import Entry, Layout
from .outcomes import Outcome, Settings

MAX_OPERATIONS = 128
"""Of one transaction."""
PATIENCE_SECONDS = 1.0
"""How long a claim may take before others act on its absence."""
STAGGER_SECONDS = 0.25
"""Separates the workers that would do the same cleanup."""


@dataclass(eq=False)
class Run:
    """A job that occupies a slot, from its claim until its outcome is stored."""

    slot: Slot
    entry: Entry


@dataclass(frozen=True)
class Recovery:
    """A running job that no worker runs."""

    entry: Entry
    outcome: Outcome
    is_orphan: bool


@dataclass(frozen=True)
class Eviction:
    """The slots of a worker that is gone, or has left a job unclaimed. If it lives, it offers them again."""

    cause: Slot
    keys: list[str]


def pause_after_lost_claim(claim_seconds: float) -> float:
    """The slot's next job is probably being claimed too. After the claims in flight, it is one that they have left."""
    return min(4 * claim_seconds, PATIENCE_SECONDS / 2)


class Scheduler:
    def __init__(self, layout: Layout, worker: str, settings: Settings):
        self.worker = worker
        self.board = Board(layout)
        self.runs: dict[str, Run] = {}
        """By the key of their slot."""
        self.is_stopping = False
        self.recovers_from = -inf
        """No orphan is recovered before this time."""
        self._settings = settings
        self._slot_keys = [f"{layout.slots}{worker}/{number}" for number in range(settings.concurrency)]
        self._unused = {key: number for number, key in enumerate(self._slot_keys)}
        self._written: dict[str, float] = {}
        """The revision from which the board is right about each of this worker's slots."""
        self._claimed: dict[str, tuple[int, str, float]] = {}
        """The last claim for each slot: the slot's revision, the job's key, and when it may be repeated."""
        self._noticed: dict[tuple[str, int], float] = {}
        """Since when each key, at its revision, has needed another worker's attention."""

    @property
    def is_accepting(self) -> bool:
        return not self.is_stopping and not any(
            outcomes.needs_isolation(run.entry.progress) for run in self.runs.values()
        )

    def replace_board(self, board: Board) -> None:
        """It was read after every completed write, perhaps from a restored cluster with lower revisions."""
        self.board = board
        self._written = {key: revision for key, revision in self._written.items() if revision == inf}

    def begin_write(self, slot: str) -> None:
        self._written[slot] = inf

    def end_write(self, slot: str, revision: int) -> None:
        """`revision` is 0 unless the write is known to have changed the slot."""
        self._written[slot] = revision

    def _is_current(self, slot: str) -> bool:
        return self._written.get(slot, 0) <= self.board.revision

    def new_runs(self, now: float, wall_time: int) -> list[Run]:
        if len(self.runs) == len(self._slot_keys) or not self.is_accepting:
            return []
        started = []
        taken = {run.entry.id for run in self.runs.values()}
        for slot, entry in self.board.assignments(wall_time):
            if (
                slot.worker != self.worker
                or slot.key in self.runs
                or entry.id in taken
                or not self._is_current(slot.key)
            ):
                continue
            # After a failed claim, the board is about to change.
            last = self._claimed.get(slot.key)
            if last and last[:2] == (slot.revision, entry.key) and now < last[2]:
                continue
            self._claimed[slot.key] = (slot.revision, entry.key, now + PATIENCE_SECONDS)
            self._unused.pop(slot.key, None)
            self.begin_write(slot.key)
            self.runs[slot.key] = run = Run(slot, entry)
            started.append(run)
        return started

    def slot_changes(self) -> list[Put | Delete]:
        """Makes the stored slots equal to the free ones. Report the write with `end_write`."""
        changes: list[Put | Delete] = []
        is_accepting = self.is_accepting
        for key in self._slot_keys:
            is_free = is_accepting and key not in self.runs
            if is_free != (key in self.board.slots) and self._is_current(key) and len(changes) < MAX_OPERATIONS:
                # With jobs waiting, a slot at the front would take them from the claims in flight.
                is_ranked = key in self._unused and not any(self.board.ready)
                value = f'{{"rank":{self._unused[key]}}}' if is_ranked else "{}"
                changes.append(Put(key, value) if is_free else Delete(key))
                self.begin_write(key)
        return changes

    def cleanups(self, now: float, wall_time: int) -> list[Recovery | Eviction]:
        """Call it periodically. Workers wait according to their rank, so that usually only one of them writes."""
        stagger = STAGGER_SECONDS * sum(each < self.worker for each in self.board.workers).bit_length()
        noticed = {}
        due: dict[str, Recovery | Eviction] = {}
        for subject, patience in self._unattended(now, wall_time):
            since = noticed[subject.key, subject.revision] = self._noticed.get((subject.key, subject.revision), now)
            name = subject.worker if isinstance(subject, Slot) else subject.key
            if now >= since + patience + stagger and name not in due:
                due[name] = self._cleanup(subject)
        self._noticed = noticed
        return list(due.values())

    def _unattended(self, now: float, wall_time: int) -> Iterator[tuple[Entry | Slot, float]]:
        """Each with the seconds for which it must stay so."""
        board = self.board
        taken = {run.entry.id for run in self.runs.values()}
        for entry in board.running.values():
            if entry.progress.worker == self.worker:
                # The response to its claim was lost.
                if entry.id not in taken:
                    yield entry, PATIENCE_SECONDS
            elif entry.progress.worker not in board.workers and now >= self.recovers_from:
                yield entry, 0.0
        others = [slot for slot in board.slots.values() if slot.worker != self.worker]
        yield from ((slot, 0.0) for slot in others if slot.worker not in board.workers)
        if len(others) < len(board.slots):
            yield from (
                (slot, PATIENCE_SECONDS) for slot, _ in board.assignments(wall_time) if slot.worker != self.worker
            )

    def _cleanup(self, subject: Entry | Slot) -> Recovery | Eviction:
        if isinstance(subject, Slot):
            keys = [slot.key for slot in self.board.slots.values() if slot.worker == subject.worker]
            return Eviction(subject, keys[:MAX_OPERATIONS])
        if subject.progress.worker == self.worker:
            return Recovery(subject, outcomes.handed_back(subject.progress), is_orphan=False)
        return Recovery(subject, outcomes.after_death(subject.progress, self._settings), is_orphan=True)
