"""The judge's workers: processes that reach the nodes through proxies, which lose responses at random."""

import json
import os
import signal
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from random import Random
from typing import Any, Self, TypeVar
from uuid import uuid4

from raftd import Client
from testbed import children
from testbed.cluster import Cluster
from testbed.programs import REPOSITORY
from testbed.proxy import Fault, Proxy

T = TypeVar("T")

KINDS = ["asyncio", "blocking", "javascript"]
LEASE_TTL = 3
ATTEMPTS = 3
BACKOFF = 0.2
MEAN_BYTES_PER_CONNECTION = 20_000


class Violation(AssertionError):
    def __init__(self, rule: int, problem: str):
        super().__init__(f"rule {rule}: {problem}")


def require(condition: object, rule: int, problem: str) -> None:
    if not condition:
        raise Violation(rule, problem)


class Fleet(ExitStack):
    """A new queue with its workers. `clients` is the folder of the sources that they run."""

    def __init__(self, cluster: Cluster, folder: Path, random: Random, clients: Path = REPOSITORY / "clients"):
        super().__init__()
        self.cluster = cluster
        self.random = random
        self.patience = 180.0
        self.client = self.enter_context(Client(*(node.url for node in cluster.nodes), timeout=50))
        self.queue = self.client.queue(uuid4().hex)
        self.workers: dict[children.Child, tuple[str, dict[str, Any]]] = {}
        """With their kind and settings. One that is killed is replaced."""
        self._folder = folder
        self._clients = clients
        self._started: list[children.Child] = []
        cuts = Random(random.random())

        def cut() -> Fault:
            return Fault("cut", int(cuts.expovariate(1 / MEAN_BYTES_PER_CONNECTION)), "response")

        self.proxies = [self.enter_context(Proxy(node.client_port, cut)) for node in cluster.nodes]
        (folder / "journal").touch()
        self.callback(lambda: children.kill(*self._started))

    def __enter__(self) -> Self:
        return self

    def spawn(self, kind: str, settings: dict[str, Any]) -> children.Child:
        here = Path(__file__).parent
        command: list[str | Path] = [sys.executable, here / "worker.py", kind]
        if kind == "javascript":
            command = ["node", here / "worker.mjs", self._clients / "javascript/src/index.js"]
        command += [self._folder, self.queue.name, json.dumps(settings), *(proxy.url for proxy in self.proxies)]
        variables = os.environ | {"PYTHONPATH": str(self._clients / "python/src")}
        self._started.append(child := children.start(command, self._folder / "workers.log", env=variables))
        return child

    def start(self, kind: str, **settings: Any) -> children.Child:
        settings = {"concurrency": 8, "attempts": ATTEMPTS, "lease_ttl": LEASE_TTL, "backoff": BACKOFF} | settings
        self.workers[worker := self.spawn(kind, settings)] = (kind, settings)
        return worker

    def stop(self, worker: children.Child) -> None:
        """Does not wait for its exit."""
        self.until(4, "a worker to start", lambda: self.events("ready", pid=worker.pid) or worker.poll())
        if self.workers.pop(worker, None):
            worker.terminate()

    def release(self, *jobs: str) -> None:
        for job in jobs:
            (self._folder / f"release-{job}").touch()

    def events(self, event: str | None = None, **facts: object) -> list[dict[str, Any]]:
        """In the order in which they happened."""
        wanted = facts if event is None else facts | {"event": event}
        lines = (self._folder / "journal").read_text().split("\n")[:-1]
        return [each for each in map(json.loads, lines) if wanted.items() <= each.items()]

    def is_drained(self) -> bool:
        stats = self.queue.stats()
        return not (stats.waiting or stats.delayed or stats.running)

    def until(self, rule: int, what: str, probe: Callable[[], T | None]) -> T:
        deadline = time.monotonic() + self.patience
        while not (result := probe()):
            require(time.monotonic() < deadline, rule, f"waited in vain for {what}")
            self.supervise()
            time.sleep(0.1)
        return result

    def supervise(self) -> None:
        for worker in self._started:
            assert worker.poll() in (None, 0, -signal.SIGKILL), "a worker has failed"
            if worker.returncode is not None and worker in self.workers:
                assert worker.returncode != 0, "a worker has stopped by itself"
                kind, settings = self.workers.pop(worker)
                self.start(kind, **settings)

    def kill_leader(self) -> None:
        leader = self.cluster.wait_leader()
        leader.kill()
        self.cluster.wait_leader()
        self.cluster.start([leader], timeout=120)

    def outage(self, probe: Callable[[], object]) -> None:
        """All nodes are down until the probe succeeds."""
        for node in self.cluster.nodes:
            node.kill()
        try:
            self.until(1, "handlers to be cancelled in an outage", probe)
        finally:
            self.cluster.start(timeout=120)
