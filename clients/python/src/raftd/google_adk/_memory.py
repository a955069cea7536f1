"""ADK's memory service on one session log for each user."""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from datetime import datetime

from google.adk.events import Event
from google.adk.memory.base_memory_service import BaseMemoryService, SearchMemoryResponse
from google.adk.memory.memory_entry import MemoryEntry
from google.adk.sessions import Session
from google.genai.types import Content

from .. import _session_writes as writes
from .._async.client import AsyncClient
from .._conversations import Conversations
from .._conversations.history import History
from .._errors import SessionChanged
from .._operations.fence import Fence
from .._operations.log import Log
from .._operations.steps import Retries, Steps, answer_to
from .._session_writes import Write, WriteResult, messages_of
from . import _keywords, _memory_log, _state
from ._limits import with_advice
from ._memory_log import Change, Record

MAX_RESULTS = 10


class RaftdMemoryService(BaseMemoryService):
    """Finds what ADK's InMemoryMemoryService finds. A user's memories are the log `PREFIX` + `APP/USER/@raftd/memory`,
    which never expires. Give it the `prefix` of the session service. `add_memory` is not supported.

    Each change is atomic. Within `stream_reply` or `exclusive`, it raises LeaseLost if the run has lost its lease
    without finishing."""

    def __init__(self, client: AsyncClient, *, prefix: str = "adk/"):
        self._chats = Conversations(client, prefix, None, None)
        self._transport = client._transport

    async def add_session_to_memory(self, session: Session) -> None:
        """Replaces the session's memories with its events, and sends only what has changed."""
        added = [_memory_log.record_of(event, session.id) for event in session.events]
        await self._change(
            session.app_name, session.user_id, lambda log: _memory_log.addition(log, session.id, added, replaces=True)
        )

    async def add_events_to_memory(
        self,
        *,
        app_name: str,
        user_id: str,
        events: Sequence[Event],
        session_id: str | None = None,
        custom_metadata: Mapping[str, object] | None = None,
    ) -> None:
        """Adds the events whose ids the session's memories lack. `custom_metadata` is ignored."""
        scope = session_id or None
        added = [_memory_log.record_of(event, scope) for event in events]
        await self._change(app_name, user_id, lambda log: _memory_log.addition(log, scope, added, replaces=False))

    async def search_memory(self, *, app_name: str, user_id: str, query: str) -> SearchMemoryResponse:
        """Returns the ten memories that share the most words with the query. It sees every acknowledged change."""
        view = await History(self._transport, _state.memory_log(self._chats, app_name, user_id)).load()
        return await asyncio.to_thread(_search, view.data() if view else [], query)

    async def delete_memory(self, *, app_name: str, user_id: str, memory_id: str | None = None) -> None:
        """Deletes the memory with this event id. Adding its session again does not bring it back."""
        await self._change(app_name, user_id, lambda log: _memory_log.deletion(log, memory_id))

    async def _change(self, app_name: str, user_id: str, plan: Callable[[list[Record]], Change]) -> None:
        name = _state.memory_log(self._chats, app_name, user_id)
        retries = Retries(self._transport.cluster, f"write to session {name}")
        async with self._chats.turn(name):
            while True:
                view = await History(self._transport, name).load()
                log = view.data() if view else []
                kept, records = plan(log)
                if not records:
                    return
                truncate = view.rows[kept]["index"] if view and kept < len(log) else None
                write = Write(truncate, messages_of("events", records))
                with suppress(SessionChanged), with_advice():
                    await self._transport.run(self._write(name, write, view.revision if view else 0))
                    return
                await self._transport.execute(retries.pause())

    def _write(self, name: str, write: Write, revision: int) -> Steps[WriteResult]:
        def commit(body: bytes) -> Steps[WriteResult]:
            call = writes.write(name, body, revision)
            return fence.write(call, answer_to) if fence else answer_to(call)

        fence = Fence.of(self._transport.cluster)
        return Log(self._transport.cluster, name).write_with(commit, write, None, revision)


def _search(log: list[Record], query: str) -> SearchMemoryResponse:
    memories = _memory_log.memories(log)
    texts = (" ".join(part.get("text", "") for part in each["content"]["parts"]) for each in memories)
    best = _keywords.ranked(query, texts)[:MAX_RESULTS]
    return SearchMemoryResponse(memories=[_entry(memories[position]) for position in best])


def _entry(memory: Record) -> MemoryEntry:
    return MemoryEntry(
        id=memory["id"],
        content=Content.model_validate(memory["content"]),
        author=memory["author"],
        timestamp=datetime.fromtimestamp(memory["timestamp"]).isoformat(),
    )
