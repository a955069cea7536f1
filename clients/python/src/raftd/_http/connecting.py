"""Opens a blocking TCP connection to the first address of a host that responds (RFC 8305)."""

import errno
import os
import selectors
import socket
import threading
import time
from typing import cast

from .deadlines import Deadline
from .network import NEXT_ADDRESS_SECONDS, Origin, addresses_in, is_ip_address, lookup_failure


def connect(origin: Origin, deadline: Deadline) -> socket.socket:
    """Raises OSError, which includes TimeoutError."""
    addresses = [origin.host] if is_ip_address(origin.host) else _look_up(origin, deadline.timeout())
    if len(addresses) == 1:
        return socket.create_connection((addresses[0], origin.port), deadline.timeout())
    with selectors.DefaultSelector() as attempts:
        try:
            return _race(addresses, origin.port, attempts, deadline)
        finally:
            for attempt in list(attempts.get_map().values()):
                cast(socket.socket, attempts.unregister(attempt.fileobj).fileobj).close()


def _race(addresses: list[str], port: int, attempts: selectors.BaseSelector, deadline: Deadline) -> socket.socket:
    failure = OSError("the host has no address")
    next_start = 0.0
    while addresses or attempts.get_map():
        if addresses and time.monotonic() >= next_start:
            try:
                attempts.register(_start(addresses.pop(0), port), selectors.EVENT_WRITE)
            except OSError as error:
                failure = error
                continue
            next_start = time.monotonic() + NEXT_ADDRESS_SECONDS
        timeout = min(deadline.timeout(), next_start - time.monotonic()) if addresses else deadline.timeout()
        for ended, _ in attempts.select(timeout):
            attempt = cast(socket.socket, attempts.unregister(ended.fileobj).fileobj)
            if not (code := attempt.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)):
                return attempt
            attempt.close()
            failure = OSError(code, os.strerror(code))
            next_start = 0.0
    raise failure


def _start(address: str, port: int) -> socket.socket:
    family, kind, protocol, _, target = socket.getaddrinfo(address, port, type=socket.SOCK_STREAM)[0]
    attempt = socket.socket(family, kind, protocol)
    attempt.setblocking(False)
    if (code := attempt.connect_ex(target)) not in (0, errno.EINPROGRESS, errno.EWOULDBLOCK):
        attempt.close()
        raise OSError(code, os.strerror(code))
    return attempt


def _look_up(origin: Origin, timeout: float) -> list[str]:
    """Resolves a name on its own thread, since a lookup has no timeout."""
    found: list[list[str] | OSError] = []
    is_done = threading.Event()  # Under eventlet, Thread.join raises at its timeout.

    def look_up() -> None:
        try:
            found.append(addresses_in(socket.getaddrinfo(origin.host, origin.port, type=socket.SOCK_STREAM)))
        except (OSError, UnicodeError) as error:
            found.append(lookup_failure(origin.host, error))
        finally:
            is_done.set()

    threading.Thread(target=look_up, name=f"look up {origin.host}", daemon=True).start()
    is_done.wait(timeout)
    if not found:
        raise OSError(f"the DNS lookup of {origin.host} timed out")
    if isinstance(found[0], OSError):
        raise found[0]
    return found[0]
