"""A browser disconnects from a response that Starlette and uvicorn stream within an exclusive run."""

import asyncio
import socket
from contextlib import asynccontextmanager
from uuid import uuid4

import pytest
import uvicorn
from raftd.claude_agent import RaftdSessionStore
from raftd.google_adk import RaftdSessionService
from raftd.openai_agents import RaftdSession
from starlette.applications import Starlette
from starlette.middleware import Middleware
from starlette.middleware.base import BaseHTTPMiddleware
from starlette.responses import StreamingResponse
from starlette.routing import Route

from . import harness

client = harness.client


ADAPTERS = {
    "openai": lambda client, id, **terms: RaftdSession(client, id).exclusive(**terms),
    "claude": lambda client, id, **terms: RaftdSessionStore(client).exclusive(
        {"project_key": "shop", "session_id": id}, **terms
    ),
    "adk": lambda client, id, **terms: RaftdSessionService(client).exclusive(
        app_name="shop", user_id="ada", session_id=id, **terms
    ),
}


@pytest.fixture
def urls(node):
    return [node.url]


@asynccontextmanager
async def served(app):
    server = uvicorn.Server(uvicorn.Config(app, log_config=None, lifespan="off", ws="none"))
    with socket.create_server(("127.0.0.1", 0)) as listener:
        serving = asyncio.create_task(server.serve([listener]))
        try:
            yield listener.getsockname()
        finally:
            server.should_exit = server.force_exit = True
            await serving


@pytest.mark.parametrize("moment", ["while the run waits", "while the stream is suspended"])
@pytest.mark.parametrize("adapter", ADAPTERS)
async def test_the_next_run_begins_after_a_disconnect(client, adapter, moment):
    chat, bodies = str(uuid4()), []
    is_suspended = moment == "while the stream is suspended"

    async def answer():
        async with ADAPTERS[adapter](client, chat, lease_ttl=600):
            yield "data: first\n\n"
            while is_suspended:
                yield "x" * 100_000
            await asyncio.Event().wait()

    async def endpoint(request):
        # The reference keeps the garbage collector from closing the generator.
        bodies.append(answer())
        return StreamingResponse(bodies[0])

    passing = Middleware(BaseHTTPMiddleware, dispatch=lambda request, call_next: call_next(request))
    async with served(Starlette(routes=[Route("/", endpoint)], middleware=[passing] * is_suspended)) as address:
        page, browser = await asyncio.open_connection(*address)
        browser.write(b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")
        await page.readuntil(b"data: first")
        browser.transport.abort()
        async with ADAPTERS[adapter](client, chat, wait=50):
            await bodies[0].aclose()
