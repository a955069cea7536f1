"""The session store of one CLI process."""

import asyncio
from contextlib import suppress
from typing import Any

from claude_agent_sdk import SessionKey, SessionListSubkeysKey, SessionStoreEntry

from ._store import RaftdSessionStore
from ._transcript import Entry, ids_of, outcomes, with_current_leaf


class Mirror:
    """Tracks what is stored, and leaves no gap: after a failed batch it accepts only that batch."""

    def __init__(self, store: RaftdSessionStore, project: str, transcript: list[Entry], only_results: bool):
        """Extends `transcript`. With `only_results`, the main transcript gets nothing but the outcomes of calls.
        `project` replaces the key that the SDK derives from the working directory."""
        self.stored = ids_of(transcript)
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
        return with_current_leaf(entries) if entries and "subpath" not in key else entries

    async def list_subkeys(self, key: SessionListSubkeysKey) -> list[str]:
        return await self._store.list_subkeys({**key, "project_key": self._project})

    async def append(self, key: SessionKey, entries: list[Any]) -> None:
        if self._only_results and "subpath" not in key:
            entries = outcomes(entries, self._transcript)
        if self.is_closed or not entries:
            return
        if self.unstored not in (None, entries):
            raise RuntimeError("earlier entries were not stored")
        self.unstored = entries
        await self._store.append({**key, "project_key": self._project}, entries)
        self.unstored = None
        if "subpath" not in key:
            self._transcript += [each for each in entries if each.get("uuid") not in self.stored]
        self.stored |= ids_of(entries)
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
