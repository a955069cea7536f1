"""Sends requests and waits. What and how long is decided by `attempts`."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from typing import TypeVar

from .._base.errors import RaftdError
from .._base.tasks_async import run_blocking, shielded
from .._http.deadlines import LoopDeadline
from .._http.lanes import Lane
from .._http.messages import Call, Page, named
from .._http.network import NetworkError
from .._http.pools_async import Pools, Ticket
from .._http.wire import endpoint_of
from .._leases.waits import Asking
from .arguments import check
from .claims import Claim, Lease, claim_of
from .cluster import Cluster
from .failover import Attempts, Failure, Reply, Send, Wait
from .steps import Cleanup, Fenced, Step, Steps

T = TypeVar("T")


class AsyncTransport:
    """The way to a cluster."""

    def __init__(self, cluster: Cluster):
        self.cluster = cluster
        self.pools = Pools(cluster.access.certificates)

    async def close(self) -> None:
        await self.pools.aclose()

    @asynccontextmanager
    async def admitted(self, lane: Lane) -> AsyncIterator[float]:
        """Waits for a place in the lane, and holds it during the body. Yields the seconds of the timeout used up."""
        ticket = Ticket()
        with self.pools.get().queues[lane].joined(ticket) as spent:
            await ticket.wait()
            yield spent()

    async def call(self, call: Call[T], lease: Claim | str | None = None, key: str | None = None) -> T:
        """Raises LeaseLost if there is a lease that is lost, and then changes nothing."""
        # The same as `admitted`, without the cost of a generator.
        ticket = Ticket()
        with self.pools.get().queues[call.request.lane].joined(ticket) as spent:
            await ticket.wait()
            if lease is None and key is None:
                return await self.carry_out(self.cluster.attempts(call, spent()))
            return await self.call_admitted(call, spent(), lease, key)

    async def call_admitted(
        self, call: Call[T], spent: float, lease: Claim | str | None = None, key: str | None = None
    ) -> T:
        """The same for a caller that holds a place already."""
        check(lease=lease, idempotency_key=key)
        call = named(call, key)
        claim = claim_of(lease)
        if claim is None:
            return await self.carry_out(self.cluster.attempts(call, spent))
        with claim._condition(call) as conditional:
            return await self.carry_out(self.cluster.attempts(conditional, spent))

    async def acquire(self, asking: Asking) -> Lease:
        """The first request queues like any call. Waiting for a held lease takes a connection outside the limits."""
        async with self.admitted(Lane.CALL) as spent:
            lease = await self.carry_out(asking.first_attempts(spent))
        if lease is not None:
            return lease
        return await self.carry_out(asking.attempts())

    async def release(self, asking: Asking) -> None:
        """A lease that cannot be released expires by itself."""
        if not asking.may_hold:
            return
        try:
            async with self.admitted(Lane.RELEASE) as spent:
                await self.carry_out(asking.ended(spent))
        except RaftdError:
            pass

    async def items(
        self, call: Call[Page[T]], lease: Claim | str | None = None, key: str | None = None
    ) -> AsyncIterator[T]:
        """The items of all pages. A page is read when it is needed."""
        following: Call[Page[T]] | None = call
        number = 0
        while following is not None:
            page = await self.call(following, lease, None if key is None else f"{key}/{number}")
            for item in page.items:
                yield item
            following = page.next
            number += 1

    async def run(self, steps: Steps[T]) -> T:
        """Executes an operation, which also gets a cancellation."""
        try:
            step = next(steps)
            while True:
                try:
                    outcome = await self.execute(step)
                except BaseException as error:
                    step = steps.throw(error)
                else:
                    step = steps.send(outcome)
        except StopIteration as end:
            result: T = end.value
            return result

    async def execute(self, step: Step) -> object:
        if isinstance(step, Call):
            return await self.call(step)
        if isinstance(step, Fenced):
            return await self.call(step.call, step.lease)
        if isinstance(step, Wait):
            await asyncio.sleep(step.seconds)
        elif isinstance(step, Cleanup):
            with shielded():
                await self.call(step.call)
        else:
            await run_blocking(step)
        return None

    async def carry_out(self, attempts: Attempts[T], send: Callable[[Send], Awaitable[Reply]] | None = None) -> T:
        """Does what `attempts` says until it has a result. `send` takes the place of the method with this name."""
        send = send or self.send
        reply: Reply = None
        while True:
            try:
                step = attempts.send(reply)
            except StopIteration as end:
                result: T = end.value
                return result
            if isinstance(step, Wait):
                # Raises if the attempt has failed because the client was closed.
                self.pools.get()
                await asyncio.sleep(step.seconds)
                reply = None
            else:
                reply = await send(step)

    async def send(self, step: Send) -> Reply:
        pool = self.pools.get()
        self.cluster.survey_if_due()
        deadline = LoopDeadline(step.timeout, step.pauses)
        endpoint = endpoint_of(step.node.url)
        head = endpoint.head(step.request, self.cluster.access.headers)
        connection = pool.take(endpoint.origin)
        try:
            await connection.send(head, step.request, deadline)
            return await connection.read_all(deadline, step.request.is_transfer)
        except NetworkError as error:
            pool.discard(endpoint.origin)
            return Failure(str(error), error.was_sent, deadline.moving_seconds)
        finally:
            deadline.end()
            pool.give_back(connection)
