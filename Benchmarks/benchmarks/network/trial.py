"""The input and the output of a part."""

import math
import time
from dataclasses import dataclass

from testbed.links import Link
from testbed.node import Site

from .stores import Store

SETTLE_SECONDS = 3.0
"""For the members to connect and measure their round trips."""


@dataclass(frozen=True)
class Trial:
    """One part on one new cluster, whose links have the part's round trip but no rate limit or loss yet."""

    store: Store
    link: Link

    def slow_down(self) -> tuple[Site, list[Site]]:
        """Applies `link` everywhere. Returns the leader and the followers."""
        self.store.network.set_all(self.link)
        time.sleep(SETTLE_SECONDS)
        return self.store.wait_roles()

    def round_trips(self, seconds: float) -> float:
        """Jitter adds half of its maximum to each direction, on average."""
        return seconds * 1000 / (self.link.rtt_ms + self.link.jitter_ms)


@dataclass(frozen=True)
class Figure:
    name: str
    value: float
    """Infinite if the work did not complete."""
    unit: str = ""
    at_most: float | None = None
    at_least: float | None = None

    @property
    def is_met(self) -> bool:
        is_above = self.at_most is not None and self.value > self.at_most
        is_below = self.at_least is not None and self.value < self.at_least
        return not (is_above or is_below)

    @property
    def shows_progress(self) -> bool:
        """The only requirement on a lossy link, where TCP sets the rate."""
        return math.isfinite(self.value) and (self.at_least is None or self.value > 0)

    @property
    def goal(self) -> str:
        if self.at_least is not None:
            return f"≥ {self._text(self.at_least)}"
        return "" if self.at_most is None else f"≤ {self._text(self.at_most)}"

    def __str__(self) -> str:
        return self._text(self.value) if math.isfinite(self.value) else "fails"

    def _text(self, number: float) -> str:
        return f"{round(number, 2):g} {self.unit}".rstrip()
