"""Measures the round trip to each node, on a short-lived thread that no call waits for.

AsyncClient uses the thread too: a task would measure the delays of its event loop, and outlive a loop that ends."""

import _thread
import ssl
from contextlib import suppress
from math import inf
from os import getpid
from time import perf_counter

from .._base.clock import now
from .._http.connections import Connection
from .._http.deadlines import Deadline, Pauses
from .._http.network import NetworkError
from .._http.wire import endpoint_of
from .addresses import READINESS
from .nodes import Node, Nodes

FIRST_DELAY_SECONDS = 1.0
"""From a process's first request. A short-lived client, or a server that forks after its start, needs no thread."""
INTERVAL_SECONDS = 60.0
PROBE_SECONDS = 1.0
SAMPLES = 3
"""The first includes the handshakes."""


class Surveyor:
    """Only requests start a survey, so an idle client has neither a thread nor a timer."""

    def __init__(self, certificates: ssl.SSLContext):
        self._certificates = certificates
        self._is_stopped = False

    def start_if_due(self, nodes: Nodes) -> None:
        if nodes.address_count == 1:
            return
        if nodes.survey_at is None:
            nodes.survey_at = now() + FIRST_DELAY_SECONDS
        elif now() >= nodes.survey_at:
            nodes.survey_at = now() + INTERVAL_SECONDS
            targets = nodes.to_survey()
            if len({node.url for node in targets}) == 1:
                return
            # RuntimeError: the program is exiting, or may start no thread.
            with suppress(RuntimeError):
                # A daemon. A green thread survives a fork, and would then fail in the bookkeeping of `threading`.
                _thread.start_new_thread(self._survey, (nodes, targets, getpid()))

    def stop(self) -> None:
        """The thread ends after the probe in flight."""
        self._is_stopped = True

    def _survey(self, nodes: Nodes, targets: list[Node], process: int) -> None:
        started_at = now()
        nodes.rank({node.url: self._round_trip(node, process) for node in targets if not node.is_wrong}, started_at)

    def _round_trip(self, node: Node, process: int) -> float:
        """In seconds. Infinite unless the node is ready."""
        endpoint = endpoint_of(node.url)
        connection = Connection(self._certificates, endpoint.origin)
        shortest = inf
        try:
            for _ in range(SAMPLES):
                if self._is_stopped or process != getpid():
                    return inf
                sent_at = perf_counter()
                deadline = Deadline(PROBE_SECONDS, Pauses())
                connection.send(endpoint.head(READINESS, {}), READINESS, deadline)
                if connection.read_all(deadline).status != 200:
                    return inf
                shortest = min(shortest, perf_counter() - sent_at)
                if not connection.is_reusable():
                    connection.close()
                    connection = Connection(self._certificates, endpoint.origin)
        # ValueError: the address has an invalid path, which the calls report.
        except (NetworkError, ValueError):
            return inf
        finally:
            connection.close()
        return shortest
