"""A watch of all keys through the JSON gateway of etcd's API, which resumes whenever its node is back."""

import json
import threading
from base64 import b64decode
from contextlib import closing, suppress
from http.client import HTTPConnection, HTTPException
from typing import Any, NamedTuple

from testbed.etcd_server import EVERY_KEY, to_json
from testbed.node import Node


class Change(NamedTuple):
    revision: int
    key: bytes
    value: bytes

    @classmethod
    def of(cls, pair: dict[str, Any]) -> "Change":
        """From a key-value pair of the gateway."""
        return cls(int(pair["mod_revision"]), b64decode(pair["key"]), b64decode(pair.get("value", "")))


class EtcdWatcher:
    """For a load that changes one key in each revision."""

    def __init__(self, node: Node, after: int):
        self.node = node
        self.revision = after
        """The last revision that it has received."""
        self.changes: list[Change] = []
        self.violations: list[str] = []

    def run(self, stopping: threading.Event) -> None:
        """Notices `stopping` with the next message."""
        while not stopping.wait(0.02):
            stream = HTTPConnection(self.node.site.host, self.node.client_port, timeout=30)
            with suppress(OSError, HTTPException), closing(stream):
                self._follow(stream, stopping)

    def _follow(self, stream: HTTPConnection, stopping: threading.Event) -> None:
        stream.request(
            "POST", "/v3/watch", to_json({"create_request": EVERY_KEY | {"start_revision": self.revision + 1}})
        )
        for line in stream.getresponse():
            if stopping.is_set() or not line.endswith(b"\n"):
                return
            result = json.loads(line).get("result")
            if result is None or result.get("canceled"):
                if result is not None or b"release" in line:
                    self.violations.append(f"the watch at {self.node.node_id} was rejected: {line!r}")
                return
            for event in result.get("events", []):
                self._take(Change.of(event["kv"]))

    def _take(self, change: Change) -> None:
        if change.revision != self.revision + 1:
            self.violations.append(
                f"the watch at {self.node.node_id} got revision {change.revision} after {self.revision}"
            )
        self.changes.append(change)
        self.revision = change.revision
