"""The processes of a fleet, and the faults that they and the cluster suffer."""

import os
import sched
import sys
import time
from collections.abc import Callable
from multiprocessing import Pipe
from pathlib import Path
from signal import SIGCONT, SIGKILL, SIGSTOP
from typing import Any

from raftd import Client
from testbed import children
from testbed.cluster import Cluster
from testbed.timings import HANG_SECONDS

TIMEOUT_SECONDS = 50.0
"""Of a call. It outlasts a pause."""
LEASE_TTL = 2.0
"""A new leader restarts a lease's timer, so only a lease shorter than a leader's life can expire."""
RETRY_SECONDS = 0.2


class Supervisor:
    """Runs the functions of `module` as processes, which are identified by their pids."""

    def __init__(self, cluster: Cluster, module: str):
        self.cluster = cluster
        self.urls = [node.url for node in cluster.nodes]
        self.client = Client(*self.urls, timeout=TIMEOUT_SECONDS)
        self.paused: set[int] = set()
        self._schedule = sched.scheduler()
        self._connection, other = Pipe()
        with other:
            command = [sys.executable, "-B", "-m", f"{__package__}.fork_server", module, str(other.fileno())]
            environment = os.environ | {"OPENAI_AGENTS_DISABLE_TRACING": "1"}
            root = Path(__file__).parents[2]
            self._server = children.start(command, pass_fds=[other.fileno()], cwd=root, env=environment)
        self._connection.recv()

    def close(self) -> None:
        os.killpg(self._server.pid, SIGKILL)
        self._server.wait()
        self._connection.close()
        self.client.close()

    def start(self, function: str, *arguments: object) -> int:
        return self._call("start", function, *arguments)

    def status(self, pid: int, wait: float = 0) -> int | None:
        """The exit status, or None if it still runs after `wait` seconds."""
        deadline = time.monotonic() + wait
        while (status := self._call("status", pid)) is None and time.monotonic() < deadline:
            time.sleep(0.05)
        return status

    def join(self, *pids: int) -> None:
        deadline = time.monotonic() + HANG_SECONDS
        statuses = [self.status(pid, wait=deadline - time.monotonic()) for pid in pids]
        assert set(statuses) == {0}, f"a process has failed or hangs: {statuses}"

    def inject(self, periods: dict[Callable[[], None], float], until: Callable[[float], bool]) -> None:
        """Repeats each fault until the condition holds for the second at which it is due. Waits for pauses to end."""
        start = time.monotonic()

        def repeat(fault: Callable[[], None], due: float) -> None:
            if not until(due):
                fault()
                self._schedule.enterabs(start + due + periods[fault], 0, repeat, (fault, due + periods[fault]))

        for fault, period in periods.items():
            self._schedule.enterabs(start + period, 0, repeat, (fault, period))
        self._schedule.run()

    def kill(self, pid: int) -> None:
        self._call("signal", pid, SIGKILL)

    def pause(self, pid: int) -> None:
        """A fault for `inject`. It outlasts a lease."""
        self._call("signal", pid, SIGSTOP)
        self.paused.add(pid)
        self._schedule.enter(3 * LEASE_TTL, 0, self._resume, (pid,))

    def kill_leader(self, deadline: float) -> None:
        """A fault for `inject`. It is postponed until the previous leader is back, without delaying other faults."""
        if all(node.is_ready for node in self.cluster.nodes):
            leader = self.cluster.wait_leader()
            leader.kill()
            leader.start()
        elif time.monotonic() < deadline:
            self._schedule.enter(RETRY_SECONDS, 0, self.kill_leader, (deadline,))

    def _resume(self, pid: int) -> None:
        self._call("signal", pid, SIGCONT)
        self.paused.discard(pid)

    def _call(self, *request: object) -> Any:
        self._connection.send(request)
        return self._connection.recv()
