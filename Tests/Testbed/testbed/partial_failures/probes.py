"""Measures when each node serves. Times are seconds of the monotonic clock."""

import time
from collections.abc import Callable
from functools import partial

from testbed.periods import Period, gaps
from testbed.recorder import Background

from .host import Host

RECOVERY_SECONDS = 15.0
"""Each node of a sound and connected majority serves within this time, whatever is wrong with the others."""
SIZES = {"read": None, "write": 32, "large write": 4096}
"""The kinds of requests, with the bytes that they write. A large write needs packets of the full size."""


class Probes(Background):
    """Repeats each kind of request at each host, independently of the others."""

    def __init__(self, hosts: list[Host], send: Callable[[Host, int | None], bool], interval: float):
        """`send` takes a value of SIZES, and returns whether the request succeeded."""
        super().__init__()
        self._send = send
        self._interval = interval
        self._successes: dict[Host, dict[str, list[float]]] = {host: {kind: [] for kind in SIZES} for host in hosts}
        self.jobs = [partial(self._probe, host, kind) for host in hosts for kind in SIZES]

    def have_served(self, hosts: list[Host], since: float, times: int = 1) -> bool:
        """Whether each of these hosts has served each kind that often."""
        series = [each for host in hosts for each in self._successes[host].values()]
        return all(len(each) >= times and each[-times] > since for each in series)

    def outages(self, host: Host, run: Period, longer_than: float) -> list[tuple[str, Period]]:
        """The periods without a successful request of a kind."""
        series = self._successes[host].items()
        return [(kind, gap) for kind, times in series for gap in gaps(times, run) if gap.seconds > longer_than]

    def recovered_at(self, groups: list[list[Host]], run: Period, longer_than: float) -> float:
        """The end of the last outage in the group that recovered first, or without one the start of the run."""
        return min(
            max((gap.end for host in group for _, gap in self.outages(host, run, longer_than)), default=run.start)
            for group in groups
        )

    def _probe(self, host: Host, kind: str) -> None:
        due = 0.0
        while not self.stopping.wait(max(0, due - time.monotonic())):
            due = time.monotonic() + self._interval
            if self._send(host, SIZES[kind]):
                self._successes[host][kind].append(time.monotonic())
