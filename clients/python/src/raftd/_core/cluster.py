"""What both clients know of a cluster."""

from collections.abc import Callable, Mapping
from os import getpid
from pathlib import Path
from random import Random
from typing import TypeVar

from .._base.clock import now
from .._http.messages import Answer, Call
from .access import Access, Token
from .discovery import Discovery
from .failover import LONGEST_TIMEOUT, attempts
from .nodes import Node, Nodes
from .steps import Steps
from .survey import Surveyor

T = TypeVar("T")

LONGEST_WAIT = 10.0
"""A node that waits on purpose for longer could as well have fallen silent."""


class Cluster:
    def __init__(
        self,
        urls: tuple[str, ...],
        token: Token | None,
        authority: str | Path | None,
        timeout: float,
        clock: Callable[[], float] = now,
        learn_members: bool = True,
    ):
        if not urls:
            raise ValueError("pass at least one node address, such as https://10.0.0.1:8001")
        if not 0 < timeout <= LONGEST_TIMEOUT:
            raise ValueError(f"timeout must be more than 0 and at most {LONGEST_TIMEOUT:g} seconds, not {timeout:g}")
        self.access = Access(token, authority, uses_tls=any("https:" in str(url).lower() for url in urls))
        self.urls = tuple(self.access.checked(url) for url in urls)
        self.timeout = timeout
        self.clock = clock
        self.surveyor = Surveyor(self.access.certificates)
        self.discovery = Discovery(self.urls, self.access, learn_members)
        self._own = (getpid(), Nodes(self.urls, Random()))

    @property
    def longest_wait(self) -> float:
        """The seconds that a node may be asked to wait on purpose. When it falls silent, there is time left for others
        to wait as long."""
        return min(self.timeout / 4, LONGEST_WAIT)

    @property
    def _nodes(self) -> Nodes:
        """What this process knows of them. Forked processes would all ask the same node otherwise."""
        process, nodes = self._own
        if process != getpid():
            nodes = Nodes(self.urls, Random())
            if members := self.discovery.members:
                nodes.adopt(members)
            self._own = (getpid(), nodes)
        return nodes

    def has_access_of(self, other: "Cluster") -> bool:
        """Whether both are known to reach the same cluster with the same token."""
        return self.access._token == other.access._token and not set(self.urls).isdisjoint(other.urls)

    def attempts(self, call: Call[T], spent: float = 0.0) -> Steps[T]:
        return attempts(call, self._nodes, min(self.timeout, call.time_limit), self.clock, spent)

    def survey_if_due(self) -> None:
        self.surveyor.start_if_due(self._nodes)

    def responded(self, node: Node, answer: Answer, access_headers: Mapping[str, str]) -> None:
        """Learns the members in the background, if the response shows that they have changed."""
        if tag := self.discovery.unknown_tag(answer):
            self.discovery.start(self._nodes, node, tag, access_headers)

    def streamed(self, node: Node, access_headers: Mapping[str, str]) -> None:
        """A stream from this node has received something."""
        self.discovery.poll_if_due(self._nodes, node, access_headers)

    def stop(self) -> None:
        """Ends the work in the background."""
        self.surveyor.stop()
        self.discovery.stop()

    def failed(self, node: Node) -> None:
        """A stream from this node has ended: others are asked first."""
        self._nodes.failed(node, self.clock())
