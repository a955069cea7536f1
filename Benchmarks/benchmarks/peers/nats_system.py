"""NATS JetStream with one stream of three replicas, and an fsync for every write."""

import json
import socket
from pathlib import Path
from typing import Any
from uuid import uuid4

from testbed import children
from testbed.ports import LOOPBACK, free_ports

from .system import NODES, System

REPLICATED = {"storage": "file", "num_replicas": NODES}
STREAMS: dict[str, dict[str, Any]] = {
    # The stream behind a key-value bucket that keeps one value per key.
    "put": {
        "name": "KV_loadgen",
        "subjects": ["$KV.loadgen.>"],
        "max_msgs_per_subject": 1,
        "discard": "new",
        "deny_delete": True,
        "allow_rollup_hdrs": True,
        "allow_direct": True,
    },
    "append": {"name": "logs", "subjects": ["log.*"]},
    "jobs": {"name": "jobs", "subjects": ["jobs"], "retention": "workqueue"},
}
"""By workload."""


class NatsSystem(System):
    def __init__(self, binary: Path, folder: Path, operation: str):
        super().__init__(binary, folder)
        self._stream = STREAMS[operation] | REPLICATED
        self._names = [f"node{number}" for number in range(NODES)]

    def start(self) -> None:
        self.client_ports = free_ports(NODES)
        routes = [f"{LOOPBACK}:{port}" for port in free_ports(NODES)]
        for name, port, route in zip(self._names, self.client_ports, routes, strict=True):
            settings = {
                "server_name": name,
                "listen": f"{LOOPBACK}:{port}",
                "jetstream": {"store_dir": str(self.folder / name), "sync_interval": "always"},
                "cluster": {"name": "peers", "listen": route, "routes": [f"nats://{each}" for each in routes]},
            }
            file = self.folder / f"{name}.conf"
            file.write_text(json.dumps(settings, indent=1))
            self.processes.append(children.start([self.binary, "--config", file], file.with_suffix(".log")))

    def find_leader(self) -> int | None:
        """The stream's leader. Creates the stream if it is absent."""
        name = self._stream["name"]
        try:
            info = request(self.client_ports[0], f"$JS.API.STREAM.INFO.{name}", "")
            if "error" in info:
                info = request(self.client_ports[0], f"$JS.API.STREAM.CREATE.{name}", json.dumps(self._stream))
        except OSError:
            return None
        cluster = info.get("cluster", {})
        current = [replica for replica in cluster.get("replicas", []) if replica["current"]]
        return self._names.index(cluster["leader"]) if cluster.get("leader") and len(current) == NODES - 1 else None

    def snapshot_indexes(self) -> list[int]:
        # The Raft groups of streams begin with S-, and a snapshot is named snap.TERM.INDEX.
        files = [(self.folder / name).glob("jetstream/$SYS/_js_/S-*/snapshots/snap.*[0-9]") for name in self._names]
        return [max((int(file.suffix[1:]) for file in each), default=0) for each in files]


def request(port: int, subject: str, payload: str) -> dict[str, Any]:
    """One request to the JetStream API. Raises OSError; a cluster without a leader does not reply."""
    inbox = f"_INBOX.{uuid4().hex}"
    commands = ['CONNECT {"verbose":false}', f"SUB {inbox} 1", f"PUB {subject} {inbox} {len(payload)}", payload]
    with socket.create_connection((LOOPBACK, port), timeout=1.0) as connection, connection.makefile("rb") as replies:
        connection.sendall("".join(f"{command}\r\n" for command in commands).encode())
        for line in replies:
            if line.startswith(b"MSG "):
                return json.loads(replies.read(int(line.split()[-1])))
    raise ConnectionError(f"the NATS server on port {port} closed the connection")
