"""Every load through an adapter has all earlier acknowledged writes."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from random import Random
from typing import Any

import pytest
from fresh_loads import LEASE_TTL, Chat, check_loads, distant_cluster
from raftd.claude_agent import RaftdSessionStore
from raftd.google_adk import RaftdSessionService
from raftd.openai_agents import RaftdSession
from testbed.programs import Programs

from .adk import CHAT, event, texts

KEY = {"project_key": "project", "session_id": "chat"}


class AdapterChat(Chat):
    conversation: dict[str, Any]
    """The arguments of `exclusive` that name it."""
    _held: Any = None

    def create(self, **options: Any) -> Any:
        raise NotImplementedError

    def adapter(self, claim: str | None = None) -> Any:
        return self._held or self.create(prefix=f"{self.name}/", lease=claim)

    @asynccontextmanager
    async def hold(self) -> AsyncIterator[str]:
        async with self.adapter().exclusive(**self.conversation, lease_ttl=LEASE_TTL) as self._held:
            yield self._held.lease.claim
        self._held = None


class OpenAI(AdapterChat):
    conversation = {}

    def create(self, **options: Any) -> RaftdSession:
        return RaftdSession(self.client, "chat", **options)

    async def add(self, text: str, claim: str | None) -> None:
        await self.adapter(claim).add_items([{"role": "user", "content": text}])

    async def load(self) -> list[str]:
        return [item["content"] for item in await self.adapter().get_items()]


class OpenAIWindow(OpenAI):
    async def load(self) -> list[str]:
        return [item["content"] for item in await self.adapter().get_items(limit=100)]


class Claude(AdapterChat):
    conversation = {"key": KEY}

    def create(self, **options: Any) -> RaftdSessionStore:
        return RaftdSessionStore(self.client, **options)

    async def add(self, text: str, claim: str | None) -> None:
        await self.adapter(claim).append(KEY, [{"type": "user", "text": text}])

    async def load(self) -> list[str]:
        return [entry["text"] for entry in await self.adapter().load(KEY) or []]


class ADK(AdapterChat):
    conversation = CHAT

    def create(self, **options: Any) -> RaftdSessionService:
        return RaftdSessionService(self.client, **options)

    async def add(self, text: str, claim: str | None) -> None:
        service = self.adapter(claim)
        session = await service.get_session(**CHAT) or await service.create_session(**CHAT)
        await service.append_event(session, event(text))

    async def load(self) -> list[str]:
        session = await self.adapter().get_session(**CHAT)
        return texts(session) if session else []


@pytest.mark.parametrize("kind", [OpenAI, OpenAIWindow, Claude, ADK])
def test_an_adapter(kind: type[Chat], programs: Programs, tmp_path: Path, random: Random) -> None:
    with distant_cluster(programs, tmp_path) as urls:
        check_loads(kind, urls, random)
