"""What the blocking and the asyncio sockets share."""

from collections.abc import Iterable
from ipaddress import ip_address
from itertools import zip_longest
from typing import Any, NamedTuple

NEXT_ADDRESS_SECONDS = 0.25
"""The delay before the next address of a host is tried as well."""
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


def is_ip_address(host: str) -> bool:
    try:
        ip_address(host)
    except ValueError:
        return False
    return True


def addresses_in(results: Iterable[tuple[Any, ...]]) -> list[str]:
    """The addresses that `getaddrinfo` has returned. IPv4 and IPv6 alternate, in case one does not work at all."""
    families: dict[int, dict[str, None]] = {}
    for family, _, _, _, (address, _, *more) in results:
        scope = f"%{more[1]}" if more and more[1] and "%" not in address else ""
        families.setdefault(family, {})[address + scope] = None
    return [address for row in zip_longest(*families.values()) for address in row if address]


def lookup_failure(host: str, error: Exception) -> OSError:
    return OSError(f"{host} was not found: {getattr(error, 'strerror', None) or error}")
