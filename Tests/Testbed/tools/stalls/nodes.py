"""The cluster under test: its nodes under a memory cap, and the watches that are held open on them."""

import asyncio
import time
from pathlib import Path

from testbed.cluster import Cluster
from testbed.node import Node, NodeFailure, Site
from testbed.programs import Programs
from testbed.timings import STEADY_FLAGS

from . import state
from .client import Client, Scope
from .meters import TurnLog, cpu_seconds, is_runnable
from .state import GIB, Scale
from .wire.grpc import Call

SWEEP_SECONDS = 10
PROGRESS_SECONDS = 0.5
START_SECONDS = 180.0
IDLE_STEP_SECONDS = 0.02
IDLE_STEPS = 2000


class Nodes:
    def __init__(self, programs: Programs, folder: Path, scale: Scale):
        self.scale = scale
        flags = [
            "--log-level=debug",
            f"--max-state-size={GIB + 2 * scale.state_bytes}",
            f"--sweep-interval={SWEEP_SECONDS * 1000}",
            f"--watch-progress-interval={PROGRESS_SECONDS * 1000:.0f}",
            # The short run shares its machine, and the request timeout follows the election timeout.
            *(STEADY_FLAGS if scale.is_short else []),
        ]
        capped = Site(launcher=("prlimit", f"--data={scale.memory_cap}", "--core=0", "--"))
        count = scale.nodes + 1
        self.cluster = Cluster.on_free_ports(
            programs, folder, flags, count, founders=scale.nodes, sites=[capped] * count
        )
        self.members = self.cluster.nodes[:-1]
        self.spare = self.cluster.nodes[-1]
        """For the case in which a node joins."""
        self.sse = Cluster.on_free_ports(programs, folder / "sse", flags, 2, sites=[capped] * 2, transport="sse")
        """For the case of MCP's older transport, which excludes the newer one."""
        eager = [*flags, "--archive-after=0"]
        self.archiving = Cluster.on_free_ports(programs, folder / "archiving", eager, 1, sites=[capped])
        """For the cases of archived entries."""
        self.all = self.cluster.nodes + self.sse.nodes + self.archiving.nodes
        self.leader = self.members[0]
        self.term = 0
        self.logs = [TurnLog(node) for node in self.all]
        self._held_scope = Scope()
        self._held: list[Call] = []
        """The streams of the watches that are held open."""

    @property
    def followers(self) -> list[Node]:
        return [node for node in self.members if node is not self.leader]

    @property
    def are_watches_held(self) -> bool:
        return all(call.outcome == "open" for call in self._held)

    def start(self) -> None:
        """Starts the members, and waits until all accept etcd's writes."""
        for node in self.members:
            node.start()
        self.cluster.wait_for("healthy nodes", lambda: all(map(_is_healthy, self.members)), START_SECONDS)
        self.find_leader()

    def find_leader(self) -> None:
        self.leader = self.cluster.wait_leader(self.members, START_SECONDS)
        self.term = self.leader.get("/raft/status", START_SECONDS).json()["term"]

    async def hold_watches(self) -> None:
        self._release_watches()
        watches = state.held_watches(self.scale.watches)
        for first, node in enumerate(self.members):
            client = Client(self._held_scope, node.client_port)
            self._held += await client.watch(watches[first :: len(self.members)], streams=100)

    def _release_watches(self) -> None:
        self._held_scope.close()
        self._held = []

    async def settle(self) -> None:
        """Waits until the members have applied everything and are nearly idle, so that work counts for its case."""
        await asyncio.sleep(0)
        self.cluster.wait_caught_up(self.members, START_SECONDS)
        for _ in range(IDLE_STEPS):
            before = cpu_seconds(self.members)
            began = time.monotonic()
            await asyncio.sleep(IDLE_STEP_SECONDS)
            is_idle = cpu_seconds(self.members) - before < 0.2 * (time.monotonic() - began)
            # On a busy machine, a node with work to do may get little CPU time.
            if is_idle and not any(map(is_runnable, self.members)):
                return
        raise NodeFailure(f"the nodes are still busy after {IDLE_STEPS * IDLE_STEP_SECONDS:.0f} s")

    def kill(self) -> None:
        self._release_watches()
        for node in self.cluster.running + self.sse.running + self.archiving.running:
            node.kill()


def _is_healthy(node: Node) -> bool:
    response = node.ask("/health")
    return response is not None and response.status == 200
