"""A substitute for systemd: runs the commands of the packaged units, and restarts them."""

import os
import signal
import time
from collections.abc import Callable
from contextlib import suppress
from threading import Event, Lock, Thread

from testbed import children
from testbed.units import setting

NODE, SHIPPER, BACKUP = "raftd", "raftd-backup-follow", "raftd-backup"
TIMER_SECONDS = 20.0
"""Between the runs of BACKUP. The packaged timer waits five minutes."""
BACKUP_SECONDS = 600.0
POLL_SECONDS = 0.05


class Services:
    """Those of one machine, within a `with`. One thread starts them all, since a child dies with its thread."""

    def __init__(self, launch: Callable[[str], children.Child]):
        self.crashes: list[int] = []
        """The status of each exit of the node that was not requested."""
        self._launch = launch
        self._due: dict[str, float] = {}
        """The enabled units, with the earliest time of the next start."""
        self._running: dict[str, children.Child] = {}
        self._lock = Lock()
        self._is_over = Event()
        self._supervisor = Thread(target=self._supervise)

    def __enter__(self) -> "Services":
        self._supervisor.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.kill(*self._due)
        self._is_over.set()
        self._supervisor.join()

    def process(self, unit: str) -> children.Child | None:
        return self._running.get(unit)

    def is_enabled(self, unit: str) -> bool:
        return unit in self._due

    def start(self, *units: str) -> None:
        with self._lock:
            self._due |= dict.fromkeys(units, 0.0)

    def stop(self, *units: str) -> None:
        self._end(units, signal.SIGTERM, 2 * children.STOP_SECONDS)

    def kill(self, *units: str) -> None:
        self._end(units, signal.SIGKILL, 2 * children.STOP_SECONDS)

    def stop_timer(self) -> None:
        """A backup that is running may finish."""
        self._end((BACKUP,), signal.SIGCONT, BACKUP_SECONDS)

    def _end(self, units: tuple[str, ...], number: signal.Signals, seconds: float) -> None:
        with self._lock:
            self._due = {unit: due for unit, due in self._due.items() if unit not in units}
            processes = [self._running.pop(unit) for unit in units if unit in self._running]
        for process in processes:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, number)
            process.wait(seconds)

    def _supervise(self) -> None:
        while not self._is_over.wait(POLL_SECONDS):
            with self._lock:
                for unit in self._due:
                    self._advance(unit)

    def _advance(self, unit: str) -> None:
        if unit not in self._running:
            if time.monotonic() >= self._due[unit]:
                self._running[unit] = self._launch(unit)
        elif (status := self._running[unit].poll()) is not None:
            del self._running[unit]
            self._due[unit] = time.monotonic() + float(setting(unit, "RestartSec") or TIMER_SECONDS)
            if unit == NODE:
                self.crashes.append(status)
