"""`raftd.local()` and the clusters that it returns."""

import atexit
import os
import threading
import time
from asyncio import to_thread
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Self, TypeVar

from .._base.errors import LocalClusterError
from .._client.api import Client
from .._client.api_async import AsyncClient
from . import probes
from .binary import find_server
from .channel import Channel, Status

T = TypeVar("T")

MAX_NODES = 7
POLL_SECONDS = 0.01


def local(
    nodes: int = 1, *, data_dir: str | Path | None = None, flags: Sequence[str] = (), timeout: float = 30.0
) -> "LocalCluster":
    """Starts a cluster of 1 to 7 nodes on free loopback ports, without TLS or authentication. Linux only.

    Use it in `with` or `async with`, or call `close`. The nodes also stop when the program exits or is killed. Their
    data is temporary unless `data_dir` is given; a cluster that is reopened there keeps its data and its endpoints.
    `flags` are passed to every node, and RAFTD_* variables are not. `timeout` limits each wait, in seconds.

    The binary is taken from RAFTD_BIN_DIR, the raftd-server wheel or PATH, in this order. Raises LocalClusterError if
    there is none."""
    if not isinstance(nodes, int) or isinstance(nodes, bool):
        raise TypeError(f"nodes must be an int, not {type(nodes).__name__}")
    if not 1 <= nodes <= MAX_NODES:
        raise ValueError(f"nodes must be between 1 and {MAX_NODES}, not {nodes}")
    if isinstance(flags, str) or not all(isinstance(flag, str) for flag in flags):
        raise TypeError("flags must be a list of str, such as ['--max-value-size', '4MiB']")
    if not timeout > 0:
        raise ValueError(f"timeout must be more than 0 seconds, not {timeout}")
    if data_dir == "":
        raise ValueError("data_dir is empty: name a directory, or pass None for temporary data")
    directory = None if data_dir is None else os.path.abspath(os.path.expanduser(data_dir))
    return LocalCluster(Channel(find_server(), nodes, directory, list(flags)), timeout)


class LocalCluster:
    """The nodes that `raftd.local()` has started, named node1, node2 and so on.

    `with`, or else the first use, waits until all are ready, and raises LocalClusterError if one fails to start.
    `async with` yields an AsyncLocalCluster."""

    def __init__(self, channel: Channel, timeout: float):
        self._channel = channel
        self._timeout = timeout
        self._starting = threading.Lock()
        self._started: tuple[Status, Client] | None = None
        self._async: AsyncLocalCluster | None = None
        # Also keeps the cluster alive for a program that holds only its client.
        atexit.register(self.close)

    def __enter__(self) -> Self:
        self._wait_started()
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    async def __aenter__(self) -> "AsyncLocalCluster":
        try:
            await to_thread(self._wait_started)
        except BaseException:
            await to_thread(self.close)
            raise
        self._async = AsyncLocalCluster(self)
        return self._async

    async def __aexit__(self, *_: object) -> None:
        if self._async is not None:
            await self._async.close()

    @property
    def client(self) -> Client:
        """A client of all nodes. It is closed with the cluster."""
        return self._wait_started()[1]

    @property
    def nodes(self) -> list[str]:
        """The names of all nodes, running or not."""
        return list(self._wait_started()[0].endpoints)

    @property
    def endpoints(self) -> list[str]:
        """The client URLs, in the order of `nodes`. A restarted node keeps its URL."""
        return list(self._wait_started()[0].endpoints.values())

    @property
    def data_dir(self) -> Path:
        """The directory with the nodes' data and logs (node1.log and so on)."""
        return self._wait_started()[0].data_dir

    def leader(self) -> str:
        """Waits until the running nodes agree on a leader, and returns its name. Raises LocalClusterError if no
        majority is running."""
        self._wait_started()
        return self._wait_for("a leader", _agreed_leader)

    def kill(self, node: str) -> None:
        """Kills the node with SIGKILL, and waits until it has exited. Its data is kept."""
        self._channel.request("kill", self._checked(node))

    def kill_leader(self) -> str:
        """Kills the leader, and returns its name."""
        leader = self.leader()
        self.kill(leader)
        return leader

    def restart(self, node: str) -> None:
        """Starts the node on its data, after killing it if it is running. Waits until it is ready or, if no majority is
        running, until it accepts connections."""
        self._channel.request("start", self._checked(node))
        self._wait_for(f"{node} to be ready", lambda status: _is_up(status, node))

    def close(self) -> None:
        """Stops the nodes, and removes temporary data. Does nothing in a forked process."""
        if not self._channel.is_owner:
            return
        atexit.unregister(self.close)
        self._channel.close()
        if self._started is not None:
            self._started[1].close()

    def _checked(self, node: str) -> str:
        if node not in self.nodes:
            raise ValueError(f"there is no node {node!r}: the nodes are {', '.join(self.nodes)}")
        return node

    def _wait_started(self) -> tuple[Status, Client]:
        with self._starting:
            if self._started is None:
                try:
                    status = self._wait_for("the nodes to be ready", _if_all_up)
                except BaseException:
                    self.close()
                    raise
                self._started = (status, Client(*status.endpoints.values()))
            return self._started

    def _wait_for(self, what: str, probe: Callable[[Status], T | None]) -> T:
        deadline = time.monotonic() + self._timeout
        while not (result := probe(status := self._channel.request("status"))):
            if time.monotonic() > deadline:
                logs = "".join(f"\n{node}:\n{probes.log_tail(status.data_dir, node)}" for node in status.running)
                raise LocalClusterError(f"timed out after {self._timeout:g} s waiting for {what}. The logs end:{logs}")
            time.sleep(POLL_SECONDS)
        return result


class AsyncLocalCluster:
    """The cluster that `async with raftd.local()` yields. Its methods do not block the event loop."""

    def __init__(self, cluster: LocalCluster):
        self._cluster = cluster
        self._client = AsyncClient(*cluster.endpoints)

    @property
    def client(self) -> AsyncClient:
        """A client of all nodes. It is closed with the cluster."""
        return self._client

    @property
    def nodes(self) -> list[str]:
        """The names of all nodes, running or not."""
        return self._cluster.nodes

    @property
    def endpoints(self) -> list[str]:
        """The client URLs, in the order of `nodes`. A restarted node keeps its URL."""
        return self._cluster.endpoints

    @property
    def data_dir(self) -> Path:
        """The directory with the nodes' data and logs (node1.log and so on)."""
        return self._cluster.data_dir

    async def leader(self) -> str:
        """Waits until the running nodes agree on a leader, and returns its name."""
        return await to_thread(self._cluster.leader)

    async def kill(self, node: str) -> None:
        """Kills the node with SIGKILL, and waits until it has exited. Its data is kept."""
        await to_thread(self._cluster.kill, node)

    async def kill_leader(self) -> str:
        """Kills the leader, and returns its name."""
        return await to_thread(self._cluster.kill_leader)

    async def restart(self, node: str) -> None:
        """Starts the node on its data, after killing it if it is running, and waits as LocalCluster.restart does."""
        await to_thread(self._cluster.restart, node)

    async def close(self) -> None:
        """Stops the nodes, and removes temporary data."""
        try:
            await self._client.close()
        finally:
            await to_thread(self._cluster.close)


def _has_majority(status: Status) -> bool:
    return 2 * len(status.running) > len(status.endpoints)


def _is_up(status: Status, node: str) -> bool:
    """Raises LocalClusterError if the node has exited."""
    if (exit_status := status.exits.get(node)) is not None:
        log = probes.log_tail(status.data_dir, node)
        raise LocalClusterError(f"{node} exited with status {exit_status}. Its log ends:\n{log}")
    return probes.get(status.endpoints[node], "/readyz" if _has_majority(status) else "/livez") is not None


def _if_all_up(status: Status) -> Status | None:
    # A list, so that an exited node is reported even while an earlier one is not ready.
    return status if all([_is_up(status, node) for node in status.endpoints]) else None


def _agreed_leader(status: Status) -> str | None:
    if not _has_majority(status):
        raise LocalClusterError(
            f"there is no leader with {len(status.running)} of {len(status.endpoints)} nodes running: restart a node"
        )
    leader, *others = {probes.leader_according_to(status.endpoints[node]) for node in status.running}
    return leader if not others and leader in status.running else None
