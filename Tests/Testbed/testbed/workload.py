"""Writes of every kind, and a model of what the cluster has acknowledged."""

import base64
import json
import random
import time
import uuid
from collections.abc import Iterator
from dataclasses import dataclass, field

from .client import Access, Answer, Client, NoAnswer, NotSent
from .node import Node, NodeFailure
from .recorder import Recorder

RETRY_SECONDS = 120.0
LEASE_SECONDS = 3600
HEAP_SIZES = [1, 100, 4096, 70_000, 70_000, 3_000_000]
"""The last has several chunks."""


class Connection:
    """Retries a request on the next node until it has a definite result."""

    def __init__(self, nodes: list[Node], access: Access):
        self._clients = [Client(node.client_port, 30, node.site.host, access) for node in nodes]

    def send(self, method: str, path: str, body: bytes | dict | None = None) -> Answer:
        """Raises NodeFailure unless the result is a success or 404."""
        headers = {"Content-Type": "application/json"} if isinstance(body, dict) else {}
        if method != "GET" and path.startswith("/v1/"):
            headers["Idempotency-Key"] = uuid.uuid4().hex
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        deadline = time.monotonic() + RETRY_SECONDS
        while True:
            try:
                answer = self._clients[0].request(method, path, data, headers)
                if answer.status < 300 or (answer.status == 404 and method == "GET"):
                    return answer
                problem, is_final = f"{answer.status} {answer.text}", answer.status < 500
            except (NotSent, NoAnswer) as error:
                problem, is_final = str(error), False
            if is_final or time.monotonic() > deadline:
                raise NodeFailure(f"{method} {path}: {problem}")
            self._clients.append(self._clients.pop(0))
            time.sleep(0.05)

    def read(self, path: str) -> bytes | None:
        answer = self.send("GET", path)
        return None if answer.status == 404 else answer.body


@dataclass
class Model:
    values: dict[str, bytes | None] = field(default_factory=dict)
    """Keys and heaps by their paths; None if deleted."""
    sessions: dict[str, list[str]] = field(default_factory=dict)
    leases: dict[str, tuple[str, int]] = field(default_factory=dict)
    """Owner and token."""
    etcd: dict[str, str] = field(default_factory=dict)
    """Keys and values in Base64."""

    def write(self, connection: Connection, number: int, chance: random.Random) -> None:
        """One round, which adds new items, and overwrites and deletes those of earlier rounds."""
        for name in [f"shared/{index}" for index in range(5)] + [f"round{number}/{index}" for index in range(10)]:
            self._put(connection, f"/v1/kv/{name}", chance.randbytes(chance.randrange(2000)))
        for index, size in enumerate(HEAP_SIZES):
            self._put(connection, f"/v1/heaps/overwritten{index}", chance.randbytes(size))
        for name in ("kept", "deleted"):
            self._put(connection, f"/v1/heaps/{name}{number}", chance.randbytes(50_000))
        for path in (f"/v1/kv/round{number - 1}/0", f"/v1/heaps/deleted{number - 1}") if number > 1 else ():
            connection.send("DELETE", path)
            self.values[path] = None
        for name in ["shared", f"round{number}"] * 3:
            code = f"x = {chance.random()}"
            connection.send("POST", f"/v1/sessions/{name}/entries", {"code": code, "output_heap": f"kept{number}"})
            self.sessions.setdefault(name, []).append(code)
        owner = f"worker{number}"
        granted = connection.send("PUT", f"/v1/leases/task{number}", {"owner": owner, "ttl": LEASE_SECONDS})
        self.leases[f"task{number}"] = (owner, granted.json()["token"])
        for name in ("etcd/shared", f"etcd/round{number}"):
            key, value = (base64.b64encode(data).decode() for data in (name.encode(), chance.randbytes(100)))
            connection.send("POST", "/v3/kv/put", {"key": key, "value": value})
            self.etcd[key] = value

    def differences(self, connection: Connection) -> Iterator[str]:
        for path, value in self.values.items():
            if connection.read(path) != value:
                yield f"{path} differs"
        for name, codes in self.sessions.items():
            log = connection.send("GET", f"/v1/sessions/{name}/entries?fields=index,code").json()
            if [entry["code"] for entry in log.get("entries", [])] != codes:
                yield f"session {name} differs: {log}"
        for name, holder in self.leases.items():
            lease = connection.send("GET", f"/v1/leases/{name}").json()
            if (lease.get("owner"), lease.get("token")) != holder:
                yield f"lease {name} differs: {lease}"
        for key, encoded in self.etcd.items():
            found = connection.send("POST", "/v3/kv/range", {"key": key}).json()
            if [item["value"] for item in found.get("kvs", [])] != [encoded]:
                yield f"etcd's key {key} differs: {found}"

    def _put(self, connection: Connection, path: str, value: bytes) -> None:
        connection.send("PUT", path, value)
        self.values[path] = value


class BackgroundWriter(Recorder):
    """Inside a `with`, repeats a step that adds a key and overwrites one heap."""

    HEAP = "/v1/heaps/busy"

    def __init__(self, connection: Connection):
        super().__init__()
        self._connection = connection
        self._step()
        self.repeating(self._step, pause=0.1)

    def differences(self, connection: Connection, steps: int) -> Iterator[str]:
        """The keys of the first `steps` must exist, and the heap must be of the last of them or a later one."""
        yield from (f"{path} differs" for path in self.lost(connection.read, steps))
        versions = [self._contents(step) for step in range(steps, len(self.acknowledged) + 1)]
        if connection.read(self.HEAP) not in versions:
            yield f"{self.HEAP} has no version from {steps} on"

    def _step(self) -> None:
        began = self.clock()
        step = len(self.acknowledged) + 1
        self._connection.send("PUT", f"/v1/kv/busy/{step}", b"%d" % step)
        self._connection.send("PUT", self.HEAP, self._contents(step))
        self.record(f"/v1/kv/busy/{step}", began, value=b"%d" % step, revision=step)

    @staticmethod
    def _contents(step: int) -> bytes:
        return b"step %d\n" % step * 1000
