"""Calls that are repeated until they are answered, and what became of each attempt."""

import asyncio
import time
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from random import Random
from typing import TypeVar

from mcp import Client
from mcp.client.session import MessageHandlerFnT
from mcp.client.streamable_http import streamable_http_client
from mcp.shared.exceptions import MCPError
from mcp.types import TextContent, TextResourceContents

from .wire import Wire, kind_of

T = TypeVar("T")
SEED = 1
ANSWER_SECONDS = 20
GIVE_UP_SECONDS = 60.0
UNKNOWN = "unknown outcome"


@dataclass(frozen=True)
class Failure:
    """One attempt that came to nothing."""

    who: str
    what: str
    began: float
    ended: float
    kind: str
    node: str | None
    """The node that nginx asked last."""
    text: str


@dataclass
class Caller:
    """One client that makes one call at a time."""

    who: str
    client: Client
    wire: Wire
    failures: list[Failure]
    random: Random

    async def tool(self, name: str, **arguments: object) -> dict:
        """Calls a tool until it answers."""

        async def attempt() -> dict | None:
            result = await self.client.call_tool(name, arguments)
            if not result.is_error:
                return result.structured_content
            content = result.content[0]
            assert isinstance(content, TextContent)
            assert content.text.startswith("The outcome is unknown"), f"{self.who}: {name} failed: {content.text}"
            return None

        return await self._retry(name, attempt)

    async def read(self, uri: str) -> str:
        async def attempt() -> str:
            content = (await self.client.read_resource(uri)).contents[0]
            assert isinstance(content, TextResourceContents)
            return content.text

        return await self._retry("read", attempt)

    async def subscribe(self, uri: str) -> None:
        async def attempt() -> bool:
            await self.client.subscribe_resource(uri)
            return True

        await self._retry("subscribe", attempt)

    async def _retry(self, what: str, attempt: Callable[[], Awaitable[T | None]]) -> T:
        began = time.monotonic()
        while True:
            tried = time.monotonic()
            self.wire.forget()
            try:
                if (answer := await attempt()) is not None:
                    return answer
                failure = self.record(what, tried, None)
            except (MCPError, TimeoutError) as error:
                failure = self.record(what, tried, error)
            assert "Session terminated" not in failure.text, failure
            assert failure.ended - began <= GIVE_UP_SECONDS, f"retried for {GIVE_UP_SECONDS:.0f} s: {failure}"
            await asyncio.sleep(self.random.uniform(0.1, 0.3))

    def record(self, what: str, began: float, error: Exception | None) -> Failure:
        """Without an error, the node has reported that the outcome is unknown."""
        kind = kind_of(error, self.wire) if error else UNKNOWN
        self.failures.append(Failure(self.who, what, began, time.monotonic(), kind, self.wire.node, str(error or "")))
        return self.failures[-1]


@dataclass
class Endpoint:
    url: str
    failures: list[Failure] = field(default_factory=list)
    """Of all its clients."""

    @asynccontextmanager
    async def connect(self, who: str, mode: str, handler: MessageHandlerFnT | None = None) -> AsyncIterator[Caller]:
        wire = Wire()
        transport = streamable_http_client(self.url, http_client=wire.http)
        client = Client(transport, mode=mode, cache=None, read_timeout_seconds=ANSWER_SECONDS, message_handler=handler)
        try:
            async with wire.http, client:
                try:
                    yield Caller(f"{who} ({mode})", client, wire, self.failures, Random(f"{SEED}/{who}"))
                finally:
                    wire.is_closing = True
        finally:
            assert not wire.not_found, f"{who} ({mode}) lost its session: {wire.not_found}"
