"""The least that a put takes on this machine: three processes that sync at once, and round trips over loopback."""

import os
import socket
import struct
import time
from pathlib import Path

from testbed.ports import LOOPBACK

WRITE_BYTES = 320
FILE_BYTES = 16 << 20
TIMES = struct.Struct("dd")
MESSAGE_BYTES = 320


class SyncingProcesses:
    """Three children; each writes 320 bytes behind its last ones into a file of zeros, when told, and syncs them."""

    def __init__(self, folder: Path):
        self.children = [_Child(folder / f"floor{number}") for number in range(3)]

    def majority_seconds(self) -> float:
        """One write and fdatasync on all at once: from when the first begins until the second of three has ended."""
        for child in self.children:
            child.begin()
        times = [child.times() for child in self.children]
        return sorted(end for _, end in times)[1] - min(start for start, _ in times)

    def stop(self) -> None:
        for child in self.children:
            child.stop()


class _Child:
    def __init__(self, path: Path):
        descriptor = os.open(path, os.O_RDWR | os.O_CREAT | os.O_TRUNC, 0o600)
        for _ in range(FILE_BYTES >> 20):
            os.write(descriptor, bytes(1 << 20))
        os.fsync(descriptor)
        commands, self._commands = os.pipe()
        self._results, results = os.pipe()
        self._pid = os.fork()
        if self._pid == 0:
            os.close(self._commands)
            os.close(self._results)
            self._serve(descriptor, commands, results)
            os._exit(0)
        for unused in (descriptor, commands, results):
            os.close(unused)

    @staticmethod
    def _serve(descriptor: int, commands: int, results: int) -> None:
        """Writes and syncs at each command, until another command comes or the parent ends."""
        data = b"x" * WRITE_BYTES
        offset = 0
        while os.read(commands, 1) == b"w":
            start = time.monotonic()
            os.pwrite(descriptor, data, offset)
            os.fdatasync(descriptor)
            os.write(results, TIMES.pack(start, time.monotonic()))
            offset = (offset + WRITE_BYTES) % (FILE_BYTES - WRITE_BYTES)

    def begin(self) -> None:
        os.write(self._commands, b"w")

    def times(self) -> tuple[float, float]:
        """Begin and end of the last sync, on the clock that all processes share."""
        return TIMES.unpack(os.read(self._results, TIMES.size))

    def stop(self) -> None:
        # A child that holds a copy of another's pipe would keep that one waiting at a mere close.
        os.write(self._commands, b"q")
        os.waitpid(self._pid, 0)
        os.close(self._commands)
        os.close(self._results)


class EchoProcess:
    """A child that answers each message with its like."""

    def __init__(self) -> None:
        listener = socket.create_server((LOOPBACK, 0))
        self._pid = os.fork()
        if self._pid == 0:
            self._serve(listener)
            os._exit(0)
        self._socket = _connect(listener.getsockname()[1])
        listener.close()
        self._message = b"x" * MESSAGE_BYTES

    @staticmethod
    def _serve(listener: socket.socket) -> None:
        connection, _ = listener.accept()
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while message := connection.recv(MESSAGE_BYTES, socket.MSG_WAITALL):
            connection.sendall(message)

    def round_trip_seconds(self) -> float:
        start = time.monotonic()
        self._socket.sendall(self._message)
        self._socket.recv(MESSAGE_BYTES, socket.MSG_WAITALL)
        return time.monotonic() - start

    def stop(self) -> None:
        # Not merely closed: a child forked later may hold a copy.
        self._socket.shutdown(socket.SHUT_RDWR)
        self._socket.close()
        os.waitpid(self._pid, 0)


class Writer:
    """A client that puts one small value after the other on one connection."""

    def __init__(self, port: int):
        self._socket = _connect(port)
        value = b"x" * 200
        head = f"PUT /v1/kv/latency HTTP/1.1\r\nHost: {LOOPBACK}:{port}\r\nContent-Length: {len(value)}\r\n\r\n"
        self._request = head.encode() + value

    def put_seconds(self) -> float:
        start = time.monotonic()
        self._socket.sendall(self._request)
        answer = self._socket.recv(4096)
        seconds = time.monotonic() - start
        if not answer.startswith((b"HTTP/1.1 200", b"HTTP/1.1 201")):
            raise SystemExit(f"the leader answers {answer!r}")
        return seconds

    def close(self) -> None:
        self._socket.close()


def _connect(port: int) -> socket.socket:
    connection = socket.create_connection((LOOPBACK, port), timeout=30)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection
