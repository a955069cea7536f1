"""Writes to session logs, and responses that a test reads at its own pace."""

import json
import socket
from http.client import HTTPConnection, IncompleteRead
from typing import Any, NamedTuple

import pytest

from testbed.ports import LOOPBACK

from .callers import Caller


def write(caller: Caller, name: str, *messages: object, lease: int | None = None, **fields: object) -> dict:
    """`lease` is a token from `bind`."""
    if messages:
        fields["append"] = [{"data": data} for data in messages]
    if lease:
        fields["writer"] = True
    headers = {"If-Lease": f"{name};{lease}"} if lease else {}
    answer = caller.ask("POST", f"/v1/sessions/{name}", headers=headers, json=fields)
    assert answer.status == 200, answer
    return answer.json()


def bind(caller: Caller, name: str, *messages: object) -> int:
    """Binds the log to a new lease of the same name. Returns its token."""
    token = caller.ask("PUT", f"/v1/leases/{name}", json={"owner": "writer", "ttl": 3600}).json()["token"]
    write(caller, name, *messages, lease=token)
    return token


def stream(name: str, **parameters: object) -> str:
    """The target that returns the bare data of a log."""
    return f"/v1/sessions/{name}/stream?values=true" + "".join(f"&{key}={value}" for key, value in parameters.items())


class Event(NamedTuple):
    id: str | None
    data: Any


class Reader:
    """A GET on its own connection. The kernel buffers little for a narrow one."""

    def __init__(self, caller: Caller, target: str, headers: dict[str, str] | None = None, is_narrow: bool = False):
        self.socket = socket.socket()
        self.socket.settimeout(120)
        if is_narrow:
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 15)
        self.socket.connect((LOOPBACK, caller.port))
        self._connection = HTTPConnection(LOOPBACK, caller.port)
        self._connection.sock = self.socket
        self._connection.request("GET", target, headers=caller.access.headers | (headers or {}))
        self._response = None
        self._unparsed = b""

    def close(self) -> None:
        if self._response:
            self._response.close()
        self._connection.close()

    @property
    def response(self):
        """Waits for the head."""
        self._response = self._response or self._connection.getresponse()
        return self._response

    def event(self, kind: str) -> Event:
        """The next server-sent event of this kind. Only control and progress events may precede it."""
        assert self.response.status == 200, self.response.read()
        # A quiet stream sends a control event every 10 s, so the socket never times out.
        for _ in range(15):
            pieces = [self._unparsed]
            while b"\n\n" not in b"".join(pieces[-2:]):
                piece = self.response.read1()
                assert piece, f"the stream ended before the event {kind}"
                pieces.append(piece)
            block, _, self._unparsed = b"".join(pieces).partition(b"\n\n")
            lines = (line.partition(":") for line in block.decode().split("\n"))
            fields = {name: value.strip() for name, _, value in lines}
            if fields.get("event") == kind:
                return Event(fields.get("id"), json.loads(fields["data"]))
            assert fields.get("event") in (None, "control", "progress"), fields
        pytest.fail(f"no event {kind} came")

    def rest(self) -> tuple[bytes, bool]:
        """The remaining bytes of a quiet stream, and whether it had its last chunk."""
        try:
            while piece := self.response.read1():
                self._unparsed += piece
                assert self._unparsed.count(b"\n\n") < 10, f"the stream does not end: {self._unparsed}"
        except IncompleteRead:
            return self._unparsed, False
        return self._unparsed, True
