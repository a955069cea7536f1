"""Deletes what has expired, from time to time."""

import logging
import threading
import time
from collections.abc import Callable
from math import inf
from os import getpid
from weakref import ref

from langgraph.store.base import TTLConfig

from ._runner import Runner
from ._steps import Steps

_log = logging.getLogger("raftd.langgraph")


def seconds(name: str, minutes: float | None) -> float | None:
    """The seconds of a time that LangGraph gives in minutes. Raises ValueError unless it is positive and finite."""
    if minutes is not None and not 0 < minutes < inf:
        raise ValueError(f"{name} must be more than 0 minutes, or None, not {minutes}")
    return None if minutes is None else minutes * 60


class Sweeper:
    """A thread in each process that calls `start`. It ends once the client is closed or the sweeper is dropped."""

    def __init__(self, runner: Runner, config: TTLConfig, steps: Callable[[float], Steps[int]]):
        """`steps` sweeps what has expired at a time, in seconds since 1970."""
        self._runner = runner
        self._interval = seconds("sweep_interval_minutes", config.get("sweep_interval_minutes"))
        self._steps = steps
        self._threads: dict[int, threading.Thread] = {}

    def sweep(self) -> int:
        return self._runner.run(self._steps(time.time()))

    async def asweep(self) -> int:
        return await self._runner.arun(self._steps(time.time()))

    def start(self) -> None:
        """Starts the thread of this process, if there is an interval and it does not run yet."""
        if self._interval is None or getpid() in self._threads:
            return
        thread = threading.Thread(
            target=_keep_sweeping, args=(ref(self), self._interval), name="raftd sweeper", daemon=True
        )
        if self._threads.setdefault(getpid(), thread) is thread:
            thread.start()


def _keep_sweeping(reference: ref[Sweeper], interval: float) -> None:
    time.sleep(interval)
    while (sweeper := reference()) is not None and not sweeper._runner.is_closed:
        try:
            sweeper.sweep()
        except Exception as error:
            if not sweeper._runner.is_closed:
                _log.warning("deleting expired data failed, retrying in %g s: %s", interval, str(error))
        del sweeper
        time.sleep(interval)
