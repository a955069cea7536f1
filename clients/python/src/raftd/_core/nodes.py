"""Which node is asked next, and when."""

import _thread
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from math import inf
from operator import attrgetter
from random import Random
from urllib.parse import urlsplit

from .members import Members

FIRST_PAUSE_SECONDS = 0.05
LONGEST_PAUSE_SECONDS = 1.0
NEAR_SECONDS = 0.005
"""Round trips that exceed the shortest by no more than this count as equal."""
MOST_COUNTED_LEARNED = 3
"""So many learned addresses get a share of a call's timeout. With more, each attempt would be too short."""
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
    is_learned: bool = False
    """False for an address that the client was given."""
    has_departed: bool = False
    """True for a given address whose member has left. It gets no calls until a survey finds it ready."""
    cluster_id: str | None = None
    """The cluster that each connection must lead to, if the address may belong to another by now."""

    @property
    def is_wrong(self) -> bool:
        """True if the address was found to be wrong, and has not worked since."""
        return self.was_reported and self.failures > 0


class Nodes:
    """Goes on with a node that answers. One that failed gets a pause, which grows from failure to failure.

    Learned addresses come after the given ones."""

    def __init__(self, urls: tuple[str, ...], random: Random):
        self.address_count = len(set(urls))
        """With the learned and the departed ones."""
        self.shares = len(urls)
        """An attempt gets one of so many shares of its call's timeout."""
        self.survey_at: float | None = None
        """When the round trips should be measured next. None before the first request."""
        self._random = random
        self._nodes = [Node(url, needs_check=bool(urlsplit(url).path)) for url in urls]
        # So that many clients do not all begin with the same node.
        random.shuffle(self._nodes)
        self._departed: list[Node] = []
        self._has_given_served = False
        # For the threads that replace the lists. Never green: no green thread yields while it holds this.
        self._lock = _thread.RLock()

    def __iter__(self) -> Iterator[Node]:
        return iter(self._nodes)

    def next(self) -> Node:
        return min(self._nodes, key=_READY_AT)

    def to_survey(self) -> list[Node]:
        """A learned address gets no request while a given one serves."""
        uses_learned = self.next().is_learned
        return [node for node in self._nodes + self._departed if uses_learned or not node.is_learned]

    def adopt(self, members: Members) -> None:
        """Replaces the learned addresses, and sets the departed ones aside."""
        with self._lock:
            given = [node for node in self._nodes + self._departed if not node.is_learned]
            for node in given:
                node.has_departed = node.url in members.departed
                node.cluster_id = members.cluster_id if node.has_departed else None
            same_cluster = [node for node in self._nodes if node.is_learned and node.cluster_id == members.cluster_id]
            kept = [node for node in same_cluster if node.url in members.learned]
            urls = [url for url in members.learned if all(url != node.url for node in kept)]
            self._random.shuffle(urls)
            self._arrange(given + kept + [Node(url, is_learned=True, cluster_id=members.cluster_id) for url in urls])

    def rank(self, round_trips: Mapping[str, float], measured_from: float) -> None:
        """Puts the nearest nodes first. Equal ones keep their random order, and the one in use stays in use.

        `round_trips` has the seconds by address. They are absent or infinite for a node that is not ready."""
        near = min(round_trips.values(), default=inf) + NEAR_SECONDS

        def order(node: Node) -> tuple[bool, float, float]:
            return node.is_learned, max(round_trips.get(node.url, inf), near), node.ready_at

        with self._lock:
            nodes = sorted(self._nodes + self._departed, key=order)
            for node in nodes:
                # A node that has recovered would otherwise be avoided until all others fail.
                if round_trips.get(node.url, inf) < inf and node.ready_at <= measured_from:
                    node.ready_at = 0.0
                    node.has_departed = False
            self._arrange(nodes)

    def succeeded(self, node: Node) -> None:
        node.ready_at = 0.0
        node.failures = 0
        self._has_given_served = not node.is_learned

    def failed(self, node: Node, now: float, retry_after: float = 0.0) -> None:
        """`retry_after` is what the node itself has asked for, in seconds."""
        pause = min(LONGEST_PAUSE_SECONDS, FIRST_PAUSE_SECONDS * 2 ** min(node.failures, 10))
        node.failures += 1
        # Jitter, so that many clients do not come back at the same moment.
        node.ready_at = now + max(retry_after, pause) * self._random.uniform(1.0, 1.5)
        if self._has_given_served and not node.is_learned:
            self._has_given_served = False
            # The given nodes that failed earlier may have recovered, so they are asked before the learned ones.
            for other in self._nodes:
                if other.is_learned:
                    other.ready_at = max(other.ready_at, now)

    def _arrange(self, nodes: list[Node]) -> None:
        self._nodes = [node for node in nodes if not node.has_departed]
        self._departed = [node for node in nodes if node.has_departed]
        self.address_count = len({node.url for node in nodes})
        learned = sum(node.is_learned for node in self._nodes)
        self.shares = len(self._nodes) - learned + min(learned, MOST_COUNTED_LEARNED)
