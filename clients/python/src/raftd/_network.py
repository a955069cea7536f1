"""What the blocking and the asyncio sockets share."""

import select
from collections.abc import Callable
from typing import NamedTuple

HINTS = {
    "WRONG_VERSION_NUMBER": "this port does not use TLS: use http://",
    "CERTIFICATE_VERIFY_FAILED": "if the cluster has its own CA, pass the CA certificate as authority=",
}


class Origin(NamedTuple):
    host: str
    port: int
    uses_tls: bool


class NetworkError(Exception):
    """An attempt got no valid response. It is no OSError, so that it differs from a failure to read an upload."""

    def __init__(self, reason: str, was_sent: bool = True):
        super().__init__(reason)
        self.was_sent = was_sent


def network_error(error: Exception, activity: str, was_sent: bool = True) -> NetworkError:
    reason = f"timed out {activity}" if isinstance(error, TimeoutError) else str(error) or type(error).__name__
    hint = next((f"; {hint}" for mark, hint in HINTS.items() if mark in reason), "")
    return NetworkError(reason + hint, was_sent)


def input_check(descriptor: int) -> Callable[[float], object]:
    """A function that waits up to so many milliseconds for data or an EOF. Its result is true if there is any."""
    # Only a fallback, since select() rejects descriptors from 1024 on.
    if not hasattr(select, "poll"):
        return lambda milliseconds: select.select([descriptor], [], [], milliseconds / 1000)[0]
    poller = select.poll()
    poller.register(descriptor, select.POLLIN)
    return poller.poll
