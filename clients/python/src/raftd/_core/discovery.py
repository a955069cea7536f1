"""Fetches the list of members when a response shows that it has changed, on a thread that no call waits for.

AsyncClient uses the thread too: a task would outlive an event loop that ends."""

import _thread
import socket
import threading
import weakref
from collections.abc import Mapping
from contextlib import closing, suppress
from dataclasses import dataclass, field
from math import inf
from os import getpid
from typing import Any

from .._base.clock import now
from .._http.connections import Connection
from .._http.deadlines import Deadline, Pauses
from .._http.messages import Answer, Request
from .._http.network import NetworkError, addresses_in
from .._http.wire import endpoint_of
from .access import Access
from .identity import verify_cluster
from .members import Members, Rules
from .nodes import Node, Nodes

FIRST_DELAY_SECONDS = 0.25
"""Before a client's first fetch, so that a short-lived one sends none."""
FETCH_SECONDS = 5.0
FIRST_RETRY_SECONDS = 1.0
LONGEST_RETRY_SECONDS = 60.0
POLL_SECONDS = 30.0
"""Between the fetches of a client that has only open streams, which carry no tag after their head."""
MOST_RETRIES = 64
"""Of the entries in `Discovery._retries`."""

_LIST = Request("list the members", "GET", "/v1/members")


@dataclass(frozen=True)
class _Fetch:
    nodes: Nodes
    source: Node
    tag: str
    """Empty for a poll."""
    headers: Mapping[str, str] = field(repr=False)
    """Those of the request that caused it. A token function may work only in its caller's context."""
    process: int
    cancelled: threading.Event


class Discovery:
    """Only responses start a fetch, so an idle client has neither a thread nor a timer."""

    def __init__(self, given: tuple[str, ...], access: Access, is_enabled: bool):
        self.members: Members | None = None
        """A forked process inherits them."""
        self._given = given
        self._access = access
        self._is_enabled = is_enabled
        self._tag: str | None = None
        self._retries: dict[tuple[str, str], tuple[float, float]] = {}
        """By address and tag, after a fetch that gave no newer list: when the next may start, and the pause."""
        self._proxies: set[str] = set()
        """The addresses from which nothing could be learned at their last fetch."""
        self._running: dict[int, _Fetch] = {}
        """By process."""
        self._delay = FIRST_DELAY_SECONDS
        self._poll_at = inf

    def unknown_tag(self, answer: Answer) -> str | None:
        """The response's tag, unless it is that of the known members. It is all that an ordinary request pays."""
        if not self._is_enabled:
            return None
        tag = answer.headers.get("raftd-members")
        if tag == self._tag:
            self._poll_at = now() + POLL_SECONDS
            return None
        # The fetch would have the same token.
        return None if answer.status == 401 else tag

    def start(self, nodes: Nodes, source: Node, tag: str, headers: Mapping[str, str]) -> None:
        """Fetches the list, unless a fetch is running or this address has recently had nothing new with this tag."""
        retry_at, _ = self._retries.get((source.url, tag), (0.0, 0.0))
        if not self._is_enabled or now() < retry_at or (process := getpid()) in self._running:
            return
        fetch = _Fetch(nodes, source, tag, headers, process, threading.Event())
        if self._running.setdefault(process, fetch) is not fetch:
            return
        try:
            # A daemon. A green thread survives a fork, and would then fail in the bookkeeping of `threading`.
            _thread.start_new_thread(_run, (weakref.ref(self), fetch, self._delay))
        except RuntimeError:
            # The program is exiting, or may start no thread.
            self._postpone(fetch)
            del self._running[process]

    def poll_if_due(self, nodes: Nodes, source: Node, headers: Mapping[str, str]) -> None:
        """Call it when a stream has received something."""
        if now() >= self._poll_at and source.url not in self._proxies:
            self._poll_at = now() + POLL_SECONDS
            self.start(nodes, source, "", headers)

    def stop(self) -> None:
        """A request in flight still completes."""
        self._is_enabled = False
        if fetch := self._running.get(getpid()):
            fetch.cancelled.set()

    def _complete(self, fetch: _Fetch) -> None:
        self._delay = 0.0
        try:
            if self._is_enabled:
                self._learn(fetch)
        except (NetworkError, ValueError, LookupError, TypeError, RecursionError):
            self._postpone(fetch)
        finally:
            del self._running[fetch.process]

    def _learn(self, fetch: _Fetch) -> None:
        known = self.members
        rules = Rules(self._given, self._access.allows, _resolve)
        found = rules.members(self._download(fetch), fetch.source.url, known)
        if fetch.process != getpid():
            # A green thread has survived a fork.
            return
        if found is None:
            self._proxies.add(fetch.source.url)
            self._postpone(fetch, is_final=bool(fetch.tag))
            return
        self._proxies.discard(fetch.source.url)
        if known is None or found.cluster_id != known.cluster_id or found.index > known.index:
            fetch.nodes.adopt(found)
            self.members = found
            self._tag = found.tag
            self._retries = {}
            self._poll_at = now() + POLL_SECONDS
        elif fetch.tag:
            # The node lags.
            self._postpone(fetch)

    def _download(self, fetch: _Fetch) -> Any:
        endpoint = endpoint_of(fetch.source.url)
        deadline = Deadline(FETCH_SECONDS, Pauses())
        with closing(Connection(self._access.certificates, endpoint.origin)) as connection:
            verify_cluster(connection, fetch.source, deadline)
            connection.send(endpoint.head(_LIST, fetch.headers), _LIST, deadline)
            answer = connection.read_all(deadline)
        if answer.status != 200 or not answer.has_version:
            raise NetworkError(answer.error["error"])
        return answer.json()

    def _postpone(self, fetch: _Fetch, is_final: bool = False) -> None:
        key = (fetch.source.url, fetch.tag)
        _, last_pause = self._retries.get(key, (0.0, 0.0))
        pause = min(max(2 * last_pause, FIRST_RETRY_SECONDS), LONGEST_RETRY_SECONDS)
        if len(self._retries) >= MOST_RETRIES:
            self._retries = {}
        self._retries[key] = (inf if is_final else now() + pause, pause)
        self._poll_at = min(self._poll_at, now() + pause)


def _run(reference: "weakref.ref[Discovery]", fetch: _Fetch, delay: float) -> None:
    """The reference is weak, so a client that is dropped during the delay sends nothing either."""
    fetch.cancelled.wait(delay)
    if fetch.process == getpid() and (discovery := reference()) is not None:
        discovery._complete(fetch)


def _resolve(host: str) -> list[str]:
    with suppress(OSError, UnicodeError):
        return addresses_in(socket.getaddrinfo(host, None, type=socket.SOCK_STREAM))
    return []
