"""Streamed replies, written a batch at a time, as the clients write them."""

import json
from contextlib import ExitStack, closing
from http.client import HTTPConnection, HTTPResponse

from testbed.ports import LOOPBACK

TOKEN = "token-of-a-reply"
TOKENS_PER_BATCH = (2, 3)
"""In turn: a model produces 50 tokens a second, and a writer sends 20 batches."""


class Reply:
    """A log that is bound to its writer's lease. It is written through the first port, and read through the others."""

    def __init__(self, name: str, ports: list[int], stack: ExitStack):
        def connect(port: int) -> HTTPConnection:
            return stack.enter_context(closing(HTTPConnection(LOOPBACK, port, timeout=60)))

        self._path = f"/v1/sessions/{name}"
        self._writer = connect(ports[0])
        self._headers = {"Content-Type": "application/json"}
        self._writer.request("PUT", f"/v1/leases/{name}", json.dumps({"owner": "writer", "ttl": 3600}), self._headers)
        self._headers["If-Lease"] = f"{name};{self._response()['token']}"
        self._readers: list[HTTPResponse] = []
        self._tokens = 0
        self._post({"writer": True, "ttl": 3600})
        self.wait()
        for reader in map(connect, ports[1:]):
            reader.request("GET", f"{self._path}/stream?live=sse")
            self._readers.append(stack.enter_context(reader.getresponse()))

    def send(self, tokens: int) -> None:
        self._tokens = tokens
        self._post({"append": [{"data": TOKEN}] * tokens, "writer": True})

    def wait(self) -> None:
        """Waits until the last batch is acknowledged, and each reader has it."""
        self._headers["If-Match"] = f'"{self._response()["revision"]}"'
        for reader in self._readers:
            received = 0
            while received < self._tokens:
                line = reader.readline()
                assert line, f"the stream of {self._path} has ended"
                received += line.count(TOKEN.encode())

    def _post(self, document: dict) -> None:
        self._writer.request("POST", self._path, json.dumps(document).encode(), self._headers)

    def _response(self) -> dict:
        response = self._writer.getresponse()
        body = response.read()
        assert response.status < 300, body
        return json.loads(body)


def stream(replies: list[Reply], at_once: int, batches: int) -> None:
    """Writes `batches` batches to the replies in turn, of which `at_once` are in flight."""
    for first in range(0, batches, at_once):
        group = [replies[number % len(replies)] for number in range(first, first + at_once)]
        for number, reply in enumerate(group, first):
            reply.send(TOKENS_PER_BATCH[number % 2])
        for reply in group:
            reply.wait()
