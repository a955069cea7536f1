"""What is measured of a node: its turns, its CPU time and its memory."""

import re
import time
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from testbed.node import Node

SLOW_TURN = re.compile(r"slow turn: ([\d.]+) ms of CPU time, mostly in (.*)")
HISTOGRAM = "raftd_loop_turn_cpu_seconds"


@dataclass(frozen=True, order=True)
class Turn:
    milliseconds: float
    case: str
    node: str
    activity: str


class TurnLog:
    """Follows the log of a node."""

    def __init__(self, node: Node):
        self._node = node
        self._offset = 0

    def new_turns(self, case: str) -> list[Turn]:
        if not self._node.log.exists():
            return []
        with self._node.log.open("rb") as log:
            log.seek(self._offset)
            lines, newline, _ = log.read().rpartition(b"\n")
        self._offset += len(lines) + len(newline)
        matches = SLOW_TURN.finditer(lines.decode(errors="replace"))
        return [Turn(float(match[1]), case, self._node.node_id, match[2]) for match in matches]


def cpu_seconds(nodes: list[Node]) -> float:
    """Of all their threads. The CPU clock of a process is exact, whereas /proc counts ticks of 10 ms."""
    # The id is what clock_getcpuclockid(3) returns on Linux.
    return sum(time.clock_gettime(~node.process.pid << 3 | 2) for node in nodes if node.is_running)


def is_runnable(node: Node) -> bool:
    """Whether one of its threads runs, or waits for a core."""
    with suppress(OSError):
        threads = Path(f"/proc/{node.process.pid}/task").glob("*/stat")
        return any(path.read_text().rpartition(") ")[2].startswith("R") for path in threads)
    return False


class PeakMemory:
    """The resident sets of nodes since this was created."""

    def __init__(self, nodes: list[Node]):
        self._before = {node.process.pid: node.resident_bytes for node in nodes}
        for pid in self._before:
            # Resets VmHWM.
            Path(f"/proc/{pid}/clear_refs").write_text("5")

    def peak_and_growth(self, nodes: list[Node]) -> tuple[int, int]:
        """The largest of each, in bytes. The growth omits memory that earlier cases have freed and this one reuses."""
        peaks = {node.process.pid: peak_bytes(node.process.pid) for node in nodes}
        growths = [peaks[pid] - before for pid, before in self._before.items() if pid in peaks]
        return max([0, *peaks.values()]), max([0, *growths])


def peak_bytes(pid: int) -> int:
    match = re.search(r"VmHWM:\s*(\d+) kB", Path(f"/proc/{pid}/status").read_text())
    return int(match[1]) << 10 if match else 0
