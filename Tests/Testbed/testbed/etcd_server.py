"""A real etcd, and requests to the JSON gateway of etcd or raftd."""

import json
import time
from base64 import b64encode
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from . import children
from .client import Client, NoAnswer, NotSent
from .node import NodeFailure, Site
from .ports import LOOPBACK, free_ports

EVERY_KEY: dict[str, bytes] = {"key": b"\0", "range_end": b"\0"}


def to_json(document: dict[str, Any]) -> str:
    """Bytes are sent in Base64."""
    return json.dumps(document, default=lambda value: b64encode(value).decode())


def call(port: int, path: str, host: str = LOOPBACK, **fields: Any) -> dict[str, Any]:
    """One request that must succeed. Raises NodeFailure, NotSent or NoAnswer."""
    with Client(port, 60, host) as client:
        answer = client.request("POST", f"/v3/{path}", to_json(fields).encode())
    if answer.status != 200:
        raise NodeFailure(f"{path} on port {port}: {answer.text}")
    return answer.json()


def every_key(port: int, revision: int = 0, host: str = LOOPBACK) -> Iterator[dict[str, Any]]:
    """All fields of all keys, a page at a time."""
    start: bytes | str = b"\0"
    skipped: int = 0
    while True:
        page = call(port, "kv/range", host, key=start, range_end=b"\0", limit=2000, revision=revision)
        yield from page.get("kvs", [])[skipped:]
        if not page.get("more"):
            return
        start, skipped = page["kvs"][-1]["key"], 1


def wait_serving(port: int, seconds: float = 120.0) -> None:
    """Until a linearizable read succeeds."""
    deadline: float = time.monotonic() + seconds
    while time.monotonic() < deadline:
        with suppress(NodeFailure, NotSent, NoAnswer):
            call(port, "kv/range", key=b"any")
            return
        time.sleep(0.01)
    raise NodeFailure(f"port {port} did not serve etcd's API within {seconds:.0f} s")


@dataclass
class EtcdServer:
    """A member of an etcd cluster."""

    data: Path
    port: int = field(default_factory=lambda: free_ports(1)[0])
    peer_port: int = field(default_factory=lambda: free_ports(1)[0])
    scheme: str = "http"
    """Of the client port. With `https`, start it with the flags for its certificates."""
    peer_scheme: str = "http"
    binary: str = "etcd"
    site: Site = field(default_factory=Site)
    process: children.Child = field(init=False, repr=False)

    @property
    def address(self) -> str:
        return f"{self.site.host}:{self.port}"

    @property
    def url(self) -> str:
        return f"{self.scheme}://{self.address}"

    @property
    def peer(self) -> str:
        return f"{self.data.name}={self.peer_scheme}://{self.site.host}:{self.peer_port}"

    @property
    def db(self) -> Path:
        return self.data / "member/snap/db"

    def start(self, *flags: str, members: list["EtcdServer"] | None = None) -> None:
        peer_url: str = self.peer.partition("=")[2]
        command: list[str] = [
            self.binary,
            f"--name={self.data.name}",
            f"--data-dir={self.data}",
            f"--listen-client-urls={self.url}",
            f"--advertise-client-urls={self.url}",
            f"--listen-peer-urls={peer_url}",
            f"--initial-advertise-peer-urls={peer_url}",
            f"--initial-cluster={','.join(member.peer for member in members or [self])}",
            *flags,
        ]
        self.process = children.start(command, self.data.with_suffix(".log"), self.site.launcher)

    def stop(self) -> None:
        children.stop(self.process)

    def kill(self) -> None:
        children.kill(self.process)
