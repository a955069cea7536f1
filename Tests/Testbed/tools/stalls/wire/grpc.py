"""gRPC over HTTP/2 (RFC 9113) without TLS.

The testbed's client is too slow for this load: with h2, a call takes 245 µs of CPU time, against 16 µs here and 11 µs
in the node."""

import asyncio
import struct
from collections.abc import Iterable
from functools import lru_cache
from typing import cast
from urllib.parse import unquote

import hpack
from testbed.ports import LOOPBACK

from .body import Body

DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM = ACK = 1
END_HEADERS = 4
HEADER_TABLE_SIZE, INITIAL_WINDOW_SIZE = 1, 4
CANCEL = 8
FRAME_HEAD = struct.Struct(">IBI")
FRAME_BYTES = 16 << 10
DEFAULT_WINDOW = 65_535
LARGEST_WINDOW = (1 << 31) - 1
MESSAGE_PREFIX = 5
KEPT_MESSAGE_BYTES = 512
STATUS_NAMES = (
    "ok Canceled Unknown InvalidArgument DeadlineExceeded NotFound AlreadyExists PermissionDenied ResourceExhausted "
    "FailedPrecondition Aborted OutOfRange Unimplemented Internal Unavailable DataLoss Unauthenticated"
)


@lru_cache(maxsize=256)
def _encode(fields: tuple[tuple[str, str], ...]) -> bytes:
    """Neither side uses a dynamic table, so a header block is independent of its connection."""
    return hpack.Encoder().encode([hpack.NeverIndexedHeaderTuple(*field) for field in fields], huffman=False)


@lru_cache(maxsize=256)
def _decode(block: bytes) -> dict[str, str]:
    return {str(name): str(value) for name, value in hpack.Decoder().decode(block)}


class Call:
    """One stream."""

    def __init__(self, stream: int, window: int, marker: bytes):
        self.stream = stream
        self.window = window
        self.unsent = bytearray()
        self.is_half_closed = False
        self.body = Body(marker)
        self.messages: list[bytes] = []
        """The first bytes of each complete response message."""
        self.outcome = "open"
        """Then `ok`, or the status and its message."""
        self.ended = asyncio.Event()
        self._message = b""
        self._missing = 0

    def receive(self, data: bytes) -> None:
        self.body.add(data)
        place = 0
        while place < len(data):
            in_prefix = len(self._message) < MESSAGE_PREFIX
            count = min(MESSAGE_PREFIX - len(self._message) if in_prefix else self._missing, len(data) - place)
            self._message += data[place : place + min(count, KEPT_MESSAGE_BYTES - len(self._message))]
            place += count
            if len(self._message) < MESSAGE_PREFIX:
                return
            self._missing = int.from_bytes(self._message[1:]) if in_prefix else self._missing - count
            if self._missing == 0:
                self.messages.append(self._message[MESSAGE_PREFIX:])
                self._message = b""


class Channel(asyncio.Protocol):
    """One connection. Everything that is sent in one turn of the client's loop leaves in one write."""

    transport: asyncio.Transport

    def __init__(self, token: str | None, rows: set[str]):
        """`rows` collects the methods that are called."""
        self._token = token
        self._rows = rows
        self._calls: dict[int, Call] = {}
        self._sending: dict[int, Call] = {}
        self._next_stream = 1
        self._window = DEFAULT_WINDOW
        self._stream_window = DEFAULT_WINDOW
        self._unacknowledged = 0
        self._input = b""
        self._output: list[bytes] = []
        self._failure = ""
        self._is_flush_due = False
        self._ready = asyncio.Event()

    @classmethod
    async def connect(cls, port: int, token: str | None, rows: set[str]) -> "Channel":
        _, channel = await asyncio.get_running_loop().create_connection(lambda: cls(token, rows), LOOPBACK, port)
        await channel._ready.wait()
        return channel

    def open(self, method: str, marker: bytes = b"") -> Call:
        """`method` is named as in raftd's table, such as `KV/Range`."""
        self._rows.add(f"etcd {method}")
        call = Call(self._next_stream, self._stream_window, marker)
        self._next_stream += 2
        self._calls[call.stream] = call
        fields: tuple[tuple[str, str], ...] = (
            (":method", "POST"),
            (":scheme", "http"),
            (":path", f"/{method}" if "." in method else f"/etcdserverpb.{method}"),
            (":authority", LOOPBACK),
            ("content-type", "application/grpc"),
            ("te", "trailers"),
            *([("token", self._token)] if self._token else []),
        )
        self._frame(HEADERS, END_HEADERS, call.stream, _encode(fields))
        if self._failure:
            self._end(call, self._failure)
        return call

    def send(self, call: Call, messages: Iterable[bytes], is_last: bool = False) -> None:
        for message in messages:
            call.unsent += b"\0" + len(message).to_bytes(4) + message
        call.is_half_closed = is_last
        if call.stream in self._calls:
            self._sending[call.stream] = call
            self._flush_soon()

    def start(self, method: str, message: bytes, marker: bytes = b"") -> Call:
        """A call with one request."""
        call = self.open(method, marker)
        self.send(call, [message], is_last=True)
        return call

    def cancel(self, call: Call) -> None:
        self._frame(RST_STREAM, 0, call.stream, CANCEL.to_bytes(4))
        self._end(call, "cancelled")

    def close(self) -> None:
        self.transport.abort()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.Transport, transport)
        self._output.append(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self._frame(SETTINGS, 0, 0, struct.pack(">HIHI", HEADER_TABLE_SIZE, 0, INITIAL_WINDOW_SIZE, LARGEST_WINDOW))
        self._frame(WINDOW_UPDATE, 0, 0, (LARGEST_WINDOW - DEFAULT_WINDOW).to_bytes(4))

    def connection_lost(self, error: Exception | None) -> None:
        self._failure = self._failure or "disconnected"
        self._ready.set()
        for call in list(self._calls.values()):
            self._end(call, self._failure)

    def data_received(self, data: bytes) -> None:
        data = self._input + data
        place = 0
        while place + FRAME_HEAD.size <= len(data):
            length_and_kind, flags, stream = FRAME_HEAD.unpack_from(data, place)
            end = place + FRAME_HEAD.size + (length_and_kind >> 8)
            if end > len(data):
                break
            self._handle(length_and_kind & 0xFF, flags, stream, data[place + FRAME_HEAD.size : end])
            place = end
        self._input = data[place:]

    def _handle(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        call = self._calls.get(stream)
        if kind == DATA:
            self._acknowledge(len(payload))
            if call:
                call.receive(payload)
        elif kind == HEADERS and call and flags & END_STREAM:
            fields = _decode(payload)
            status = STATUS_NAMES.split()[int(fields.get("grpc-status", 2))]
            self._end(call, status if status == "ok" else f"{status}: {unquote(fields.get('grpc-message', ''))}")
        elif kind == RST_STREAM and call:
            self._end(call, f"reset with code {int.from_bytes(payload)}")
        elif kind == WINDOW_UPDATE:
            if call:
                call.window += int.from_bytes(payload)
            elif stream == 0:
                self._window += int.from_bytes(payload)
            self._flush_soon()
        elif kind == SETTINGS and not flags & ACK:
            # raftd sends its settings once, before any call is opened.
            self._stream_window = dict(struct.iter_unpack(">HI", payload)).get(INITIAL_WINDOW_SIZE, DEFAULT_WINDOW)
            self._frame(SETTINGS, ACK, 0, b"")
            self._ready.set()
        elif kind == PING and not flags & ACK:
            self._frame(PING, ACK, 0, payload)
        elif kind == GOAWAY:
            self._failure = f"disconnected by GOAWAY with code {int.from_bytes(payload[4:8])}"

    def _acknowledge(self, count: int) -> None:
        """Only the connection's window is refilled: no stream receives 2 GiB."""
        self._unacknowledged += count
        if self._unacknowledged > LARGEST_WINDOW // 4:
            self._frame(WINDOW_UPDATE, 0, 0, self._unacknowledged.to_bytes(4))
            self._unacknowledged = 0

    def _end(self, call: Call, outcome: str) -> None:
        self._sending.pop(call.stream, None)
        if self._calls.pop(call.stream, None):
            call.outcome = outcome
            call.ended.set()

    def _frame(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        self._output.append(FRAME_HEAD.pack(len(payload) << 8 | kind, flags, stream) + payload)
        self._flush_soon()

    def _flush_soon(self) -> None:
        if not self._is_flush_due:
            self._is_flush_due = True
            asyncio.get_running_loop().call_soon(self._flush)

    def _flush(self) -> None:
        for call in list(self._sending.values()):
            if self._window == 0:
                break
            while count := min(len(call.unsent), call.window, self._window, FRAME_BYTES):
                is_last = call.is_half_closed and count == len(call.unsent)
                self._frame(DATA, END_STREAM if is_last else 0, call.stream, bytes(call.unsent[:count]))
                del call.unsent[:count]
                call.window -= count
                self._window -= count
            if not call.unsent:
                del self._sending[call.stream]
        if not self.transport.is_closing():
            self.transport.write(b"".join(self._output))
        self._output.clear()
        self._is_flush_due = False
