"""Many writes at once, at the moment in which a node goes down: the clients of the SDK seldom have a call on it just
then."""

import http.client
import json
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from random import Random

from testbed.ports import LOOPBACK

from .caller import GIVE_UP_SECONDS, SEED, UNKNOWN

WRITES = 60
ANSWER_SECONDS = 30
REVISION = "2026-07-28"
TOOL = "append_session_entry"
META = {"io.modelcontextprotocol/protocolVersion": REVISION, "io.modelcontextprotocol/clientCapabilities": {}}
HEADERS = {
    "Content-Type": "application/json",
    "Accept": "application/json, text/event-stream",
    "MCP-Protocol-Version": REVISION,
    "Mcp-Method": "tools/call",
    "Mcp-Name": TOOL,
}


class Volley:
    """Appends to one session log. Each is retried with its idempotency key until it succeeds."""

    def __init__(self, session: str):
        self.session = session
        self.codes = [f"{session}/{number}" for number in range(WRITES)]
        self.failures: list[tuple[str, str]] = []
        """The kind, and the node that nginx asked last."""

    @contextmanager
    def connected(self, port: int) -> Iterator[None]:
        """Reads the responses on exit."""
        with ExitStack() as stack:
            # The clients' thread must yield sooner, or the first write would be answered before the last is sent.
            stack.callback(sys.setswitchinterval, sys.getswitchinterval())
            sys.setswitchinterval(0.0005)
            self._shots = [Shot(port, self.session, code) for code in self.codes]
            for shot in self._shots:
                stack.enter_context(closing(shot.connection)).connect()
            yield
            for shot in self._shots:
                deadline = time.monotonic() + GIVE_UP_SECONDS
                while failure := shot.failure():
                    self.failures.append(failure)
                    assert time.monotonic() <= deadline, f"{self.session} keeps failing: {failure}"
                    time.sleep(0.05)
                    shot.connection.close()
                    shot.fire()

    @contextmanager
    def firing(self) -> Iterator[None]:
        """Sends one half before the block, and the other after it."""
        for shot in self._shots[: WRITES // 2]:
            shot.fire()
        time.sleep(Random(f"{SEED}/{self.session}").uniform(0, 0.003))
        yield
        for shot in self._shots[WRITES // 2 :]:
            shot.fire()


class Shot:
    def __init__(self, port: int, session: str, code: str):
        self.connection = http.client.HTTPConnection(LOOPBACK, port, timeout=ANSWER_SECONDS)
        arguments = {"session": session, "code": code, "output_heap": "h", "idempotency_key": code}
        params = {"name": TOOL, "arguments": arguments, "_meta": META}
        self._body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params}).encode()

    def fire(self) -> None:
        self.connection.request("POST", "/mcp", self._body, HEADERS)

    def failure(self) -> tuple[str, str] | None:
        try:
            response = self.connection.getresponse()
            body = response.read()
        except (OSError, http.client.HTTPException) as error:
            return f"connection broken: {error!r}", ""
        node = (response.getheader("X-Raftd-Node") or "").split(", ")[-1]
        if response.status != 200:
            try:
                code = json.loads(body)["error"]["data"]["code"]
                return f"HTTP {response.status} {code}", node
            except (ValueError, KeyError, TypeError):
                return f"HTTP {response.status}", node
        return (UNKNOWN, node) if json.loads(body)["result"]["isError"] else None
