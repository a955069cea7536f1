"""Ports on loopback."""

import fcntl
import os
import random
import socket
import tempfile
from functools import cache

LOOPBACK = "127.0.0.1"
CANDIDATES = range(10_000, 32_000)
"""Below the ports of outgoing connections, one of which could take the port of a node while it is down."""

_reserved: set[int] = set()


def is_free(port: int) -> bool:
    """True when the kernel lets a server bind it now."""
    with socket.socket() as probe:
        # As raftd binds: connections that linger from a server that is gone do not count.
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind((LOOPBACK, port))
        except OSError:
            return False
        return True


def free_ports(count: int) -> list[int]:
    """Free ports, which no other script gets while this one runs."""
    return [free_base([0]) for _ in range(count)]


def free_base(offsets: list[int]) -> int:
    """A number that gives such a port with each of the offsets."""
    for base in random.SystemRandom().sample(CANDIDATES, 1_000):
        if all(base + offset in CANDIDATES and _reserve(base + offset) for offset in offsets):
            return base
    raise SystemExit("none of 1000 tried ports is free")


def _reserve(port: int) -> bool:
    if port in _reserved:
        return False
    try:
        fcntl.lockf(_lock_file(), fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
    except (BlockingIOError, PermissionError):
        return False
    _reserved.add(port)
    return is_free(port)


@cache
def _lock_file() -> int:
    """An empty file in which a script locks the byte at the number of each of its ports."""
    path = f"{tempfile.gettempdir()}/raftd-ports-{os.getuid()}"
    return os.open(path, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600)
