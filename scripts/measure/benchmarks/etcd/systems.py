"""The two systems: three nodes each, on a fresh directory, with their default settings."""

import json
import time
from pathlib import Path

from testbed import children
from testbed.client import Client, NoAnswer, NotSent
from testbed.cluster import Cluster
from testbed.node import NodeFailure
from testbed.ports import LOOPBACK, free_ports
from testbed.programs import Programs

from .processes import find

START_SECONDS = 30.0


class Raftd:
    """Started on entry to a `with`, stopped on exit."""

    name = "raftd"

    def __init__(self, programs: Programs, folder: Path):
        self._cluster = Cluster.on_free_ports(programs, folder)

    def __enter__(self) -> "Raftd":
        self._cluster.start()
        self.pids = [node.process.pid for node in self._cluster.nodes]
        self.leader = self._cluster.wait_leader()
        self.leader_port = self.leader.client_port
        return self

    def __exit__(self, *_: object) -> None:
        self._cluster.stop()


class Etcd:
    """Started on entry to a `with`, stopped on exit."""

    name = "etcd"

    def __init__(self, folder: Path):
        self._folder = folder
        ports = free_ports(6)
        self._client_ports, self._peer_ports = ports[:3], ports[3:]
        self._processes: list[children.Child] = []

    def __enter__(self) -> "Etcd":
        members = [f"node{number}=http://{LOOPBACK}:{port}" for number, port in enumerate(self._peer_ports, 1)]
        for member, port in zip(members, self._client_ports, strict=True):
            name, peer_url = member.split("=")
            command = [
                find("etcd"),
                f"--name={name}",
                f"--data-dir={self._folder / name}",
                f"--listen-client-urls=http://{LOOPBACK}:{port}",
                f"--advertise-client-urls=http://{LOOPBACK}:{port}",
                f"--listen-peer-urls={peer_url}",
                f"--initial-advertise-peer-urls={peer_url}",
                f"--initial-cluster={','.join(members)}",
                "--logger=zap",
                "--log-level=error",
            ]
            self._processes.append(children.start(command, self._folder / f"{name}.log"))
        self.pids = [process.pid for process in self._processes]
        self.leader_port = self._wait_leader()
        return self

    def __exit__(self, *_: object) -> None:
        children.stop(*self._processes)

    def _wait_leader(self) -> int:
        """The client port of the node that leads."""
        deadline = time.monotonic() + START_SECONDS
        while time.monotonic() < deadline:
            for port in self._client_ports:
                status = self._status(port)
                if status is not None and status.get("leader") == status["header"]["member_id"]:
                    return port
            time.sleep(0.05)
        raise NodeFailure(f"etcd has no leader; see the logs in {self._folder}")

    def _status(self, port: int) -> dict | None:
        try:
            with Client(port, timeout=10) as client:
                answer = client.request("POST", "/v3/maintenance/status", b"{}")
        except (NotSent, NoAnswer):
            return None
        return json.loads(answer.body) if answer.status == 200 else None


def framed(fields: bytes) -> bytes:
    """A message as gRPC frames it: not compressed, four bytes of length."""
    return bytes(1) + len(fields).to_bytes(4, "big") + fields


def field(number: int, value: bytes) -> bytes:
    """Protocol Buffers: number and kind, the length in groups of seven bits, the value."""
    length = len(value)
    size = bytes([length]) if length < 128 else bytes([length & 127 | 128, length >> 7])
    return bytes([number << 3 | 2]) + size + value
