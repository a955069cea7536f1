"""The processes of a fleet, and the faults that they and the cluster suffer."""

import os
import sched
import signal
import time
from collections import Counter
from collections.abc import Callable
from itertools import count
from multiprocessing import get_context
from multiprocessing.process import BaseProcess
from random import Random

from raftd import Client
from testbed.cluster import Cluster

from .judge import LAST_KEY, observe
from .worker import LEASE_TTL, TIMEOUT_SECONDS, Plan, work

SECONDS_BETWEEN_LEADER_KILLS = 5.0
SECONDS_BETWEEN_WORKER_KILLS = 3.0
SECONDS_BETWEEN_PAUSES = 1.0
PAUSE_SECONDS = 3 * LEASE_TTL
RETRY_SECONDS = 0.2
FINISH_SECONDS = 120.0


class Fleet:
    """Its processes are forked, so the script must have no threads."""

    def __init__(self, cluster: Cluster, plan: Plan):
        self.faults: Counter[str] = Counter()
        self._cluster = cluster
        self._plan = plan
        self._random = Random(plan.seed)
        self._schedule = sched.scheduler()
        self._numbers = count()
        self._processes: list[BaseProcess] = []
        """All but the workers that were killed."""
        self._running: list[BaseProcess] = []
        """The workers that are not paused."""

    def run(self, workers: int) -> list[str]:
        """Until the plan's end. Returns the names of the processes that failed."""
        try:
            observer = self._start("the observer", observe)
            for _ in range(workers):
                self._start_worker()
            self._repeat(SECONDS_BETWEEN_LEADER_KILLS, self._kill_leader)
            self._repeat(SECONDS_BETWEEN_WORKER_KILLS, self._kill_worker)
            self._repeat(SECONDS_BETWEEN_PAUSES, self._pause_worker)
            self._schedule.run()
            self._cluster.wait_ready()
            deadline = time.monotonic() + FINISH_SECONDS
            for worker in self._running:
                worker.join(max(0.0, deadline - time.monotonic()))
            with Client(*self._plan.urls, timeout=TIMEOUT_SECONDS) as client:
                client.put(LAST_KEY, "")
            observer.join(FINISH_SECONDS)
            return [process.name for process in self._processes if process.exitcode != 0]
        finally:
            for process in self._processes:
                process.kill()

    def _repeat(self, seconds: float, fault: Callable[[], None]) -> None:
        start = time.monotonic()
        for number in range(1, int((self._plan.end - start) / seconds) + 1):
            self._schedule.enterabs(start + number * seconds, 0, fault)

    def _start(self, name: str, target: Callable[..., None], *arguments: object) -> BaseProcess:
        process = get_context("fork").Process(name=name, target=target, args=(self._plan, *arguments))
        process.start()
        self._processes.append(process)
        return process

    def _start_worker(self) -> None:
        number = next(self._numbers)
        self._running.append(self._start(f"worker {number}", work, number))

    def _kill_leader(self) -> None:
        """Waits, without holding up the other faults, until the previous leader is back."""
        if all(node.is_ready for node in self._cluster.nodes):
            leader = self._cluster.wait_leader()
            leader.kill()
            self.faults["leaders killed"] += 1
            leader.start()
        elif time.monotonic() < self._plan.end:
            self._schedule.enter(RETRY_SECONDS, 0, self._kill_leader)

    def _take_victim(self) -> BaseProcess | None:
        """A worker that has failed is not chosen, so that it is reported."""
        alive = [worker for worker in self._running if worker.is_alive()]
        if not alive:
            return None
        victim = self._random.choice(alive)
        self._running.remove(victim)
        return victim

    def _kill_worker(self) -> None:
        if victim := self._take_victim():
            victim.kill()
            victim.join()
            self._processes.remove(victim)
            self.faults["workers killed"] += 1
            self._start_worker()

    def _pause_worker(self) -> None:
        if victim := self._take_victim():
            _signal(victim, signal.SIGSTOP)
            self.faults[f"workers paused for {PAUSE_SECONDS:g} s"] += 1
            self._schedule.enter(PAUSE_SECONDS, 0, self._resume, (victim,))

    def _resume(self, worker: BaseProcess) -> None:
        _signal(worker, signal.SIGCONT)
        self._running.append(worker)


def _signal(process: BaseProcess, number: signal.Signals) -> None:
    if process.pid is not None and process.is_alive():
        os.kill(process.pid, number)
