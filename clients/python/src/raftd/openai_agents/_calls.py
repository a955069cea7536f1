"""Tool calls that have begun. The SDK stores a turn only once all its tools have returned, so a stop hides them."""

import asyncio
import json
from collections.abc import Iterable
from typing import Any

from .._replies.layout import INTERRUPTED
from ._items import after_question, open_calls
from ._records import Store

RECORD = "calls"
MAX_CHARACTERS = 100_000
"""Larger arguments and results are omitted. One that the conversation rejected would fail every later job."""
PAUSED = "The agent did not finish: it needed an approval, which was not given. Its earlier steps were executed."
OMITTED = "The call was executed, but the run was interrupted and its result was lost."


class Calls:
    def __init__(self, store: Store, calls: dict[str, Any]):
        self._store = store
        self._calls = calls
        self._saving = asyncio.Lock()
        self._is_saved = True
        self._guessed: set[str] = set()
        """The calls that this job has recorded only because another of their turn has begun."""

    @classmethod
    async def load(cls, store: Store) -> "Calls":
        return cls(store, await store.load(RECORD) or {})

    def __bool__(self) -> bool:
        return bool(self._calls)

    async def begin(self, call_id: str, name: str, arguments: str, is_certain: bool = True) -> None:
        if not is_certain and call_id not in self._calls:
            self._guessed.add(call_id)
        call = {"type": "function_call", "call_id": call_id, "name": name, "arguments": self._kept(arguments, "{}")}
        self._calls[call_id] = {"call": call, "output": INTERRUPTED, "position": await self._store.position()}
        await self._save()

    async def end(self, call_id: str, output: Any) -> None:
        if call_id in self._calls:
            self._calls[call_id]["output"] = self._kept(output, OMITTED)
            await self._save()

    async def pause(self, call_id: str) -> None:
        """For an agent that is called as a tool."""
        self._calls[call_id]["output"] = PAUSED
        await self._save()

    async def withdraw_guesses(self, unapproved: Iterable[str | None]) -> None:
        """Calls that wait for an approval have not begun."""
        if ids := self._guessed.intersection(unapproved):
            self._calls = {id: each for id, each in self._calls.items() if id not in ids}
            await self._save()

    async def wait_saved(self) -> None:
        """The SDK does not wait for a cancelled tool, whose write would then lose the lease or the client."""
        async with self._saving:
            pass

    async def clear(self) -> None:
        if self._calls:
            self._calls = {}
            await self._store.delete(RECORD)

    async def move_to_history(self) -> None:
        """Appends the calls and outputs that the conversation lacks, unless it was edited since."""
        if not self._calls:
            return
        epoch, _ = await self._store.position()
        if calls := {id: each for id, each in self._calls.items() if each["position"][0] == epoch}:
            for item in await self._store.items_since(min(each["position"][1] for each in calls.values())):
                if "output" in item or str(item.get("type")).endswith("_output"):
                    calls.pop(item.get("call_id") or item.get("id"), None)
            turn = after_question(await self._store.session.get_items())
            stored = open_calls(each for each in turn if str(each.get("type")).startswith("function_call"))
            items = [each["call"] for id, each in calls.items() if id not in stored]
            items += [{"type": "function_call_output", "call_id": id, "output": calls[id]["output"]} for id in calls]
            await self._store.session.add_items(items)
        await self.clear()

    def _kept(self, value: Any, substitute: str) -> Any:
        return value if self._store.may_copy_items and len(json.dumps(value)) <= MAX_CHARACTERS else substitute

    async def _save(self) -> None:
        """Parallel tools share a write."""
        self._is_saved = False
        async with self._saving:
            if not self._is_saved:
                self._is_saved = True
                try:
                    await self._store.save(RECORD, self._calls)
                except BaseException:
                    self._is_saved = False
                    raise
