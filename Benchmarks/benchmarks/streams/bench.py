"""Starts a system, and runs the generator in Benchmarks/benchmarks/tokengen against it."""

import json
import os
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from testbed import children, databases
from testbed.node import NodeFailure
from testbed.ports import free_ports
from testbed.running import fresh_folder

from benchmarks.loadgen.compiler import compile_c
from benchmarks.loadgen.driver import Phase
from benchmarks.peers.nats_system import NatsSystem
from benchmarks.peers.raftd_system import RaftdSystem
from benchmarks.peers.system import System


class RedisSystem(System):
    """One server, without replicas."""

    def start(self) -> None:
        self.client_ports = free_ports(1)
        self.processes = [databases.start_redis(self.client_ports[0], self.folder, "--maxclients", "100000")]

    def find_leader(self) -> int | None:
        return 0 if databases.answers_ping(self.client_ports[0]) else None

    def snapshot_indexes(self) -> list[int]:
        return [0]


@dataclass(frozen=True)
class Result(Phase):
    batches: int
    deliveries: int
    server_cpu_seconds: float


def build(folder: Path) -> Path:
    shared = Path(__file__).parents[1] / "loadgen"
    sources = [shared / f"{name}.c" for name in ("bytes", "connection", "fatal", "tally")]
    sources += shared.with_name("tokengen").glob("*.c")
    compile_c(folder / "tokengen", sources, "-std=c2x", "-flto", f"-I{shared}")
    return folder / "tokengen"


@dataclass(frozen=True)
class Bench:
    name: str
    binary: Path
    generator: Path

    @contextmanager
    def started(self) -> Iterator[System]:
        """A fresh system. After a NodeFailure, its data and logs are kept."""
        folder = fresh_folder(f"streams-{self.name}")
        system: System
        if self.name == "nats":
            system = NatsSystem(self.binary, folder, "append")
        else:
            system = (RedisSystem if self.name == "redis" else RaftdSystem)(self.binary, folder)
        try:
            system.start()
            system.wait_leader()
            yield system
        except NodeFailure as failure:
            raise NodeFailure(f"{failure}; data and logs are in {folder}") from None
        finally:
            system.kill()
        shutil.rmtree(folder)
        # The next run must not pay for the writeback of this one.
        os.sync()

    def run(
        self, system: System, ports: list[int], seconds: float, replies: int, readers: int = 2, interval_ms: int = 50
    ) -> Result:
        """Raises NodeFailure unless every reader gets every token once and in order."""
        arguments = [self.generator, self.name, replies, readers, interval_ms, min(1, seconds / 4), seconds, *ports]
        process = children.start(list(map(str, arguments)), stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

        def expect(start: str) -> str:
            assert process.stdout
            line = process.stdout.readline().decode(errors="replace").strip()
            if not line.startswith(start):
                raise NodeFailure(line or f"the generator ended with status {process.wait()}")
            return line

        try:
            expect("begin")
            start = system.cpu_seconds()
            batches, deliveries = map(int, expect("end").split()[1:])
            used = system.cpu_seconds() - start
            return Result(**json.loads(expect("{")), batches=batches, deliveries=deliveries, server_cpu_seconds=used)
        finally:
            process.kill()
            process.communicate()
