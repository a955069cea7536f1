"""Rejects the later of two concurrent runs on one transcript.

Each entry names its parent, and the SDK reads only the newest branch. A batch therefore hides the messages that are
stored after its parent. That is intended only if its run has loaded them, as with `resume_session_at`, or has written
them, as with the results of parallel calls."""

from collections.abc import Sequence
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any

from .. import SessionChanged
from .._adapters.conversations import Conversation
from .._logs.views import KnownIds
from ._transcript import Entry, continued_id, is_question, linked_entries, parent_of


@dataclass
class _Run:
    """What was loaded, and appended since."""

    loaded: int = 0
    """The number of entries."""
    leaf: tuple[str, int] | None = None
    """The uuid of the last linked entry, and the log's next index at that time."""
    written: set[str] = field(default_factory=set)


_LOADED: ContextVar[tuple["Branches", _Run] | None] = ContextVar("run of a Claude session", default=None)
"""Runs and readers may share a store. The SDK appends from tasks that inherit the context of their run's load."""


class Branches:
    """Of one main transcript in one store."""

    def __init__(self, is_held: bool):
        self._is_held = is_held
        self._last = _Run()
        self._rejected: set[str] = set()
        self._branches: set[tuple[str, str | None]] = set()
        """The uuid and parent of each rejected entry that began a branch."""

    def note_load(self, entries: Sequence[Any], next_index: int) -> None:
        linked = linked_entries(entries)
        self._last = _Run(len(entries), (linked[-1]["uuid"], next_index) if linked else None)
        _LOADED.set((self, self._last))

    async def check(self, log: Conversation, known: KnownIds, entries: Sequence[Any]) -> None:
        """Raises SessionChanged unless the new `entries` may follow the known ones. Call it before each attempt."""
        linked = linked_entries(entries)
        if linked and await self._hides_another_run(log, known, linked):
            self._branches.add((linked[0]["uuid"], parent_of(linked[0])))
        if self._branches and self._is_rejected(entries, known):
            self._rejected.update(each["uuid"] for each in linked)
            raise SessionChanged(
                f"append to session {log.name}: another run has continued the conversation since this one loaded it. "
                "Nothing was changed: run the turn again, or make runs wait for each other with exclusive().",
                revision=known.revision or None,
            )
        run = self._run()
        run.written.update(each["uuid"] for each in linked)
        run.leaf = (linked[-1]["uuid"], known.next_index + len(entries)) if linked else run.leaf

    def _run(self) -> _Run:
        loaded = None if self._is_held else _LOADED.get()
        return loaded[1] if loaded and loaded[0] is self else self._last

    def _is_rejected(self, entries: Sequence[Any], known: KnownIds) -> bool:
        """The SDK retries a rejected batch, and then sends the next, whose branch would lack the whole history."""
        linked = linked_entries(entries)
        if any((each["uuid"], parent_of(each)) in self._branches for each in linked):
            return True
        missing = self._rejected - known.ids - {each["uuid"] for each in linked}
        return any(continued_id(each) in missing for each in entries)

    async def _hides_another_run(self, log: Conversation, known: KnownIds, linked: list[Entry]) -> bool:
        run = self._run()
        parent = parent_of(linked[0])
        if not known.next_index or (parent, known.next_index) == run.leaf:
            return False
        stored = view.data() if (view := await log.load()) else []
        places = {each["uuid"]: place for place, each in enumerate(stored) if linked_entries([each])}
        if parent is not None and parent not in places:
            return False
        place = places.get(parent, -1)
        hidden = _messages(stored[max(place + 1, run.loaded) :])
        if any(each["uuid"] not in run.written for each in hidden):
            return True
        # Two runs that have no context of their own begin at the same entry.
        is_second_turn = bool(hidden) and any(map(is_question, hidden + _messages(linked)[:1]))
        return is_second_turn and place < run.loaded and not self._is_held


def _messages(entries: Sequence[Any]) -> list[Entry]:
    return [each for each in linked_entries(entries) if each.get("type") in ("user", "assistant")]
