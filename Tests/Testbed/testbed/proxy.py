"""A proxy for a port on loopback, which measures traffic and injects faults."""

import re
import socket
import struct
from collections.abc import Callable
from contextlib import suppress
from io import BufferedReader
from select import select
from socketserver import BaseRequestHandler, ThreadingTCPServer
from threading import Lock, Thread
from typing import Any, Literal, NamedTuple, Self

from .ports import LOOPBACK, free_ports

BAD_GATEWAY = b"HTTP/1.1 502 Bad Gateway\r\ncontent-length: 0\r\n\r\n"


class Fault(NamedTuple):
    action: Literal["refuse", "cut", "stall"] | Callable[[], object]
    """A stall lasts until the client disconnects. After a function, the transfer continues."""
    offset: int = 0
    """The number of bytes that pass first."""
    direction: Literal["request", "response"] = "request"


class Proxy(ThreadingTCPServer):
    """Runs inside a `with`. The hooks choose the fault of each connection or PUT request. With `hides_target`,
    responses announce the proxy's address instead of the target's, so that clients do not bypass it."""

    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 256

    def __init__(
        self,
        target_port: int,
        on_connect: Callable[[], Fault | None] | None = None,
        on_upload: Callable[[], Fault | None] | None = None,
        hides_target: bool = False,
    ):
        (port,) = free_ports(1)
        super().__init__((LOOPBACK, port), BaseRequestHandler)
        self.address = f"{LOOPBACK}:{port}"
        self.url = f"http://{self.address}"
        self.sent = 0
        self.received = 0
        self.injected: list[Fault] = []
        self._target_port = target_port
        self._on_connect = on_connect
        self._on_upload = on_upload
        self._hidden = f"{LOOPBACK}:{target_port}" if hides_target else self.address
        assert len(self._hidden) == len(self.address), "Content-Length would change"
        self._lock = Lock()

    def __enter__(self) -> Self:
        Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def finish_request(self, client: Any, _: object) -> None:
        with suppress(OSError), client, socket.create_connection((LOOPBACK, self._target_port)) as server:
            for each in (client, server):
                each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self._relay(client, server)

    def _relay(self, client: socket.socket, server: socket.socket) -> None:
        fault = self._on_connect() if self._on_connect else None
        if fault and fault.action == "refuse":
            self._inject(fault, client)
        while data := (source := select([server, client], [], [])[0][0]).recv(1 << 18):
            sink, direction = (server, "request") if source is client else (client, "response")
            with self._lock:
                self.sent += len(data) if source is client else 0
                self.received += len(data) if source is server else 0
            if source is server:
                data = data.replace(self._hidden.encode(), self.address.encode())
            elif self._on_upload and data.startswith(b"PUT /"):
                fault = self._on_upload()
            if fault and fault.direction == direction:
                if fault.offset < len(data):
                    sink.sendall(data[: fault.offset])
                    self._inject(fault, client)
                    data = data[fault.offset :]
                    fault = None
                else:
                    fault = fault._replace(offset=fault.offset - len(data))
            sink.sendall(data)

    def _inject(self, fault: Fault, client: socket.socket) -> None:
        self.injected.append(fault)
        if callable(fault.action):
            fault.action()
            return
        while fault.action == "stall" and client.recv(1 << 18):
            pass
        client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        raise ConnectionResetError


class Message(NamedTuple):
    head: bytes
    body: bytes


class HTTPProxy(Proxy):
    """Relays and records whole messages. Of the successful writes to sessions, `to_pass` get their response, and the
    next `to_lose` get status 502."""

    def __init__(self, target_port: int):
        super().__init__(target_port)
        self.to_pass = 0
        self.to_lose: float = 0
        self._exchanges: list[tuple[Message, Message]] = []

    @property
    def requests(self) -> list[Message]:
        """Without the client's probes of the address."""
        return [request for request, _ in self._exchanges if request.head.split()[1] != b"/v1/txn"]

    def take(self) -> tuple[int, int, int]:
        """The number of requests, and the body bytes sent and received, since the last call."""
        taken = self._exchanges
        self._exchanges = []
        sent = sum(len(request.body) for request, _ in taken)
        return len(taken), sent, sum(len(response.body) for _, response in taken)

    def _relay(self, client: socket.socket, server: socket.socket) -> None:
        with client.makefile("rb") as requests, server.makefile("rb") as responses:
            # Between requests, the server is readable only if it has closed the connection.
            while server not in select([server, client], [], [])[0]:
                request = _read(requests)
                server.sendall(b"".join(request))
                response = _read(responses, has_body=not request.head.startswith(b"HEAD "))
                # A client sends this in the background, at a time that a test does not control.
                if not request.head.startswith(b"GET /v1/members "):
                    self._exchanges.append((request, response))
                client.sendall(BAD_GATEWAY if self._loses(request, response) else b"".join(response))

    def _loses(self, request: Message, response: Message) -> bool:
        if not re.match(rb"(?!GET)\w+ /v1/sessions", request.head) or response.head.split()[1] != b"200":
            return False
        self.to_pass -= 1
        if is_lost := self.to_pass < 0 < self.to_lose:
            self.to_lose -= 1
        return is_lost


def _read(stream: BufferedReader, has_body: bool = True) -> Message:
    """Does not support chunked bodies."""
    head = b""
    while not head.endswith(b"\r\n\r\n") and (line := stream.readline()):
        head += line
    length = re.search(rb"(?im)^content-length: *(\d+)", head)
    size = int(length[1]) if length and has_body else 0
    if not line or len(body := stream.read(size)) < size:
        raise ConnectionResetError
    return Message(head, body)
