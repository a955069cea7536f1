# Generated from transport_async.py by scripts/lib/sync_client.py: edit that.

"""Queues calls and sends their attempts. `failover` decides to which node, and for how long."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, TypeVar

from .._http.deadlines import Deadline
from .._http.lanes import Lane
from .._http.messages import Call, Page, named
from .._http.network import NetworkError
from .._http.pools import Pools, Ticket
from .._http.wire import endpoint_of
from .arguments import check
from .claims import Claim, claim_of
from .cluster import Cluster
from .executor import Executor
from .failover import Failure, Result
from .identity import verify_cluster
from .steps import Queued, Send, Step, Wait

T = TypeVar("T")


class Transport(Executor):
    """The way to a cluster."""

    def __init__(self, cluster: Cluster):
        self.cluster = cluster
        self.pools = Pools(cluster.access.certificates)

    def close(self) -> None:
        self.pools.close()

    @contextmanager
    def admitted(self, lane: Lane) -> Iterator[float]:
        """Waits for a place in the lane, and holds it during the body. Yields the seconds of the timeout used up."""
        ticket = Ticket()
        with self.pools.get().queues[lane].joined(ticket) as spent:
            ticket.wait()
            yield spent()

    def call(self, call: Call[T], lease: Claim | str | None = None, key: str | None = None) -> T:
        """Raises LeaseLost if there is a lease that is lost, and then changes nothing."""
        # The same as `admitted`, without the cost of a generator.
        ticket = Ticket()
        with self.pools.get().queues[call.request.lane].joined(ticket) as spent:
            ticket.wait()
            if lease is None and key is None:
                return self.run(self.cluster.attempts(call, spent()))
            return self.call_admitted(call, spent(), lease, key)

    def call_admitted(self, call: Call[T], spent: float, lease: Claim | str | None = None, key: str | None = None) -> T:
        """The same for a caller that holds a place already."""
        check(lease=lease, idempotency_key=key)
        call = named(call, key)
        claim = claim_of(lease)
        if claim is None:
            return self.run(self.cluster.attempts(call, spent))
        with claim._condition(call) as conditional:
            return self.run(self.cluster.attempts(conditional, spent))

    def items(self, call: Call[Page[T]], lease: Claim | str | None = None, key: str | None = None) -> Iterator[T]:
        """The items of all pages. A page is read when it is needed."""
        following: Call[Page[T]] | None = call
        number = 0
        while following is not None:
            page = self.call(following, lease, None if key is None else f"{key}/{number}")
            yield from page.items
            following = page.next
            number += 1

    def execute(self, step: Step) -> Any:
        if isinstance(step, Send):
            return self.send(step)
        if isinstance(step, Queued):
            with self.admitted(step.lane) as spent:
                return self.run(step.attempts(spent))
        if isinstance(step, Wait):
            # Raises if an attempt has failed because the client was closed.
            self.pools.get()
        return super().execute(step)

    def send(self, step: Send) -> Result:
        pool = self.pools.get()
        self.cluster.survey_if_due()
        deadline = Deadline(step.timeout, step.pauses)
        endpoint = endpoint_of(step.node.url)
        access_headers = self.cluster.access.headers
        head = endpoint.head(step.request, access_headers)
        connection = pool.take(endpoint.origin)
        try:
            if step.node.cluster_id:
                verify_cluster(connection, step.node, deadline)
            connection.send(head, step.request, deadline)
            answer = connection.read_all(deadline, step.request.is_transfer)
            self.cluster.responded(step.node, answer, access_headers)
            return answer
        except NetworkError as error:
            pool.discard(endpoint.origin)
            return Failure(str(error), error.was_sent, deadline.moving_seconds)
        finally:
            deadline.end()
            pool.give_back(connection)
