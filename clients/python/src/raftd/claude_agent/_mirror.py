"""The session store of one CLI process."""

import asyncio
from contextlib import suppress
from typing import Any

from claude_agent_sdk import SessionKey, SessionListSubkeysKey, SessionStoreEntry

from ._entries import last_uuid
from ._store import RaftdSessionStore
from ._transcript import Entry, blocks, is_outcome


class Mirror:
    """Tracks what is stored, and leaves no gap: after a failed batch it accepts only that batch."""

    def __init__(self, store: RaftdSessionStore, project: str, transcript: list[Entry], only_results: bool):
        """Extends `transcript`. With `only_results`, the main transcript gets nothing but the outcomes of calls.
        `project` replaces the key that the SDK derives from the working directory."""
        self.stored = _ids(transcript)
        """The uuids of entries, and the ids of calls."""
        self.unstored: list[Any] | None = None
        """The batch that is in flight or has failed."""
        self.is_closed = False
        self._store = store
        self._project = project
        self._transcript = transcript
        self._only_results = only_results
        self._changed = asyncio.Event()

    async def load(self, key: SessionKey) -> list[SessionStoreEntry] | None:
        entries: list[Any] | None = await self._store.load({**key, "project_key": self._project})
        return _with_current_leaf(entries) if entries and "subpath" not in key else entries

    async def list_subkeys(self, key: SessionListSubkeysKey) -> list[str]:
        return await self._store.list_subkeys({**key, "project_key": self._project})

    async def append(self, key: SessionKey, entries: list[Any]) -> None:
        if self._only_results and "subpath" not in key:
            entries = self._outcomes(entries)
        if self.is_closed or not entries:
            return
        if self.unstored not in (None, entries):
            raise RuntimeError("earlier entries were not stored")
        self.unstored = entries
        await self._store.append({**key, "project_key": self._project}, entries)
        self.unstored = None
        if "subpath" not in key:
            self._transcript += [each for each in entries if each.get("uuid") not in self.stored]
        self.stored |= _ids(entries)
        self._changed.set()

    async def wait_for(self, id: str, seconds: float) -> bool:
        """Returns whether the entry or call was stored in time."""
        with suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                while id not in self.stored and not self.is_closed:
                    self._changed.clear()
                    await self._changed.wait()
        return id in self.stored

    def close(self) -> None:
        """Drops all later entries."""
        self.is_closed = True
        self._changed.set()

    def _outcomes(self, entries: list[Entry]) -> list[Entry]:
        """An entry whose parent is omitted gets another, or the history before it would be lost."""
        kept: list[Entry] = []
        for entry in filter(is_outcome, entries):
            has_parent = entry.get("parentUuid") in self.stored | _ids(kept)
            kept.append(entry if has_parent else entry | {"parentUuid": last_uuid(kept or self._transcript)})
        return kept


def _with_current_leaf(entries: list[Any]) -> list[Any]:
    """The CLI resumes the branch that its last marker names. The result of a deferred call begins another branch, and
    a process that was stopped there has stored no new marker."""
    for place, entry in reversed(list(enumerate(entries))):
        if entry.get("type") == "last-prompt" and "leafUuid" in entry:
            later = [each for each in entries[place:] if each.get("uuid")]
            known = {entry["leafUuid"], *(each["uuid"] for each in later)}
            has_branched = any(each.get("parentUuid") not in known for each in later)
            return [*entries, entry | {"leafUuid": last_uuid(entries)}] if has_branched else entries
    return entries


def _ids(entries: list[Entry]) -> set[str]:
    return {each["uuid"] for each in entries if each.get("uuid")} | {each["id"] for each in blocks(entries, "tool_use")}
