"""Starts a system, and runs the generator in Benchmarks/benchmarks/tokengen against it."""

import json
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from testbed import children, databases
from testbed.node import NodeFailure
from testbed.ports import LOOPBACK, free_ports
from testbed.running import fresh_folder

from benchmarks.loadgen.compiler import compile_c
from benchmarks.loadgen.driver import Phase
from benchmarks.peers.raftd_system import RaftdSystem
from benchmarks.peers.system import System

REDIS = "redis-replicated"
REPLICAS = 2


class RedisSystem(System):
    """A primary, followed by its replicas."""

    def start(self) -> None:
        self.client_ports = free_ports(1 + REPLICAS)
        for number, port in enumerate(self.client_ports):
            (folder := self.folder / str(number)).mkdir()
            role = ["--replicaof", LOOPBACK, str(self.client_ports[0])] if number else []
            # With the default backlog, some readers would connect only after a retransmission.
            flags = ["--maxclients", "100000", "--tcp-backlog", "4096"]
            flags += ["--repl-diskless-sync-delay", "0", *role]
            self.processes.append(databases.start_redis(port, folder, *flags, binary=self.binary))

    def find_leader(self) -> int | None:
        """Once a write is durable on all servers. An idle replica reports that only once a second."""
        with suppress(OSError), socket.create_connection((LOOPBACK, self.client_ports[0]), timeout=9) as connection:
            connection.sendall(f"SET ready 1\r\nWAITAOF 1 {REPLICAS} 5000\r\nQUIT\r\n".encode())
            with connection.makefile() as lines:
                return 0 if lines.read().split() == ["+OK", "*2", ":1", f":{REPLICAS}", "+OK"] else None
        return None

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
        system = (RedisSystem if self.name == REDIS else RaftdSystem)(self.binary, folder)
        with system.running():
            system.wait_leader()
            yield system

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
