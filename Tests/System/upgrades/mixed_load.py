"""Load through etcd's API and uploads of heap contents, with a client and a watch at every node."""

import random
import threading
from collections.abc import Callable
from functools import partial
from hashlib import sha256
from typing import Any

from testbed.client import Answer, Client, NoAnswer, NotSent
from testbed.cluster import Cluster
from testbed.etcd_server import call, every_key, to_json
from testbed.node import Node
from testbed.recorder import Background

from .etcd_watcher import Change, EtcdWatcher

LEASE, LEASE_SECONDS, LEASED_KEY = 7, 15, b"etcd/leased"
LARGEST_UPLOAD = 300_000


class Failed(Exception):
    """A request was not acknowledged. A write may still have happened."""


class MixedClient:
    """Makes rounds of a put, a transaction, a keep-alive and an upload, all through one node."""

    def __init__(self, node: Node, seed: int):
        self.node = node
        self.connection = Client(node.client_port, timeout=30, host=node.site.host)
        self.random = random.Random(f"{seed}/{node.node_id}")
        self.begun = 0
        self.completed = 0
        """The number of the last round in which every request was acknowledged."""
        self.writes: list[Change] = []
        """Those that were acknowledged."""
        self.uploads: dict[str, bytes] = {}
        """The SHA-256 of each acknowledged upload, by path."""
        self.counter = Change(0, f"etcd/{node.node_id}/counter".encode(), b"0")
        self.counter_may_be_ahead = False
        self.violations: list[str] = []

    def run(self, stopping: threading.Event) -> None:
        with self.connection:
            while not stopping.wait(0.05):
                self.begun += 1
                # Each is tried even if another fails, so that every rejection is seen.
                outcomes = [self._try(step) for step in (self._put, self._increment, self._keep_alive, self._upload)]
                if all(outcomes):
                    self.completed = self.begun

    def _try(self, step: Callable[[], None]) -> bool:
        try:
            step()
        except Failed:
            return False
        return True

    def _put(self) -> None:
        key, value = f"etcd/{self.node.node_id}/{self.begun}".encode(), self.random.randbytes(8).hex().encode()
        response = self._call("kv/put", key=key, value=value)
        self.writes.append(Change(int(response["header"]["revision"]), key, value))

    def _increment(self) -> None:
        """Nobody else writes the counter, so the compare fails only after an increment of unknown outcome."""
        key, value = self.counter.key, b"%d" % (int(self.counter.value) + 1)
        may_fail = self.counter_may_be_ahead
        self.counter_may_be_ahead = True
        response = self._call(
            "kv/txn",
            compare=[{"key": key, "target": "MOD", "result": "EQUAL", "mod_revision": self.counter.revision}],
            success=[{"request_put": {"key": key, "value": value}}],
            failure=[{"request_range": {"key": key}}],
        )
        self.counter_may_be_ahead = False
        if response.get("succeeded"):
            self.counter = Change(int(response["header"]["revision"]), key, value)
            self.writes.append(self.counter)
            return
        found = [Change.of(pair) for pair in response["responses"][0]["response_range"].get("kvs", [])]
        if not may_fail or [change.value for change in found] != [value]:
            self.violations.append(f"a transaction expected {self.counter} and found {found}")
        self.counter = found[0] if found else Change(0, key, b"0")

    def _keep_alive(self) -> None:
        response = self._call("lease/keepalive", ID=LEASE)
        if "result" not in response:
            # The gateway reports the error of a stream in the body.
            raise self._failure("lease/keepalive", 503, str(response))
        if int(response["result"].get("TTL", 0)) != LEASE_SECONDS:
            self.violations.append(f"a keep-alive at {self.node.node_id} got {response}")

    def _upload(self) -> None:
        path = f"/v1/heaps/{self.node.node_id}-{self.begun}"
        contents = self.random.randbytes(self.random.randrange(LARGEST_UPLOAD))
        self._request("PUT", path, contents)
        self.uploads[path] = sha256(contents).digest()

    def _call(self, method: str, **fields: Any) -> dict[str, Any]:
        return self._request("POST", f"/v3/{method}", to_json(fields).encode()).json()

    def _request(self, method: str, path: str, body: bytes) -> Answer:
        try:
            answer = self.connection.request(method, path, body)
        except (NotSent, NoAnswer) as error:
            raise Failed(type(error).__name__) from None
        if answer.status not in (200, 201):
            raise self._failure(path, answer.status, answer.text)
        return answer

    def _failure(self, path: str, status: int, text: str) -> Failed:
        """A restart explains 503 and 504, unless the response asks for an upgrade."""
        if status not in (503, 504) or "upgrade" in text:
            self.violations.append(f"{self.node.node_id} rejected {path}: {status} {text}")
        return Failed(status)


class MixedLoad:
    """All clients and watchers, each on a thread. They run inside a `with`."""

    def __init__(self, cluster: Cluster, seed: int):
        self.cluster = cluster
        first = cluster.nodes[0]
        self.call = partial(call, first.client_port, host=first.site.host)
        self.call("lease/grant", ID=LEASE, TTL=LEASE_SECONDS)
        revision = int(self.call("kv/put", key=LEASED_KEY, lease=LEASE)["header"]["revision"])
        self.clients = [MixedClient(node, seed) for node in cluster.nodes]
        self.watchers = [EtcdWatcher(node, revision) for node in cluster.nodes]
        self._writing = Background()
        self._writing.jobs = [partial(client.run, self._writing.stopping) for client in self.clients]
        self._watching = Background()
        self._watching.jobs = [partial(watcher.run, self._watching.stopping) for watcher in self.watchers]

    def __enter__(self) -> "MixedLoad":
        self._writing.start()
        self._watching.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._watching.stopping.set()
        self._writing.stop()

    @property
    def violations(self) -> list[str]:
        """What clients and watchers have seen so far."""
        of_clients = [text for client in self.clients for text in client.violations]
        return of_clients + [text for watcher in self.watchers for text in watcher.violations]

    def wait_served(self, phase: str) -> None:
        """Until every node has served a new round and its watch has caught up, or there is a violation."""
        begun = {client: client.begun for client in self.clients}
        self.cluster.wait_for(
            f"every node to serve etcd's API and uploads {phase}",
            lambda: self.violations or all(client.completed > number for client, number in begun.items()),
        )
        self._wait_watched(max((write.revision for each in self.clients for write in each.writes[-1:]), default=0))

    def _wait_watched(self, revision: int) -> None:
        self.cluster.wait_for(
            f"every watch to reach revision {revision}",
            lambda: self.violations or all(watcher.revision >= revision for watcher in self.watchers),
        )

    def finish(self) -> list[str]:
        """Call it when all other load has stopped. Checks every node, and deletes its keys; the violations."""
        self._writing.stop()
        self._keep_alive()
        self.cluster.wait_caught_up()
        self._wait_watched(int(self.call("kv/range", key=LEASED_KEY)["header"]["revision"]))
        self._watching.stopping.set()
        violations = [text for node in self.cluster.nodes for text in self._lost_keys(node)]
        self.call("kv/deleterange", key=b"etcd/", range_end=b"etcd0")
        self._watching.stop()
        violations += [text for node in self.cluster.nodes for text in self._lost_uploads(node)]
        writes = {write for client in self.clients for write in client.writes}
        for watcher in self.watchers:
            missed = sorted(writes.difference(watcher.changes))
            violations += [f"the watch at {watcher.node.node_id} missed {write}" for write in missed]
            if watcher.changes != self.watchers[0].changes:
                violations.append(f"the watches at {watcher.node.node_id} and {self.cluster.nodes[0].node_id} differ")
        return self.violations + violations

    def _keep_alive(self) -> None:
        """In place of the clients, once they have stopped."""
        self.call("lease/keepalive", ID=LEASE)

    def _lost_keys(self, node: Node) -> list[str]:
        self._keep_alive()
        pairs = list(every_key(node.client_port, host=node.site.host))
        held = {change.key: change for change in map(Change.of, pairs)}
        expected = {write.key: write for client in self.clients for write in client.writes}
        for client in self.clients:
            expected[client.counter.key] = client.counter
            found = held.get(client.counter.key)
            if found and client.counter_may_be_ahead and int(found.value) == int(client.counter.value) + 1:
                expected[found.key] = found
        lost = [
            f"{node.node_id} holds {held.get(key)}, not {write}"
            for key, write in expected.items()
            if held.get(key) != write
        ]
        if [Change.of(pair).key for pair in pairs if pair.get("lease") == str(LEASE)] != [LEASED_KEY]:
            lost.append(f"{node.node_id} lacks the key of the lease")
        return lost

    def _lost_uploads(self, node: Node) -> list[str]:
        uploads = {path: digest for client in self.clients for path, digest in client.uploads.items()}
        with node.client(node.client_port, 30) as connection:
            lost = [path for path, digest in uploads.items() if sha256(connection.get(path).body).digest() != digest]
        return [f"{node.node_id} does not serve the upload {path}" for path in lost]
