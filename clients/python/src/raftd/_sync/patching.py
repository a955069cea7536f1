"""Support for gevent and eventlet, which patch the standard library before or after this package is imported.

So code that can block refers to `threading.Lock`, `socket.socket` and the like through their modules, at each use."""

import _socket
import socket
import threading


def has_green_sockets() -> bool:
    return not issubclass(socket.socket, _socket.socket)


def socket_scope() -> int | None:
    """A socket can be reused only while this is unchanged. A green one belongs to the native thread that created it,
    and a native one would block all green threads."""
    return threading.get_native_id() if has_green_sockets() else None
