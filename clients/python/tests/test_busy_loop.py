"""Calls and leases while other tasks block the event loop."""

import asyncio
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from threading import Event
from uuid import uuid4

import pytest
from raftd import AsyncClient, Client, LeaseLost, Unavailable
from raftd._core.failover import LONGEST_TIMEOUT, Failure, Result
from raftd._core.steps import Send
from raftd._kv.keys import put
from servers import Request, Response, serving
from testbed.node import Node
from virtual import Clock, carry_out

TTL = 4.0


@asynccontextmanager
async def blocked(seconds: float) -> AsyncIterator[None]:
    """Each iteration of the loop takes this long."""

    async def block() -> None:
        while True:
            time.sleep(seconds)
            await asyncio.sleep(0)

    task = asyncio.create_task(block())
    try:
        yield
    finally:
        task.cancel()


@pytest.mark.extended
@pytest.mark.parametrize("pause", [TTL / 12, TTL * 0.7])
async def test_a_reply_survives_pauses(node: Node, pause: float) -> None:
    count = round(2.8 * TTL / pause)

    async with AsyncClient(node.url, timeout=3) as client:
        log = client.session(uuid4().hex)
        async with log.writer(lease_ttl=TTL) as reply:
            for number in range(count):
                time.sleep(pause)
                await reply.write(number)
        assert [entry.data async for entry in log.follow()] == list(range(count))


@pytest.mark.extended
async def test_a_lease_survives_an_iteration_that_is_longer_than_its_ttl(node: Node) -> None:
    async def block() -> None:
        time.sleep(TTL / 8)

    async with AsyncClient(node.url) as client, client.lease(uuid4().hex, ttl=TTL) as lease:
        await asyncio.gather(*(block() for _ in range(12)))
        assert await client.put("busy", "", lease=lease)


@pytest.mark.extended
async def test_a_busy_loop_connects_and_acquires(node: Node) -> None:
    client = AsyncClient(node.url.replace("127.0.0.1", "localhost"), timeout=2)
    async with client, blocked(TTL / 3), client.lease(uuid4().hex, ttl=TTL) as lease:
        assert await client.put("busy", "", lease=lease)


@pytest.mark.extended
def test_a_loop_that_hangs_loses_its_lease(node: Node) -> None:
    name = uuid4().hex

    async def story() -> None:
        async with AsyncClient(node.url) as client, client.lease(name, ttl=TTL) as lease:
            with Client(node.url) as other, other.lease(name, owner="other", wait=LONGEST_TIMEOUT) as next_lease:
                assert lease.lost and next_lease.token > lease.token

    with pytest.raises(LeaseLost) as lost:
        asyncio.run(story())
    assert "event loop was blocked" in str(lost.value.__cause__)


def test_a_busy_loop_still_gives_up_a_silent_node() -> None:
    is_over = Event()

    def stall(_: Request) -> Response:
        is_over.wait(LONGEST_TIMEOUT)
        return Response(503)

    async def story(url: str) -> None:
        async with AsyncClient(url, timeout=0.2) as client, blocked(0.03):
            await client.get("key")

    with serving(stall) as url, pytest.raises(Unavailable, match="timed out"):
        asyncio.run(story(url))
    is_over.set()


@pytest.mark.parametrize(("was_sent", "count"), [(False, 5), (True, 2)])
def test_pauses_do_not_let_a_retry_outlive_its_idempotency_key(was_sent: bool, count: int) -> None:
    clock, steps = Clock(), []
    cluster = Client("http://127.0.0.1:1", timeout=10)._transport.cluster
    cluster.clock = clock

    def fail(step: Send) -> Result:
        steps.append(step)
        clock.now += 32
        step.pauses.add(30)
        return Failure("no response", was_sent)

    with pytest.raises(Unavailable):
        carry_out(cluster.attempts(put("key", "", None)), clock, fail)
    assert len(steps) == count
