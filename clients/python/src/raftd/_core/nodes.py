"""Which node is asked next, and when."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from math import inf
from operator import attrgetter
from random import Random
from urllib.parse import urlsplit

FIRST_PAUSE_SECONDS = 0.05
LONGEST_PAUSE_SECONDS = 1.0
NEAR_SECONDS = 0.005
"""Round trips that exceed the shortest by no more than this count as equal."""
_READY_AT = attrgetter("ready_at")


@dataclass
class Node:
    url: str
    ready_at: float = 0.0
    """The time before which it should not be asked; 0 since its last good answer."""
    failures: int = 0
    """How often it failed since then."""
    needs_check: bool = False
    """True if a harmless request must precede the next one. Under a path such as `/v1/kv/x` a write would change
    another key, and an older node would apply each write whose response the client then rejects."""
    was_reported: bool = False
    """True once a warning has said that the address is wrong."""

    @property
    def is_wrong(self) -> bool:
        """True if the address was found to be wrong, and has not worked since."""
        return self.was_reported and self.failures > 0


class Nodes:
    """Goes on with a node that answers. One that failed gets a pause, which grows from failure to failure."""

    def __init__(self, urls: tuple[str, ...], random: Random):
        self.address_count = len(set(urls))
        self.survey_at: float | None = None
        """When the round trips should be measured next. None before the first request."""
        self._random = random
        self._nodes = [Node(url, needs_check=bool(urlsplit(url).path)) for url in urls]
        # So that many clients do not all begin with the same node.
        random.shuffle(self._nodes)

    def __len__(self) -> int:
        return len(self._nodes)

    def __iter__(self) -> Iterator[Node]:
        return iter(self._nodes)

    def next(self) -> Node:
        return min(self._nodes, key=_READY_AT)

    def rank(self, round_trips: Mapping[str, float], measured_from: float) -> None:
        """Puts the nearest nodes first. Equal ones keep their random order, and the one in use stays in use.

        `round_trips` has the seconds by address. They are absent or infinite for a node that is not ready."""
        near = min(round_trips.values(), default=inf) + NEAR_SECONDS
        self._nodes = sorted(self._nodes, key=lambda node: (max(round_trips.get(node.url, inf), near), node.ready_at))
        for node in self._nodes:
            # A node that has recovered would otherwise be avoided until all others fail.
            if round_trips.get(node.url, inf) < inf and node.ready_at <= measured_from:
                node.ready_at = 0.0

    def succeeded(self, node: Node) -> None:
        node.ready_at = 0.0
        node.failures = 0

    def failed(self, node: Node, now: float, retry_after: float = 0.0) -> None:
        """`retry_after` is what the node itself has asked for, in seconds."""
        pause = min(LONGEST_PAUSE_SECONDS, FIRST_PAUSE_SECONDS * 2 ** min(node.failures, 10))
        node.failures += 1
        # Jitter, so that many clients do not come back at the same moment.
        node.ready_at = now + max(retry_after, pause) * self._random.uniform(1.0, 1.5)
