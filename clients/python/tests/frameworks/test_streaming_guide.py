"""The programs in docs/agents/streaming.md, under Starlette and in Chromium."""

import asyncio
import re
import socket
import subprocess
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import pytest
import raftd
import uvicorn
from guide import REPOSITORY, pointed_at, programs
from replies import LONG
from starlette.applications import Starlette
from starlette.authentication import SimpleUser
from starlette.requests import Request
from starlette.responses import HTMLResponse, Response, StreamingResponse
from starlette.routing import Route
from testbed import manual
from testbed.node import Node

GUIDE = REPOSITORY / "docs/agents/streaming.md"
CHROMIUM = [
    *["chromium", "--headless", "--no-sandbox", "--disable-gpu", "--dump-dom"],
    *["--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
]
# The image delays the load event, at which Chromium exits.
PAGE = """<p id="reply"></p><img src="/hold"><script>%s
const report = () => fetch("/report", { method: "POST", body: `${reply.textContent}|${reply.dataset.status ?? ""}` });
new MutationObserver(report).observe(reply, { childList: true, attributes: true });
show("/chats/trip/replies/r1", reply);
</script>"""


@pytest.fixture
def guide(node: Node) -> dict[str, Any]:
    names: dict[str, Any] = {}
    exec(pointed_at([node.url] * 3, "\n".join(programs(GUIDE))), names)
    return names


@asynccontextmanager
async def browsing(guide: dict[str, Any], profile: Path) -> AsyncIterator[asyncio.Queue[bytes]]:
    """Yields what the page shows after each change."""
    shown: asyncio.Queue[bytes] = asyncio.Queue()
    is_over = asyncio.Event()

    async def report(request: Request) -> Response:
        shown.put_nowait(await request.body())
        return Response()

    async def hold(_: Request) -> Response:
        await is_over.wait()
        return Response()

    async def stream(request: Request) -> Any:
        request.scope["user"] = SimpleUser("ann")
        return await guide["stream"](request)

    routes = [
        Route("/", HTMLResponse(PAGE % manual.blocks(GUIDE, "js")[0])),
        Route("/hold", hold),
        Route("/report", report, methods=["POST"]),
        Route("/chats/{chat}/replies/{reply}", stream),
    ]
    server = uvicorn.Server(uvicorn.Config(Starlette(routes=routes), log_config=None, ws="none"))
    with socket.create_server(("127.0.0.1", 0)) as listener:
        serving = asyncio.create_task(server.serve([listener]))
        command = [*CHROMIUM, f"--user-data-dir={profile}", f"http://127.0.0.1:{listener.getsockname()[1]}/"]
        browser = asyncio.create_task(asyncio.to_thread(subprocess.run, command, timeout=LONG))
        try:
            yield shown
        finally:
            is_over.set()
            await browser
            server.should_exit = True
            await serving


@pytest.mark.ci
def test_the_programs_without_a_browser(guide: dict[str, Any], capsys: pytest.CaptureFixture[str]) -> None:
    async def main() -> None:
        async with guide["client"]:
            await guide["hello"]()
            await guide["progress"]()

    asyncio.run(main())
    assert capsys.readouterr().out.splitlines() == re.findall(r"print\(.*\)  # (.+)", GUIDE.read_text())


@pytest.mark.debian("chromium")
async def test_a_browser_shows_the_successors_reply(guide: dict[str, Any], tmp_path: Path) -> None:
    async with guide["client"] as client, asyncio.timeout(LONG):
        chat = client.session("ann/trip")
        await chat.reply("r1").start()
        async with browsing(guide, tmp_path) as shown:
            with pytest.raises(raftd.Unavailable):
                async with chat.reply("r1") as reply:
                    await reply.write("Draft")
                    raise raftd.Unavailable("the worker has lost its network")
            assert await shown.get() == b"Draft|"
            async with chat.reply("r1") as reply:
                await reply.write("Go\n\nwest")
            while (text := await shown.get()).endswith(b"|"):
                pass
        assert text == b"Go\n\nwest|complete"
        contents = await chat.read()
        assert ([entry.data["content"] for entry in contents.entries], contents.state) == (["Go\n\nwest"], {})


async def test_a_server_shuts_down_during_a_reply(node: Node) -> None:
    async with raftd.AsyncClient(node.url, timeout=50) as client, asyncio.timeout(LONG):
        reply = client.session("deploy").reply("r1")
        await reply.start(timeout=10 * LONG)
        response = StreamingResponse(reply.events(duration=0.3), headers=reply.HEADERS)
        server = uvicorn.Server(uvicorn.Config(Starlette(routes=[Route("/", response)]), log_config=None, ws="none"))
        with socket.create_server(("127.0.0.1", 0)) as listener:
            serving = asyncio.create_task(server.serve([listener]))
            reader, writer = await asyncio.open_connection(*listener.getsockname())
            writer.write(b"GET / HTTP/1.1\r\nHost: test\r\n\r\n")
            assert b"content-type: text/event-stream" in await reader.readuntil(b"retry:")
            server.should_exit = True
            await serving
            assert b"event: end" not in await reader.read()
            writer.close()
