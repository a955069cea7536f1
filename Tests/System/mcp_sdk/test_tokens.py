"""A closed cluster: TLS, and a token in a header."""

import ssl
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import fastmcp
import httpx2
import pytest
from mcp import Client
from mcp.client.streamable_http import streamable_http_client
from mcp.shared.exceptions import MCPError

from .clients import READ_SECONDS, TOOLS, World, call, error, failure, fresh

MODES = ["auto", "2026-07-28", "legacy"]
UNKNOWN = "raftd_0123456789abcdef_0123456789abcdef0123456789abcdef"


def trust(world: World) -> ssl.SSLContext:
    return ssl.create_default_context(cafile=world.closed.authorities)


@asynccontextmanager
async def knocking(world: World, mode: str, token: str | None, node: int = 0) -> AsyncIterator[Client]:
    headers = {} if token is None else {"Authorization": f"Bearer {token}"}
    async with httpx2.AsyncClient(headers=headers, verify=trust(world), timeout=READ_SECONDS) as http:
        transport = streamable_http_client(f"{world.closed.urls[node]}/mcp", http_client=http)
        async with Client(transport, mode=mode, cache=None, read_timeout_seconds=READ_SECONDS) as client:
            yield client


@pytest.mark.ci
async def test_a_token_opens_every_node_in_every_mode(world: World) -> None:
    for mode in MODES:
        session = fresh("session")
        for node in range(len(world.closed.urls)):
            async with knocking(world, mode, world.closed.writer, node) as client:
                assert [tool.name for tool in (await client.list_tools()).tools] == TOOLS
                added = await call(client, "append_session_entry", session=session, code="1", output_heap="h")
                assert added["index"] == node, mode


async def refusal(world: World, mode: str, token: str | None) -> str:
    """What the user of a client reads that is not let in."""
    try:
        async with knocking(world, mode, token) as client:
            return (await error(client.list_tools())).message
    except* MCPError as group:
        found = group
        while isinstance(found, ExceptionGroup):
            found = found.exceptions[0]
    return found.error.message


async def test_who_has_no_good_token_reads_so(world: World) -> None:
    for mode in MODES:
        assert "token" in await refusal(world, mode, None), mode
        assert "the token is unknown" in await refusal(world, mode, UNKNOWN), mode


async def test_an_agent_reads_what_its_token_may_not_do(world: World) -> None:
    for mode in MODES:
        async with knocking(world, mode, world.closed.reader) as client:
            assert len((await client.list_tools()).tools) == len(TOOLS)
            await call(client, "list_sessions")
            text = await failure(client, "append_session_entry", session=fresh("session"), code="1", output_heap="h")
            assert "`reader` may not" in text and "it may read sessions/*" in text, text


async def test_fastmcp_takes_a_token(world: World) -> None:
    url = f"{world.closed.urls[1]}/mcp"
    async with fastmcp.Client(url, auth=world.closed.writer, verify=trust(world)) as client:
        result = await client.call_tool("set_heap_tags", {"heap": fresh("heap"), "tags": {"a": "b"}})
        assert result.structured_content == {"ok": True}
    try:
        async with fastmcp.Client(url, auth=UNKNOWN, verify=trust(world)):
            raise AssertionError("let in")
    except (MCPError, RuntimeError) as refused:
        assert "token" in str(refused), refused
