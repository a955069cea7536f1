"""ADK's memory service on one session log for each user."""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from functools import partial
from typing import Any

from google.adk.events import Event
from google.adk.memory.base_memory_service import BaseMemoryService, SearchMemoryResponse
from google.adk.memory.memory_entry import MemoryEntry
from google.adk.sessions import Session
from google.genai.types import Content

from .._adapters.conversations import Conversations
from .._adapters.fence import Fence
from .._base.errors import SessionChanged
from .._client.api_async import AsyncClient
from .._core.retries import Retries
from .._core.steps import Steps, answer_to
from .._logs import writes
from .._logs.operations import Log
from .._logs.writes import Message, Write, WriteResult
from . import _keywords, _memory_cache, _memory_log, _state
from ._limits import with_advice
from ._memory_cache import Copy
from ._memory_log import Change, Record

MAX_RESULTS = 10


class RaftdMemoryService(BaseMemoryService):
    """Finds what ADK's InMemoryMemoryService finds, and also text without spaces, such as Chinese, Japanese and Thai.
    A user's memories are the log `PREFIX` + `APP/USER/@raftd/memory`, which never expires. Give it the `prefix` of the
    session service. `add_memory` is not supported.

    Each change is atomic. Within `stream_reply` or `exclusive`, it raises LeaseLost if the run has lost its lease
    without finishing."""

    def __init__(self, client: AsyncClient, *, prefix: str = "adk/"):
        self._chats = Conversations(client, prefix, None, None)
        self._transport = client._transport

    async def add_session_to_memory(self, session: Session) -> None:
        """Adds the session's events or their changes. Events that it lacks stay, unless it has rewound them."""
        plan = partial(_addition, session.id, list(session.events), is_session=True)
        await self._change(session.app_name, session.user_id, plan)

    async def add_events_to_memory(
        self,
        *,
        app_name: str,
        user_id: str,
        events: Sequence[Event],
        session_id: str | None = None,
        custom_metadata: Mapping[str, object] | None = None,
    ) -> None:
        """Adds the events whose ids the session's memories lack. Raises ValueError for any `custom_metadata`."""
        if custom_metadata:
            raise ValueError("RaftdMemoryService neither stores nor interprets custom_metadata: omit it")
        await self._change(app_name, user_id, partial(_addition, session_id or None, list(events), is_session=False))

    async def search_memory(self, *, app_name: str, user_id: str, query: str) -> SearchMemoryResponse:
        """Returns the ten memories that share the most words with the query. It sees every acknowledged change."""
        copy = await _memory_cache.load(self._transport, _state.memory_log(self._chats, app_name, user_id))
        return await asyncio.to_thread(_search, copy.records, query)

    async def delete_memory(self, *, app_name: str, user_id: str, memory_id: str | None = None) -> None:
        """Deletes the memory with this event id. Adding its session again does not bring it back."""
        await self._change(app_name, user_id, lambda log: _memory_log.deletion(log, memory_id))

    async def _change(self, app_name: str, user_id: str, plan: Callable[[list[Record]], Change]) -> None:
        name = _state.memory_log(self._chats, app_name, user_id)
        retries = Retries(self._transport.cluster, f"write to session {name}")
        async with self._chats.turn(name):
            while True:
                copy = await _memory_cache.load(self._transport, name)
                if (write := await asyncio.to_thread(_planned, copy, plan)) is None:
                    return
                with suppress(SessionChanged), with_advice():
                    await self._transport.run(self._write(name, write, copy.revision))
                    return
                await self._transport.execute(retries.pause())

    def _write(self, name: str, write: Write, revision: int) -> Steps[WriteResult]:
        def commit(body: bytes) -> Steps[WriteResult]:
            call = writes.write(name, body, revision)
            return fence.write(call, answer_to) if fence else answer_to(call)

        fence = Fence.of(self._transport.cluster)
        return Log(self._transport.cluster, name).write_with(commit, write, None, revision)


def _addition(session_id: str | None, events: list[Event], log: list[Record], is_session: bool) -> Change:
    records = [_memory_log.record_of(each, session_id) for each in events]
    return _memory_log.addition(log, session_id, records, is_session)


def _planned(copy: Copy, plan: Callable[[list[Record]], Change]) -> Write | None:
    kept, records = plan(copy.records)
    if not records:
        return None
    truncate = copy.indexes[kept] if kept < len(copy.records) else None
    return Write(truncate, _Messages(records))


class _Messages(Sequence[Message]):
    """Expands each record when it is sent, since a deletion may rewrite the whole log."""

    def __init__(self, records: list[Record]):
        self._records = records

    def __len__(self) -> int:
        return len(self._records)

    def __getitem__(self, position: Any) -> Any:
        return Message(_memory_log.expanded(self._records[position]))


def _search(log: list[Record], query: str) -> SearchMemoryResponse:
    memories = _memory_log.memories(log)
    best = _keywords.ranked(query, [each["text"] for each in memories])[:MAX_RESULTS]
    return SearchMemoryResponse(memories=[_entry(memories[position]) for position in best])


def _entry(memory: Record) -> MemoryEntry:
    return MemoryEntry(
        id=memory["id"],
        content=Content.model_validate(_memory_log.expanded(memory)["content"]),
        author=memory["author"],
        timestamp=datetime.fromtimestamp(memory["timestamp"]).isoformat(),
    )
