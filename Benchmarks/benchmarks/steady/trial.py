"""One run: a fresh cluster of one system under a fixed rate of puts."""

import os
import tempfile
import time
from dataclasses import asdict, dataclass
from pathlib import Path

from testbed.environment import MEMORY

from benchmarks.loadgen.driver import Generator, Load, Phase
from benchmarks.peers.raftd_system import RaftdSystem
from benchmarks.peers.rows import PEER_PROTOCOLS
from benchmarks.peers.system import System
from benchmarks.peers.trial import new_system

from .snapshots import SnapshotCounter, flags_without_snapshots, last_applied

NO_SNAPSHOTS = "no-snapshots"
TMPFS = "tmpfs"
CONNECTIONS = 8
CLIENTS_PER_CONNECTION = 64
WARM_UP_RATE = 100
WARM_UP_SECONDS = 3
"""A new raftd node prepares log segments meanwhile."""


@dataclass(frozen=True)
class SteadyLoad:
    rate: int
    seconds: float
    """The minimum of a run."""
    max_seconds: float
    keys: int
    value_bytes: int = 1024


@dataclass(frozen=True)
class Run(Phase):
    snapshots: list[int]
    """How many each node began and completed during the run; the leader is first."""
    leader_changed: bool
    memory_mib: int
    """Resident in the largest node, at the end."""
    steal_seconds: float


def steal_seconds() -> float:
    """How long the host has kept the machine's cores from running, in total."""
    return int(Path("/proc/stat").read_text().split()[8]) / os.sysconf("SC_CLK_TCK")


def lacks_snapshots(name: str, counts: list[int]) -> bool:
    return name != NO_SNAPSHOTS and 0 in counts


def problems(name: str, run: Run) -> list[str]:
    """The reasons why a run did not measure what it should."""
    found = []
    if run.failed:
        found.append(f"{run.failed:,} requests failed: {run.first_error}")
    if run.leader_changed:
        found.append("the leader changed; repeat the run on a quiet machine")
    if lacks_snapshots(name, run.snapshots):
        found.append("a node completed no snapshot; raise --max-seconds")
    if name == NO_SNAPSHOTS and any(run.snapshots):
        found.append("the size of the log caused a snapshot; lower --seconds")
    return found


@dataclass
class Trial:
    binaries: dict[str, Path]
    """By system."""
    generator: Path
    load: SteadyLoad
    raftd_seconds: int | None = None
    """Of the first run of raftd that had its snapshots. Later runs of all systems last at least as long."""

    @property
    def min_seconds(self) -> float:
        return max(self.load.seconds, self.raftd_seconds or 0)

    def run(self, name: str) -> Run:
        """Raises NodeFailure if the run yields no figures, and then keeps its data and logs."""
        folder = tempfile.mkdtemp(prefix=f"raftd-steady-{name}-", dir=MEMORY if name == TMPFS else None)
        system = new_system(name, self.binaries[name], Path(folder), "put")
        if isinstance(system, RaftdSystem) and name == NO_SNAPSHOTS:
            system.flags = flags_without_snapshots(round(self.load.rate * self.min_seconds), self.load.value_bytes)
        with system.running():
            run = self._measure(name, system)
        if name == "raftd" and self.raftd_seconds is None and not lacks_snapshots(name, run.snapshots):
            self.raftd_seconds = int(run.seconds)
        return run

    def _connect(self, name: str, port: int) -> Generator:
        protocol = PEER_PROTOCOLS.get(name, "grpc")
        puts = Load(protocol, "put", CONNECTIONS, CLIENTS_PER_CONNECTION, self.load.keys, self.load.value_bytes)
        return Generator(self.generator, puts, [port])

    def _measure(self, name: str, system: System) -> Run:
        leader = system.wait_leader()
        with self._connect(name, system.client_ports[leader]) as generator:
            generator.run_at(WARM_UP_RATE, WARM_UP_SECONDS).check()
            # A snapshot that began before the run does not count. Those of the peers end within the warm-up.
            start = last_applied(system.cluster.nodes[leader]) if isinstance(system, RaftdSystem) else 0
            counter = SnapshotCounter(system.snapshot_indexes(), start)
            earliest_end = time.monotonic() + self.min_seconds

            def should_stop() -> bool:
                counter.update(system.snapshot_indexes())
                return time.monotonic() >= earliest_end and not lacks_snapshots(name, counter.counts)

            steal_start = steal_seconds()
            phase = generator.run_at(self.load.rate, self.load.max_seconds, should_stop)
            stolen = steal_seconds() - steal_start
        if phase.succeeded == 0:
            phase.check()
        return Run(
            **asdict(phase),
            snapshots=counter.counts[leader:] + counter.counts[:leader],
            leader_changed=system.wait_leader() != leader,
            memory_mib=round(system.largest_resident_mib()),
            steal_seconds=round(stolen, 2),
        )
