"""raftd and etcd on the hosts of a network. Both serve etcd's JSON gateway."""

import json
import random
import shutil
from abc import ABC, abstractmethod
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from testbed.children import Child
from testbed.client import Answer, Client, NoAnswer, NotSent
from testbed.etcd_server import EtcdServer, to_json
from testbed.links import CLIENT_PORT, CLUSTER_PORT, Network
from testbed.node import Node, Site
from testbed.polling import wait_for
from testbed.programs import Programs

Member = Node | EtcdServer
HANG_SECONDS = 60.0
JSON = {"Content-Type": "application/json"}


def connect(site: Site, timeout: float = HANG_SECONDS) -> Client:
    return Client(CLIENT_PORT, timeout, site.host)


def put_request(key: str, value: bytes) -> bytes:
    return to_json({"key": key.encode(), "value": value}).encode()


def put(client: Client, request: bytes) -> Answer:
    return client.request("POST", "/v3/kv/put", request)


def try_call(site: Site, path: str, timeout: float = 2.0, **fields: Any) -> dict[str, Any] | None:
    """One request on its own connection; None if it fails."""
    try:
        with connect(site, timeout) as client:
            answer = client.request("POST", f"/v3/{path}", to_json(fields).encode())
    except (NotSent, NoAnswer):
        return None
    return answer.json() if answer.status == 200 else None


def serves_reads(site: Site) -> bool:
    """A linearizable read succeeds, so the member has applied all earlier writes."""
    return try_call(site, "kv/range", key=b"absent") is not None


class Store(ABC):
    """A cluster with a member on each host. The exit from a `with` kills them, and removes all but their logs."""

    def __init__(self, network: Network, folder: Path, members: Sequence[Member]):
        self.network = network
        self.sites = network.sites
        self._folder = folder
        self._members = dict(zip(self.sites, members, strict=True))
        self._running: set[Site] = set()

    def __enter__(self) -> "Store":
        return self

    def __exit__(self, *_: object) -> None:
        for site in list(self._running):
            self.kill(site)
        for path in self._folder.iterdir():
            if path.is_dir():
                shutil.rmtree(path)

    def form(self) -> None:
        for site in self.sites:
            self.start(site)
        self.wait_roles()

    def start(self, site: Site) -> None:
        self._launch(site)
        self._running.add(site)

    def kill(self, site: Site) -> None:
        self._members[site].kill()
        self._running.remove(site)

    def process(self, site: Site) -> Child:
        return self._members[site].process

    def wait_roles(self) -> tuple[Site, list[Site]]:
        """The leader and the followers, once all members agree on them and serve reads."""
        leader = wait_for("all members to follow one leader", self._agreed_leader)
        return leader, [site for site in self.sites if site != leader]

    @abstractmethod
    def term(self, site: Site) -> int: ...

    @abstractmethod
    def message_request(self, size: int) -> tuple[str, bytes, dict[str, str]]:
        """The path, body and headers of a POST that stores `size` random bytes, and may be retried."""

    @abstractmethod
    def _launch(self, site: Site) -> None: ...

    def _agreed_leader(self) -> Site | None:
        statuses = {site: status for site in self.sites if (status := try_call(site, "maintenance/status"))}
        leaders = {status.get("leader") for status in statuses.values()}
        members = {status["header"].get("member_id"): site for site, status in statuses.items()}
        if len(statuses) < len(self.sites) or len(leaders) > 1 or None in leaders:
            return None
        return members.get(leaders.pop()) if all(map(serves_reads, self.sites)) else None


class Raftd(Store):
    """With its default settings."""

    def __init__(
        self, network: Network, folder: Path, programs: Programs, has_tls: bool, data: list[Path] | None = None
    ):
        self._cluster = network.cluster(programs, folder, has_tls=has_tls, folders=data)
        self._nodes = {node.site: node for node in self._cluster.nodes}
        super().__init__(network, folder, self._cluster.nodes)

    def form(self) -> None:
        super().form()
        self._cluster.wait_ready(timeout=60)

    def term(self, site: Site) -> int:
        return self._nodes[site].get("/raft/status").json()["term"]

    def message_request(self, size: int) -> tuple[str, bytes, dict[str, str]]:
        body = json.dumps({"append": [{"data": random.randbytes(size // 2).hex()}]}).encode()
        return "/v1/sessions/chat", body, JSON | {"Idempotency-Key": "message"}

    def _launch(self, site: Site) -> None:
        self._nodes[site].start()


class Etcd(Store):
    """With its default settings, except that it accepts requests as large as raftd does."""

    def __init__(self, network: Network, folder: Path, binary: Path, has_tls: bool, data: list[Path] | None = None):
        folder.mkdir(parents=True)
        self._flags = [f"--max-request-bytes={8 << 20}", *(["--peer-auto-tls"] if has_tls else [])]
        self._servers = {
            site: EtcdServer(
                data[number - 1] if data else folder / f"node{number}",
                CLIENT_PORT,
                CLUSTER_PORT,
                peer_scheme="https" if has_tls else "http",
                binary=str(binary),
                site=site,
            )
            for number, site in enumerate(network.sites, 1)
        }
        super().__init__(network, folder, list(self._servers.values()))

    def term(self, site: Site) -> int:
        return int(wait_for("etcd's status", lambda: try_call(site, "maintenance/status"))["raftTerm"])

    def message_request(self, size: int) -> tuple[str, bytes, dict[str, str]]:
        return "/v3/kv/put", put_request("message", random.randbytes(size)), JSON

    def _launch(self, site: Site) -> None:
        self._servers[site].start(*self._flags, members=list(self._servers.values()))
