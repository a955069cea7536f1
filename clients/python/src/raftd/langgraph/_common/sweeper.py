"""Deletes what has expired, from time to time."""

import logging
import threading
import time
from collections.abc import Callable, Hashable
from math import inf
from os import getpid
from weakref import finalize, ref

from langgraph.store.base import TTLConfig

from ..._core.steps import Steps
from .runner import Runner

LONGEST_DEFAULT_INTERVAL = 3600.0
"""In seconds."""
SETTINGS = ("default_ttl", "omit_expired", "refresh_on_read", "strategy", "sweep_interval_minutes")

_log = logging.getLogger("raftd.langgraph")


def seconds(name: str, minutes: float | None) -> float | None:
    """The seconds of a time that LangGraph gives in minutes. Raises ValueError unless it is positive and finite."""
    if minutes is not None and not 0 < minutes < inf:
        raise ValueError(f"{name} must be more than 0 minutes, or None, not {minutes}")
    return None if minutes is None else minutes * 60


class Sweeper:
    """Sweeps in a thread, which ends once the client is closed or dropped. A program may create a saver for each
    request, so the equal sweepers of a client share one thread in each process."""

    def __init__(self, runner: Runner, config: TTLConfig, steps: Callable[[float], Steps[int]]):
        """`steps` sweeps what has expired at a time, in seconds since 1970. Raises ValueError for a setting that would
        have no effect."""
        if unknown := sorted(config.keys() - set(SETTINGS)):
            raise ValueError(f"ttl has no setting {unknown[0]!r}: use {', '.join(SETTINGS)}")
        if (strategy := config.get("strategy", "delete")) != "delete":
            raise ValueError(
                f"the ttl strategy {strategy!r} is not supported: expiry deletes all checkpoints of a thread. To keep "
                "the latest, remove ttl and call prune()."
            )
        lifetime = seconds("default_ttl", config.get("default_ttl"))
        self.interval = lifetime and min(lifetime, LONGEST_DEFAULT_INTERVAL)
        """In seconds. None if it sweeps only on request."""
        if "sweep_interval_minutes" in config:
            self.interval = seconds("sweep_interval_minutes", config["sweep_interval_minutes"])
        self.thread: threading.Thread | None = None
        """The one that this sweeper has started."""
        self._runner = runner
        self._steps = steps

    def sweep(self) -> int:
        return self._runner.run(self._steps(time.time()))

    async def asweep(self) -> int:
        return await self._runner.arun(self._steps(time.time()))

    def start(self) -> None:
        """Starts the thread of this process, if there is an interval and it does not run yet."""
        if self.interval is None:
            return
        # In the client itself: a sweeper refers to it, so a weak dictionary would keep both for ever.
        started: dict[Hashable, Sweeper] = vars(self._runner.client).setdefault("_langgraph_sweepers", {})
        key = getpid(), self.interval, getattr(self._steps, "func", self._steps)
        if key not in started and started.setdefault(key, self) is self:
            is_dropped = threading.Event()
            finalize(self, is_dropped.set)
            arguments = ref(self), self.interval, is_dropped
            self.thread = threading.Thread(target=_keep_sweeping, args=arguments, name="raftd sweeper", daemon=True)
            self.thread.start()


def _keep_sweeping(reference: ref[Sweeper], interval: float, is_dropped: threading.Event) -> None:
    while not is_dropped.wait(interval) and (sweeper := reference()) is not None and not sweeper._runner.is_closed:
        try:
            sweeper.sweep()
        except Exception as error:
            if not sweeper._runner.is_closed:
                _log.warning("deleting expired data failed, retrying in %g s: %s", interval, str(error))
        del sweeper
