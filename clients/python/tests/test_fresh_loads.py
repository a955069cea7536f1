"""Every load through a Python or JavaScript client has all earlier acknowledged writes."""

import asyncio
import json
import subprocess
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from functools import partial
from pathlib import Path
from random import Random
from typing import Any

import pytest
from fresh_loads import Chat, check_loads, distant_cluster
from raftd import Client
from testbed import children
from testbed.javascript import CLIENT
from testbed.programs import Programs

pytestmark = pytest.mark.extended


class BlockingChat(Chat):
    def __init__(self, url: str, name: str):
        super().__init__(url, name)
        self._blocking = Client(url, timeout=50)
        self._log = self._blocking.session(name)

    async def __aexit__(self, *_: object) -> None:
        self._blocking.close()
        await super().__aexit__()

    async def add(self, text: str, claim: str | None) -> None:
        await asyncio.to_thread(self._log.write, append=[text], lease=claim)

    async def load(self) -> list[str]:
        contents = await asyncio.to_thread(lambda: self._log.read(empty_if_absent=True))
        return [entry.data for entry in contents.entries]


class JavaScriptChat(Chat):
    def __init__(self, port: int, url: str, name: str):
        super().__init__(url, name)
        self._port = port

    @asynccontextmanager
    async def hold(self) -> AsyncIterator[str]:
        yield await self._call("hold")
        await self._call("release")

    async def add(self, text: str, claim: str | None) -> None:
        await self._call("add", text, claim)

    async def load(self) -> list[str]:
        return list(await self._call("load"))

    async def _call(self, method: str, *arguments: object) -> Any:
        reader, writer = await asyncio.open_connection("127.0.0.1", self._port)
        writer.write(json.dumps([id(self), self.url, self.name, method, arguments]).encode() + b"\n")
        response = await reader.read()
        writer.close()
        return json.loads(response)


@pytest.mark.parametrize("kind", [Chat, BlockingChat], ids=["async", "blocking"])
def test_python(kind: type[Chat], programs: Programs, tmp_path: Path, random: Random) -> None:
    with distant_cluster(programs, tmp_path) as urls:
        check_loads(kind, urls, random)


@pytest.mark.debian("nodejs")
@pytest.mark.parametrize("kind", ["client", "claude"])
def test_javascript(kind: str, programs: Programs, tmp_path: Path, random: Random) -> None:
    command = ["node", str(CLIENT / "tests" / "chat-server.js"), kind]
    with distant_cluster(programs, tmp_path) as urls, children.start(command, stdout=subprocess.PIPE) as server:
        try:
            assert server.stdout
            check_loads(partial(JavaScriptChat, int(server.stdout.readline())), urls, random)
        finally:
            children.kill(server)
