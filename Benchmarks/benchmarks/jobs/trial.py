"""One run of a contender, and the servers that it needs."""

import json
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import asdict, dataclass
from pathlib import Path
from subprocess import PIPE
from typing import Any
from uuid import uuid4

from testbed import children
from testbed.cluster import Cluster
from testbed.node import NodeFailure
from testbed.ports import LOOPBACK
from testbed.programs import REPOSITORY
from testbed.running import fresh_folder
from testbed.timings import HANG_SECONDS

from benchmarks.peers.nats_system import NatsSystem, request
from benchmarks.peers.raftd_system import RaftdSystem

LANGUAGES = ["Python", "JavaScript"]
SCRIPT = Path(__file__).with_name("contender.py")
BATCH = 1000
"""The most jobs that raftd adds in one request."""


@dataclass(frozen=True)
class Load:
    jobs: int
    """Those that are measured, after the warm-up."""
    warm_up: int
    backlog: int = 0
    """The jobs that wait when the workers start. Without any, one is added 10 to 20 ms after the last has started."""
    workers: int = 1
    """All are in one process, each with its own client."""
    concurrency: int = 16
    system: str = "raftd"
    setting: int = 0
    """A peer's parameter, as contender.py describes it."""


@dataclass(frozen=True)
class Contender:
    command: list[str | Path]
    urls: list[str]
    nodes: RaftdSystem | None = None

    @classmethod
    def of_raftd(cls, nodes: RaftdSystem, language: str) -> "Contender":
        """The client is given the leader first."""
        leader = nodes.cluster.wait_leader()
        urls = [node.url for node in sorted(nodes.cluster.nodes, key=lambda node: node is not leader)]
        return cls(worker_command(language), urls, nodes)

    def measure(self, load: Load) -> dict[str, Any]:
        with self.working(load) as figures:
            return figures

    @contextmanager
    def working(self, load: Load) -> Iterator[dict[str, Any]]:
        """Yields the figures while the workers still run. CPU times and log entries are those of one job."""
        queue = uuid4().hex
        if self.nodes and load.backlog:
            fill(self.nodes, queue, load.backlog)
        argument = json.dumps(asdict(load) | {"urls": self.urls, "queue": queue})
        with children.start([*self.command, argument], stdin=PIPE, stdout=PIPE) as process:
            assert process.stdout
            process.stdout.readline()
            before = self._counters()
            line = process.stdout.readline()
            used = {name: (value - before[name]) / load.jobs for name, value in self._counters().items()}
            if line:
                result = json.loads(line)
                yield used | {
                    "rate": load.jobs / result["seconds"],
                    "workers_us": 1e6 * result["cpu"] / load.jobs,
                    "delays_ms": [round(1000 * each, 2) for each in result["delays"]],
                }
        if process.returncode != 0:
            raise NodeFailure(f"the contender ended with status {process.returncode}: {load}")

    def _counters(self) -> dict[str, float]:
        if not self.nodes:
            return {}
        return {"nodes_us": 1e6 * self.nodes.cpu_seconds(), "entries": commit_index(self.nodes.cluster)}


def worker_command(language: str) -> list[str | Path]:
    if language == "Python":
        return ["env", f"PYTHONPATH={REPOSITORY}/clients/python/src", sys.executable, SCRIPT]
    return ["node", SCRIPT.with_suffix(".js"), (REPOSITORY / "clients/javascript/src/index.js").as_uri()]


def commit_index(cluster: Cluster) -> int:
    return max(node.get("/raft/status").json()["commit_index"] for node in cluster.nodes)


def fill(nodes: RaftdSystem, queue: str, count: int) -> None:
    """Returns when the nodes are quiet again, since a snapshot of these writes is no cost of running the jobs."""
    leader = nodes.cluster.wait_leader()
    with leader.client(leader.client_port, HANG_SECONDS) as client:
        for added in range(0, count, BATCH):
            jobs = [{"id": uuid4().hex, "data": {}} for _ in range(min(BATCH, count - added))]
            body = json.dumps({"jobs": jobs}).encode()
            answer = client.request("POST", f"/v1/queues/{queue}/jobs", body, {"Content-Type": "application/json"})
            if answer.status != 200:
                raise NodeFailure(f"adding jobs failed with status {answer.status}: {answer.json()}")

    def is_quiet() -> bool:
        before = nodes.cpu_seconds()
        time.sleep(0.1)
        return nodes.cpu_seconds() - before < 0.01

    nodes.cluster.wait_for("the nodes to be quiet", is_quiet)


@contextmanager
def raftd_nodes(binary: Path) -> Iterator[RaftdSystem]:
    nodes = RaftdSystem(binary, fresh_folder("jobs"))
    with nodes.running():
        nodes.wait_leader()
        yield nodes


@contextmanager
def nats_queue(binary: Path) -> Iterator[str]:
    """The address of the node that leads both a new work queue and its consumer, which has three replicas too."""
    nodes = NatsSystem(binary, fresh_folder("jobs"), "jobs")
    with nodes.running():
        leader = nodes.wait_leader()
        port = nodes.client_ports[leader]

        def call(operation: str, **body: object) -> dict[str, Any]:
            return request(port, f"$JS.API.CONSUMER.{operation}.jobs.workers", json.dumps(body))

        for _ in range(100):
            # The API does not reply during an election.
            with suppress(OSError):
                consumer = call(
                    "CREATE", stream_name="jobs", config={"durable_name": "workers", "ack_policy": "explicit"}
                )
                if consumer.get("cluster", {}).get("leader") == f"node{leader}":
                    break
                call("LEADER.STEPDOWN", placement={"preferred": f"node{leader}"})
            time.sleep(0.1)
        else:
            raise NodeFailure("the stream's leader did not become the consumer's")
        yield f"nats://{LOOPBACK}:{port}"
