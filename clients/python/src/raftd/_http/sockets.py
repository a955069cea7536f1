"""A blocking TCP socket. Its methods raise OSError, which includes TimeoutError."""

import socket
from typing import Self

from .._base.patching import socket_scope
from .connecting import connect
from .deadlines import Deadline
from .network import Origin

READ_SIZE = 64 * 1024


class Socket:
    """It waits only inside the socket's own methods, which gevent and eventlet make cooperative. Between waits the
    descriptor is non-blocking, which saves a `poll` for each write."""

    def __init__(self, connected: socket.socket):
        connected.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        connected.setblocking(False)
        self._socket = connected
        self._scope = socket_scope()

    @classmethod
    def connect(cls, origin: Origin, deadline: Deadline) -> Self:
        connected = connect(origin, deadline)
        try:
            return cls(connected)
        except BaseException:
            connected.close()
            raise

    def has_input(self) -> bool:
        """Also true if the socket cannot be used here for another reason."""
        try:
            if self._scope == socket_scope():
                self._socket.recv(1, socket.MSG_PEEK)
        except BlockingIOError:
            return False
        except OSError:
            pass
        return True

    def write(self, data: bytes, deadline: Deadline) -> None:
        try:
            sent = self._socket.send(data)
        except BlockingIOError:
            sent = 0
        if sent < len(data):
            self._socket.settimeout(deadline.timeout())
            self._socket.sendall(data[sent:])
            self._socket.setblocking(False)

    def read(self, deadline: Deadline) -> bytes:
        """Empty at the EOF."""
        self._socket.settimeout(deadline.timeout())
        try:
            data = self._socket.recv(READ_SIZE)
        except EOFError:
            # eventlet raises this if another thread closes the socket.
            raise ConnectionAbortedError("the connection was closed") from None
        if not data and self._scope is not None:
            # eventlet reports a reset as the EOF. This raises after a reset.
            self._socket.getpeername()
        self._socket.setblocking(False)
        return data

    def close(self) -> None:
        self._socket.close()
