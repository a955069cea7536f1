"""Compiles and runs the load generator."""

import json
import select
import signal
import subprocess
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from testbed import children
from testbed.node import NodeFailure

from .compiler import compile_c

POLL_SECONDS = 1.0


@dataclass(frozen=True)
class Load:
    """The requests to send. main.c lists the protocols and their operations."""

    protocol: str
    operation: str
    connections: int
    clients_per_connection: int
    keys: int = 1
    """Puts and gets cycle through this many keys. For updates and appends, each client has a key of its own."""
    value_bytes: int = 256

    @property
    def in_flight(self) -> int:
        return self.connections * self.clients_per_connection


@dataclass(frozen=True)
class Phase:
    """The result of one phase. Latencies are those of the requests that succeeded."""

    succeeded: int
    failed: int
    first_error: str
    seconds: float
    cpu_seconds: float
    """Of the load generator, including the kernel's part."""
    p50_ms: float
    p99_ms: float
    max_ms: float

    def check(self) -> None:
        """Raises NodeFailure if a request failed."""
        if self.failed:
            raise NodeFailure(f"{self.failed} of {self.failed + self.succeeded} requests failed: {self.first_error}")


def build(folder: Path) -> Path:
    """Compiles the load generator into `folder`, and returns the binary."""
    binary = folder / "loadgen"
    compile_c(binary, sorted(Path(__file__).parent.glob("*.c")), "-flto", "-lnghttp2")
    return binary


class Generator:
    """One process, which keeps its connections to `ports` on loopback between phases. Killed on exit from a `with`."""

    def __init__(self, binary: Path, load: Load, ports: list[int]):
        numbers = [load.connections, load.clients_per_connection, load.keys, load.value_bytes, *ports]
        command = [str(binary), load.protocol, load.operation, *map(str, numbers)]
        pipe = subprocess.PIPE
        self._process = children.start(command, stdin=pipe, stdout=pipe, stderr=subprocess.STDOUT, bufsize=0)

    def __enter__(self) -> "Generator":
        return self

    def __exit__(self, *_: object) -> None:
        self._process.kill()
        self._process.communicate()

    def run_for(self, seconds: float) -> Phase:
        return self._run(f"seconds {seconds}\n")

    def send(self, requests: int) -> Phase:
        return self._run(f"requests {requests}\n")

    def run_at(self, rate: int, seconds: float, should_stop: Callable[[], bool] | None = None) -> Phase:
        """Schedules `rate` requests a second. Polls `should_stop`, which can end the schedule early."""
        return self._run(f"requests {max(1, round(rate * seconds))} rate {rate}\n", should_stop)

    def _run(self, command: str, should_stop: Callable[[], bool] | None = None) -> Phase:
        """Raises NodeFailure if the process has ended, as it does when a connection breaks or the server hangs."""
        assert self._process.stdin and self._process.stdout
        # If it has ended, its output has the reason.
        with suppress(BrokenPipeError):
            self._process.stdin.write(command.encode())
        while should_stop and not select.select([self._process.stdout], [], [], POLL_SECONDS)[0]:
            if should_stop():
                self._process.send_signal(signal.SIGUSR1)
        line = self._process.stdout.readline().decode(errors="replace").strip()
        if not line.startswith("{"):
            raise NodeFailure(line or f"the load generator ended with status {self._process.wait()}")
        return Phase(**json.loads(line))
