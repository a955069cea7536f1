"""One run: a fresh cluster of one system under the load of one row."""

from dataclasses import dataclass, replace
from pathlib import Path

from testbed.running import fresh_folder

from benchmarks.loadgen.driver import Generator

from .etcd_system import EtcdSystem
from .nats_system import NatsSystem
from .raftd_system import RaftdSystem
from .results import Run
from .rows import SMALL_HISTORY, Row
from .system import System

WARM_UP_SECONDS = 0.5


def new_system(name: str, binary: Path, folder: Path, operation: str) -> System:
    if name == "nats":
        return NatsSystem(binary, folder, operation)
    return (EtcdSystem if name == "etcd" else RaftdSystem)(binary, folder)


@dataclass(frozen=True)
class Trial:
    binaries: dict[str, Path]
    """By system."""
    generator: Path
    row: Row
    seconds: float | None
    requests: int
    """The length of a run without `seconds`."""

    def run(self, name: str) -> Run:
        """Raises NodeFailure if the run yields no figures, and then keeps its data and logs."""
        system = new_system(name, self.binaries[name], fresh_folder(f"peers-{name}"), self.row.load.operation)
        if isinstance(system, RaftdSystem) and name == SMALL_HISTORY:
            system.flags = ("--max-history-size=64MiB",)
        with system.running():
            return self._measure(name, system)

    def _measure(self, name: str, system: System) -> Run:
        leader = system.wait_leader()
        ports = system.client_ports if self.row.uses_all_nodes else [system.client_ports[leader]]
        load = self.row.load_for(name)
        if load.operation == "get":
            with Generator(self.generator, replace(load, operation="put", clients_per_connection=50), ports) as writer:
                writer.send(load.keys).check()
        with Generator(self.generator, load, ports) as generator:
            if self.seconds is not None:
                generator.run_for(WARM_UP_SECONDS)
            old_snapshots = system.snapshot_indexes()
            nodes_start = system.cpu_seconds()
            loop_start = system.main_thread_seconds(leader)
            phase = generator.send(self.requests) if self.seconds is None else generator.run_for(self.seconds)
            nodes_seconds = system.cpu_seconds() - nodes_start
            loop_seconds = system.main_thread_seconds(leader) - loop_start
        if phase.succeeded == 0:
            phase.check()
        snapshots = zip(old_snapshots, system.snapshot_indexes(), strict=True)
        return Run(
            requests=phase.succeeded,
            failed=phase.failed,
            first_error=phase.first_error,
            rate=round(phase.succeeded / phase.seconds),
            p50_ms=phase.p50_ms,
            p99_ms=phase.p99_ms,
            max_ms=phase.max_ms,
            nodes_cpu_us=round(1e6 * nodes_seconds / phase.succeeded, 2),
            loop_cpu_us=round(1e6 * loop_seconds / phase.succeeded, 2) if isinstance(system, RaftdSystem) else None,
            generator_cpu_us=round(1e6 * phase.cpu_seconds / phase.succeeded, 2),
            memory_mib=round(system.largest_resident_mib()),
            snapshot_advance=min(new - old for old, new in snapshots),
            leader_changed=system.wait_leader() != leader,
        )
