# Generated from streams_async.py by scripts/lib/sync_client.py: edit that.

"""The connection of a watch or a follower, which is outside the limits on calls."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from .._http.connections import Connection
from .._http.deadlines import Deadline
from .._http.encodings import check_streamable
from .._http.messages import Answer
from .._http.network import NetworkError
from .._http.pool import Pool
from .._http.wire import endpoint_of
from .failover import Failure, Result
from .identity import verify_cluster
from .nodes import Node
from .steps import Send
from .transport import Transport

SILENCE_SECONDS = 15.0
"""raftd says something every ten seconds. A node that is silent for longer is given up."""


@dataclass
class _Open:
    node: Node
    pool: Pool[Connection]
    connection: Connection
    access_headers: Mapping[str, str] = field(repr=False)


class Stream:
    """At most one open response at a time."""

    def __init__(self, transport: Transport):
        self._transport = transport
        self._open: _Open | None = None

    @property
    def is_open(self) -> bool:
        return self._own() is not None

    def open(self, step: Send) -> Result:
        """Returns only the head of a response with status 200."""
        pool = self._transport.pools.get()
        deadline = Deadline(min(step.timeout, SILENCE_SECONDS), step.pauses)
        endpoint = endpoint_of(step.node.url)
        access_headers = self._transport.cluster.access.headers
        head = endpoint.head(step.request, access_headers)
        connection = pool.take(endpoint.origin)
        try:
            verify_cluster(connection, step.node, deadline)
            connection.send(head, step.request, deadline)
            response = connection.response
            if response.status != 200:
                return connection.read_all(deadline)
            answer = Answer(response.status, response.headers)
            if answer.has_version:
                check_streamable(response.codings)
                self._open = _Open(step.node, pool, connection, access_headers)
                self._transport.cluster.responded(step.node, answer, access_headers)
            return answer
        except NetworkError as error:
            pool.discard(endpoint.origin)
            return Failure(str(error), error.was_sent)
        finally:
            if self._open is None:
                pool.give_back(connection)

    def receive(self) -> bytes:
        """Empty if the response has ended, broken or fallen silent. Other nodes are then preferred."""
        if (current := self._own()) is None:
            return b""
        try:
            received = current.connection.read_part(SILENCE_SECONDS)
        except NetworkError:
            received = b""
        if received:
            self._transport.cluster.streamed(current.node, current.access_headers)
        else:
            self.close()
            self._transport.cluster.failed(current.node)
        return received

    def close(self) -> None:
        if (current := self._own()) is not None:
            self._open = None
            current.pool.give_back(current.connection)

    def _own(self) -> _Open | None:
        """Drops a response of another process or event loop."""
        if self._open is not None and self._open.pool is not self._transport.pools.get():
            self._open = None
        return self._open
