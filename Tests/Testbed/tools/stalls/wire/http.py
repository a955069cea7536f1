"""HTTP/1.1 with pipelining."""

import asyncio
import json
import re
from dataclasses import dataclass, field
from typing import Any

from testbed.ports import LOOPBACK

from .body import Body

READ_BYTES = 1 << 20
JSON = {"Content-Type": "application/json"}
RPC_ERROR = re.compile(rb'"error":\{|"isError":true')


@dataclass(frozen=True)
class Request:
    method: str
    target: str
    body: bytes = b""
    headers: dict[str, str] = field(default_factory=dict)
    marker: bytes = b""
    """Is counted in the response."""
    rows: tuple[str, ...] = ()
    """The MCP methods and tools that it calls."""

    def head(self, token: str | None) -> bytes:
        headers = {"Host": LOOPBACK, "Content-Length": str(len(self.body)), **self.headers}
        if token:
            headers["Authorization"] = f"Bearer {token}"
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        return f"{self.method} {self.target} HTTP/1.1\r\n{lines}\r\n".encode()


def encode(document: object) -> bytes:
    return json.dumps(document, separators=(",", ":")).encode()


def get(target: str, marker: bytes = b"") -> Request:
    return Request("GET", target, marker=marker)


def delete(target: str) -> Request:
    return Request("DELETE", target)


def with_json(method: str, target: str, document: object) -> Request:
    """`document` may be encoded already."""
    return Request(method, target, document if isinstance(document, bytes) else encode(document), JSON)


class Response:
    def __init__(self, request: Request):
        self.request = request
        self.status = 0
        self.fields = ""
        self.body = Body(request.marker)
        self.is_complete = False
        self.is_disconnected = False

    @property
    def outcome(self) -> str:
        """`ok`, `open`, `disconnected`, or the status and the beginning of the error."""
        if self.is_disconnected:
            return "disconnected"
        if self.status >= 400 or (self.request.rows and RPC_ERROR.search(self.body.head)):
            error = RPC_ERROR.search(self.body.head)
            start = max(0, error.start() - 300) if error else 0
            return f"{self.status} {self.body.head[start : start + 600].decode(errors='replace')}"
        return "ok" if self.is_complete else "open"

    def header(self, name: str) -> str | None:
        """`name` is in lower case."""
        return self.fields.partition(f"\r\n{name}: ")[2].partition("\r\n")[0] or None

    def json(self) -> Any:
        return json.loads(self.body.head)


class Connection:
    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, token: str | None, rows: set[str]):
        """`rows` collects the methods and paths that are requested."""
        self._reader = reader
        self._writer = writer
        self._token = token
        self._rows = rows

    @classmethod
    async def connect(cls, port: int, token: str | None, rows: set[str]) -> "Connection":
        return cls(*await asyncio.open_connection(LOOPBACK, port, limit=READ_BYTES), token, rows)

    def send(self, requests: list[Request], withheld: int = 0) -> list[Response]:
        """Sends all but the last `withheld` bytes. The responses are still to be received, in order."""
        for request in requests:
            self._rows.add(f"{request.method} {request.target.partition('?')[0]}")
            self._rows.update(request.rows)
        data = b"".join(part for request in requests for part in (request.head(self._token), request.body))
        if not self._writer.is_closing():
            self._writer.write(data[: len(data) - withheld])
        return [Response(request) for request in requests]

    async def receive(self, response: Response) -> None:
        try:
            head = await self._reader.readuntil(b"\r\n\r\n")
            response.status = int(head[9:12])
            response.fields = head.decode().lower()
            if response.request.method != "HEAD":
                await self._receive_body(response)
            response.is_complete = True
        except (OSError, asyncio.IncompleteReadError):
            response.is_disconnected = True

    def close(self) -> None:
        self._writer.transport.abort()

    async def _receive_body(self, response: Response) -> None:
        if response.header("transfer-encoding") != "chunked":
            return await self._read(int(response.header("content-length") or 0), response.body)
        count = 1
        while count:
            count = int(await self._reader.readuntil(b"\r\n"), 16)
            await self._read(count, response.body)
            await self._reader.readexactly(2)

    async def _read(self, count: int, body: Body) -> None:
        while count:
            data = await self._reader.read(min(count, READ_BYTES))
            if not data:
                raise ConnectionResetError
            body.add(data)
            count -= len(data)
