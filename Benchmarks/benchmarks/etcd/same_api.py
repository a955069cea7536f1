"""Either system through etcd's API: the same requests from the same client."""

import json
import selectors
import socket
import subprocess
import time
from base64 import b64encode
from contextlib import ExitStack

from testbed import children
from testbed.etcd_server import call
from testbed.figures import median
from testbed.ports import LOOPBACK

from benchmarks.peers.system import System

KEY = "key-000000000001"
VALUE = b"v" * 256
RANGE = {"key": b64encode(KEY.encode()).decode()}
PUT = RANGE | {"value": b64encode(VALUE).decode()}


class SameApi:
    """The JSON gateway of a running system's leader."""

    operations = ["put", "linearizable read"]

    def __init__(self, name: str, system: System):
        self.name = name
        self.system = system
        self.leader = system.wait_leader()
        self.port = system.client_ports[self.leader]
        self._body = system.folder / "request"
        self.call("put", PUT)

    def request(self, operation: str) -> list[str]:
        """The arguments of h2load."""
        path, document = ("put", PUT) if operation == "put" else ("range", RANGE)
        self._body.write_text(json.dumps(document))
        return ["--h1", f"--data={self._body}", f"http://{LOOPBACK}:{self.port}/v3/kv/{path}"]

    def revision(self) -> int:
        return self.call("range", RANGE)

    def call(self, path: str, document: dict[str, str]) -> int:
        """Returns the revision of the answer."""
        return int(call(self.port, f"kv/{path}", **document)["header"]["revision"])


def events_per_second(gateway: SameApi, watches: int, seconds: int) -> float:
    """Delivered to watches of one key, while as many clients put it."""
    body = json.dumps({"create_request": RANGE})
    request = f"POST /v3/watch HTTP/1.1\r\nHost: {LOOPBACK}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()
    with ExitStack() as stack, selectors.DefaultSelector() as selector:
        for _ in range(watches):
            connection = stack.enter_context(socket.create_connection((LOOPBACK, gateway.port), timeout=30))
            connection.sendall(request)
            connection.recv(4096)
            selector.register(connection, selectors.EVENT_READ, connection)
        command = ["h2load", f"--duration={seconds}", f"-c{watches}", *gateway.request("put")]
        stack.callback(children.stop, children.start(command, stdout=subprocess.DEVNULL))
        end, events = time.monotonic() + seconds, 0
        while time.monotonic() < end:
            # A name that two reads share is missed.
            events += sum(ready.data.recv(1 << 18).count(b'"kv"') for ready, _ in selector.select(0.1))
    return events / seconds


def fan_out_ms(server: SameApi, streams: int, each: int) -> float:
    """From a put until all watches of its key have it; the median of five."""
    with ExitStack() as stack:
        sockets = [socket.create_connection((LOOPBACK, server.port), timeout=30) for _ in range(streams)]
        opened = [WatchStream(stack.enter_context(connection), each) for connection in sockets]
        times = []
        for _ in range(5):
            began = time.monotonic()
            server.call("put", PUT)
            for stream in opened:
                if stream.read(each).count(VALUE) != each:
                    raise SystemExit(f"{server.name} has sent something else than the event")
            times.append(1000 * (time.monotonic() - began))
    return median(times)


class WatchStream:
    """One call of Watch over gRPC, with as little of HTTP/2 (RFC 9113) as that takes."""

    DATA, HEADERS, SETTINGS, WINDOW_UPDATE = 0, 1, 4, 8

    def __init__(self, connection: socket.socket, watches: int):
        self._connection, self._input = connection, connection.makefile("rb")
        window = (1 << 30).to_bytes(4, "big")
        fields = [b":path", b"/etcdserverpb.Watch/Watch"], [b":authority", b"a"], [b"content-type", b"application/grpc"]
        block = b"".join(bytes([0, len(name)]) + name + bytes([len(value)]) + value for name, value in fields)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self._send(self.SETTINGS, 0, 0, b"\0\4" + window)
        self._send(self.WINDOW_UPDATE, 0, 0, window)
        self._send(self.HEADERS, 4, 1, b"\x83\x86" + block)
        self._send(self.DATA, 0, 1, framed(field(1, field(1, KEY.encode()))) * watches)
        self.read(watches)

    def _send(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        self._connection.sendall(len(payload).to_bytes(3, "big") + bytes([kind, flags, 0, 0, 0, stream]) + payload)

    def read(self, messages: int) -> bytearray:
        data, end = bytearray(), 0
        for _ in range(messages):
            self._fill(data, end + 5)
            end += 5 + int.from_bytes(data[end + 1 : end + 5], "big")
        self._fill(data, end)
        return data

    def _fill(self, data: bytearray, size: int) -> None:
        while len(data) < size:
            head = self._input.read(9)
            payload = self._input.read(int.from_bytes(head[:3], "big"))
            if head[3] == self.DATA:
                data += payload


def framed(fields: bytes) -> bytes:
    """A message as gRPC frames it: not compressed, four bytes of length."""
    return bytes(1) + len(fields).to_bytes(4, "big") + fields


def field(number: int, value: bytes) -> bytes:
    """Protocol Buffers: number and kind, the length in groups of seven bits, the value."""
    length = len(value)
    size = bytes([length]) if length < 128 else bytes([length & 127 | 128, length >> 7])
    return bytes([number << 3 | 2]) + size + value
