"""Support for gevent and eventlet, which patch the standard library before or after this package is imported.

So code that can block refers to `threading.Lock`, `socket.socket` and the like through their modules, at each use."""

import socket
import sys
import threading


def has_green_sockets() -> bool:
    return socket.socket.__module__.startswith(("gevent.", "eventlet."))


def socket_scope() -> int | None:
    """A socket can be reused only while this is unchanged. A green one belongs to the native thread that created it,
    and a native one would block all green threads."""
    return threading.get_native_id() if has_green_sockets() else None


def green_sleep(seconds: float) -> None:
    """Lets other green threads run, even if only sockets are patched."""
    sys.modules[socket.socket.__module__.partition(".")[0]].sleep(seconds)
