"""A cluster under measurement."""

import os
import shutil
import time
from abc import ABC, abstractmethod
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from testbed import children
from testbed.node import NodeFailure

NODES = 3
ELECTION_SECONDS = 60.0


class System(ABC):
    """Three nodes on loopback, with their data and logs in `folder`. All lists are in the order of the nodes."""

    def __init__(self, binary: Path, folder: Path):
        self.binary = binary
        self.folder = folder
        self.processes: list[children.Child] = []
        self.client_ports: list[int] = []

    @abstractmethod
    def start(self) -> None:
        """Fills `processes` and `client_ports`."""

    @abstractmethod
    def find_leader(self) -> int | None:
        """The leader's position; None until all nodes can serve requests."""

    @abstractmethod
    def snapshot_indexes(self) -> list[int]:
        """The log index of each node's newest snapshot; 0 if it has none."""

    @contextmanager
    def running(self) -> Iterator[None]:
        """Deletes the folder afterwards, except after a failure."""
        try:
            self.start()
            yield
        except NodeFailure as failure:
            raise NodeFailure(f"{failure}; data and logs are in {self.folder}") from None
        finally:
            self.kill()
        shutil.rmtree(self.folder)
        # The next run must not pay for the writeback of this one.
        os.sync()

    def wait_leader(self) -> int:
        deadline = time.monotonic() + ELECTION_SECONDS
        while time.monotonic() < deadline:
            if any(process.poll() is not None for process in self.processes):
                raise NodeFailure("a node has exited")
            if (leader := self.find_leader()) is not None:
                return leader
            time.sleep(0.05)
        raise NodeFailure(f"no leader after {ELECTION_SECONDS:.0f} s")

    def cpu_seconds(self) -> float:
        """Of all threads of all nodes, to the nanosecond."""
        threads = [thread for process in self.processes for thread in Path(f"/proc/{process.pid}/task").iterdir()]
        return sum(map(_cpu_seconds, threads))

    def main_thread_seconds(self, node: int) -> float:
        return _cpu_seconds(Path(f"/proc/{self.processes[node].pid}"))

    def largest_resident_mib(self) -> float:
        pages = max(int(Path(f"/proc/{process.pid}/statm").read_text().split()[1]) for process in self.processes)
        return pages * os.sysconf("SC_PAGE_SIZE") / (1 << 20)

    def kill(self) -> None:
        children.kill(*self.processes)


def _cpu_seconds(thread: Path) -> float:
    return int((thread / "schedstat").read_text().split()[0]) / 1e9
