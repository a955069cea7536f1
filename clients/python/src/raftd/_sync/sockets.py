"""A blocking TCP or TLS socket. Its methods raise OSError, which includes TimeoutError."""

import socket
import ssl
from queue import Empty, SimpleQueue
from threading import Thread
from typing import Self

from .._deadlines import Deadline
from .._network import Origin, input_check

READ_SIZE = 64 * 1024
"""More than a TLS record, so no decrypted bytes stay hidden from `poll`."""
WOULD_BLOCK = (BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError)


class Socket:
    """The descriptor is non-blocking: setting a timeout for each operation would take more system calls."""

    def __init__(self, connected: socket.socket):
        connected.setblocking(False)
        self._socket = connected
        self._poll = input_check(connected.fileno())

    @classmethod
    def connect(cls, origin: Origin, certificates: ssl.SSLContext, deadline: Deadline) -> Self:
        connected = _connect_tcp(origin, deadline)
        try:
            connected.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if origin.uses_tls:
                connected.settimeout(deadline.timeout())
                connected = certificates.wrap_socket(connected, server_hostname=origin.host)
            return cls(connected)
        except BaseException:
            connected.close()
            raise

    def has_input(self) -> bool:
        return bool(self._poll(0))

    def write(self, data: bytes, deadline: Deadline) -> None:
        try:
            sent = self._socket.send(data)
        except WOULD_BLOCK:
            sent = 0
        if sent < len(data):
            self._socket.settimeout(deadline.timeout())
            self._socket.sendall(data[sent:])
            self._socket.setblocking(False)

    def read(self, deadline: Deadline) -> bytes:
        """Empty at the EOF."""
        # Another thread may close the socket, and its descriptor may then be reused.
        while self._socket.fileno() >= 0:
            if self._poll(1000 * deadline.timeout()):
                try:
                    return self._socket.recv(READ_SIZE)
                except WOULD_BLOCK:
                    continue
        raise ConnectionAbortedError("the connection was closed")

    def close(self) -> None:
        self._socket.close()


def _connect_tcp(origin: Origin, deadline: Deadline) -> socket.socket:
    failure = OSError(f"{origin.host} has no address")
    for address in _addresses(origin.host, origin.port, deadline.timeout()):
        try:
            return socket.create_connection((address, origin.port), deadline.timeout())
        except OSError as error:
            failure = error
    raise failure


def _addresses(host: str, port: int, timeout: float) -> list[str]:
    """Resolves a name on its own thread, since a lookup has no timeout."""
    found: SimpleQueue[list[str] | OSError] = SimpleQueue()

    def look_up(flags: int = 0) -> None:
        try:
            infos = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=flags)
            found.put([str(info[4][0]) for info in infos])
        except OSError as error:
            found.put(error)

    look_up(socket.AI_NUMERICHOST)
    answer = found.get()
    if isinstance(answer, OSError):
        Thread(target=look_up, name=f"look up {host}", daemon=True).start()
        try:
            answer = found.get(timeout=timeout)
        except Empty:
            raise OSError(f"the DNS lookup of {host} timed out") from None
    if isinstance(answer, OSError):
        raise OSError(f"{host} was not found: {answer.strerror}") from answer
    return answer
