"""Identifies the connections between a node and its peers by their requests."""

import re
import socket
import subprocess
from collections import defaultdict
from contextlib import suppress

from testbed.links import HUB
from testbed.namespaces import Namespace

ETH_P_ALL, SO_RCVBUFFORCE = 3, 33
BUFFER_BYTES = 16 << 20
REQUESTS = {
    "control": rb"POST /raft/hello|GET /raft/stream/message",
    "log": rb"(?s)POST /raft/append-entries.*?\r\n\r\nRAFT.\x03|GET /raft/stream/msgapp",
    "propose": rb"POST /raft/propose|GET /raft/stream/message",
    "read": rb"POST /raft/read-index|GET /raft/stream/message",
    "report": rb"GET /raft/report",
}
"""Of each connection that reads, writes and the health status use (docs/internals/protocol.md), and of etcd's stream
for the same purpose."""

Dialer = tuple[str, int]
"""The address and port from which a connection was opened."""


class Connections:
    """Captures the packets of one host until it is closed. Create it before etcd, which sends each request once."""

    def __init__(self, namespace: Namespace):
        self._namespace = namespace
        self._seen: dict[str, set[Dialer]] = defaultdict(set)
        with namespace.entered():
            self._capture = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_ALL))
        self._capture.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, BUFFER_BYTES)
        self._capture.setblocking(False)

    def close(self) -> None:
        self._capture.close()

    def established(self, port: int, kind: str | None) -> list[Dialer]:
        """Those to `port`, from or to another host. `kind` is a key of REQUESTS, and matches nothing under TLS."""
        listing = subprocess.check_output([*self._namespace.launcher, "ss", "-Htn", "state", "established"], text=True)
        found = set()
        for line in listing.splitlines():
            ends = [(address, int(number)) for address, number in re.findall(r"([\d.]+)]?:(\d+)(?!\S)", line)]
            dialer, listener = sorted(ends, key=lambda end: end[1] == port)
            if listener[1] == port and dialer[0] not in (HUB, listener[0]):
                found.add(dialer)
        self._read_packets()
        return sorted(found & self._seen[kind] if kind else found)

    def _read_packets(self) -> None:
        with suppress(BlockingIOError):
            while packet := self._capture.recv(1500):
                for kind, request in REQUESTS.items():
                    if b" /raft/" in packet and re.search(request, packet):
                        self._seen[kind].add((socket.inet_ntoa(packet[12:16]), int.from_bytes(packet[20:22])))
