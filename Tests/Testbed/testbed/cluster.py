"""Nodes on loopback."""

import shutil
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeVar

from .node import Node, NodeFailure, Site
from .ports import free_ports, is_free
from .programs import Programs

T = TypeVar("T")


class Cluster:
    """Started on entry to a `with`, stopped on exit."""

    poll_seconds = 0.01

    def __init__(
        self,
        programs: Programs,
        data: Path,
        cluster_ports: list[int],
        client_ports: list[int],
        extra: list[str] | None = None,
        founders: int | None = None,
        is_nameless: bool = False,
        folders: list[Path] | None = None,
        sites: list[Site] | None = None,
        transport: str = "http",
        authorities: Path | None = None,
    ):
        """`extra` are further flags of every node. The first `founders` nodes, all without it, know each other from the
        start, `is_nameless` by address only; the others are started with --join. `folders` and `sites` have one for
        each. `transport` is how they speak MCP: `http` or `sse`. `authorities` are the certificates that clients
        trust, if ports speak TLS now or later."""
        self.programs = programs
        self.data = data
        data.mkdir(parents=True, exist_ok=True)
        ids = [f"node{number}" for number in range(1, len(cluster_ports) + 1)]
        founders = len(ids) if founders is None else founders
        sites = sites or [Site()] * len(ids)
        listed = [site.peer_address or f"{site.host}:{port}" for site, port in zip(sites, cluster_ports, strict=True)]
        named = [f"{node_id}@{address}" for node_id, address in zip(ids, listed, strict=True)]
        peers = (listed if is_nameless else named)[:founders]
        self.nodes = []
        for number, node_id in enumerate(ids):
            folder = folders[number] if folders else data
            others = peers[:number] + peers[number + 1 :] if number < founders else []
            arguments = [
                str(programs.raftd),
                f"--node-id={node_id}",
                f"--cluster-port={cluster_ports[number]}",
                f"--cluster-host={sites[number].host}",
                f"--advertise-addr={listed[number]}",
                f"--{transport}-port={client_ports[number]}",
                f"--http-host={sites[number].host}",
                f"--session-db-path={folder}",
                *(extra or []),
            ]
            self.nodes.append(
                Node(
                    node_id,
                    cluster_ports[number],
                    client_ports[number],
                    arguments,
                    folder,
                    data / f"{node_id}.log",
                    sites[number],
                    others,
                    authorities,
                )
            )

    @classmethod
    def on_free_ports(
        cls, programs: Programs, data: Path, extra: list[str] | None = None, count: int = 3, **more: Any
    ) -> "Cluster":
        ports = free_ports(2 * count)
        return cls(programs, data, ports[:count], ports[count:], extra, **more)

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(self, _kind: object, error: object, _traceback: object) -> None:
        # The nodes' logs are on the same disk, and may lack this cause.
        if isinstance(error, NodeFailure) and self.data.exists() and shutil.disk_usage(self.data).free < 16 << 20:
            error.args = (f"{error}\nThe disk is full at {self.data}: free some space, or use another folder.",)
        self.stop()

    @property
    def occupied_ports(self) -> list[int]:
        ports = [port for node in self.nodes for port in (node.cluster_port, node.client_port)]
        return [port for port in ports if not is_free(port)]

    @property
    def endpoints(self) -> str:
        return ",".join(node.cluster_address for node in self.nodes)

    @property
    def disorder(self) -> list[str]:
        """The nodes that ended otherwise than in order."""
        ended = [node for node in self.nodes if node.was_started and node.process.poll()]
        return [f"{node.node_id} ended with {node.process.returncode}, see {node.log}" for node in ended]

    @property
    def running(self) -> list[Node]:
        return [node for node in self.nodes if node.is_running]

    @property
    def processor_seconds(self) -> float:
        return sum(node.processor_seconds for node in self.running)

    @property
    def term(self) -> int:
        """Of the leader, once there is one."""
        return self.wait_leader().get("/raft/status").json()["term"]

    def start(self, nodes: list[Node] | None = None, timeout: float = 30.0) -> None:
        """All nodes, or these, until each is ready."""
        for node in nodes or self.nodes:
            node.start()
        self.wait_ready(nodes, timeout)

    def restart(self, node: Node, raftd: Path | None = None, timeout: float = 30.0) -> None:
        """Stops the node in order and starts it with its arguments, or with another program, until all are ready."""
        node.stop()
        if disorder := self.disorder:
            raise NodeFailure("; ".join(disorder))
        if raftd is not None:
            node.arguments[0] = str(raftd)
        node.start()
        self.wait_ready(timeout=timeout)

    def stop(self) -> None:
        """All nodes at once by SIGTERM."""
        running = self.running
        for node in running:
            node.ask_to_stop()
        for node in running:
            node.wait_stopped()

    def wait_for(self, what: str, condition: Callable[[], T | None], timeout: float = 30.0) -> T:
        """Asks again and again, since nodes do not call back. Raises NodeFailure when time runs out or a node ends that
        should run."""
        deadline = time.monotonic() + timeout
        while time.monotonic() < deadline:
            if result := condition():
                return result
            for node in self.nodes:
                if node.is_expected:
                    node.check_running()
            time.sleep(self.poll_seconds)
        words = "\n".join(f"{node.node_id}: {node.last_words(2)}" for node in self.nodes if node.was_started)
        raise NodeFailure(f"waited {timeout:.0f} s in vain for {what}; the logs end so:\n{words}")

    def wait_ready(self, nodes: list[Node] | None = None, timeout: float = 30.0) -> None:
        for node in nodes or self.nodes:
            self._wait_ready(node, timeout)

    def _wait_ready(self, node: Node, timeout: float) -> None:
        self.wait_for(f"{node.node_id} to be ready", lambda: node.is_ready, timeout)

    def wait_leader(self, nodes: list[Node] | None = None, timeout: float = 30.0) -> Node:
        """The leader that all running nodes, or these, agree on."""
        return self.wait_for("one leader", lambda: self._leader(nodes or self.running), timeout)

    def _leader(self, nodes: list[Node]) -> Node | None:
        statuses = [status for node in nodes if (status := node.status())]
        if len(statuses) < len(nodes) or len({(status["leader_id"], status["term"]) for status in statuses}) != 1:
            return None
        return next((node for node in self.nodes if node.node_id == statuses[0]["leader_id"] and node.is_running), None)

    def wait_caught_up(self, nodes: list[Node] | None = None, timeout: float = 60.0) -> int:
        """Waits until all nodes, or these, have applied all that any of them has logged; the index. Only without
        load."""
        return self.wait_for("all nodes to hold the same", lambda: self._common_index(nodes or self.nodes), timeout)

    def _common_index(self, nodes: list[Node]) -> int | None:
        statuses = [status for node in nodes if (status := node.status())]
        if len(statuses) < len(nodes):
            return None
        indexes = {status[name] for status in statuses for name in ("commit_index", "last_applied", "log_length")}
        return indexes.pop() if len(indexes) == 1 else None

    def status_table(self) -> str:
        command = [str(self.programs.raftctl), "status", "--endpoints", self.endpoints]
        # Its exit status tells whether the cluster is well.
        return subprocess.run(command, check=False, stdout=subprocess.PIPE, text=True).stdout.rstrip()
