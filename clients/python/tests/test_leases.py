"""Leases on three nodes."""

import asyncio
import signal
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from queue import SimpleQueue
from random import Random

import pytest
from raftd import AsyncClient, Client, Conflict, Holder, Lease, LeaseHeld, LeaseLost, Put
from raftd._leases import requests as _leases
from testbed.cluster import Cluster
from testbed.programs import Programs
from virtual import skipping

SHORT = 1.0
"""The least that a lease lasts, in seconds."""
LAST_SECONDS = 2.0
"""Enough for a holder to notice that a renewal is due, and to attempt it."""


def with_a_stopped_clock(lease: Lease) -> Lease:
    """The lease as its holder sees it whose machine was asleep."""
    return Lease(lease.name, lease.token, lease.ttl, asked_at=0.0, clock=lambda: 0.0)


def writes(client: Client, lease: Callable[[], Lease]) -> list[Callable[[], object]]:
    """One of each kind."""
    session, heap = client.session("under"), client.heap("under")
    return [
        lambda: client.put("under", "", lease=lease()),
        lambda: client.transaction([], [Put("under", "")], lease=lease()),
        lambda: client.delete("under", lease=lease()),
        lambda: session.append("x = 1", "heap", lease=lease()),
        lambda: session.fork("under too", lease=lease()),
        lambda: session.trim(before=1, lease=lease()),
        lambda: session.delete(lease=lease()),
        lambda: heap.replace({"a": "b"}, lease=lease()),
        lambda: heap.merge({"a": "c"}, lease=lease()),
        lambda: heap.delete("a", lease=lease()),
    ]


@contextmanager
def silent(cluster: Cluster) -> Iterator[None]:
    for node in cluster.nodes:
        node.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        for node in cluster.nodes:
            node.send_signal(signal.SIGCONT)
        cluster.wait_ready()


def wait_for_renewal(cluster: Cluster, lease: Lease) -> None:
    end = lease._end
    cluster.wait_for("a renewal", lambda: lease._end > end)


def test_one_client_has_it_at_a_time(urls: list[str]) -> None:
    with Client(*urls) as first, Client(*urls) as second:
        with first.lease("task/7", owner="w1", ttl=200, value="at home") as lease:
            holder = Holder("task/7", "w1", "at home", lease.token, 200)
            assert second.holder("task/7") == holder
            assert list(second.holders("task/")) == [holder]
            with pytest.raises(LeaseHeld, match="acquire lease task/7: `w1` holds") as held, second.lease("task/7"):
                pytest.fail("both have it")
            assert held.value.owner == "w1"
        assert second.holder("task/7") is None
        with second.lease("task/7") as later:
            assert later.token > lease.token


def test_every_write_may_depend_on_it(urls: list[str]) -> None:
    with Client(*urls) as client:
        with client.lease("under") as lease:
            for write in writes(client, lambda: lease):
                write()
        for write in writes(client, lambda: with_a_stopped_clock(lease)):
            with pytest.raises(LeaseLost, match="the lease has expired or was released.* Stop the work"):
                write()
        assert client.session("under too").latest() is not None
        assert client.get("under") is None


@pytest.mark.extended
def test_it_lasts_while_nodes_are_killed(cluster: Cluster, urls: list[str], random: Random) -> None:
    with Client(*urls) as client, client.lease("kept", ttl=20) as lease:
        for node in random.sample(cluster.nodes, 3):
            node.kill()
            wait_for_renewal(cluster, lease)
            cluster.start([node])
        client.put("kept", "", lease=lease)


def test_a_lost_lease_stops_the_work(cluster: Cluster, urls: list[str]) -> None:
    lost: SimpleQueue[Lease] = SimpleQueue()
    client = Client(*urls)
    clock = skipping(client)
    with (
        client,
        pytest.raises(LeaseLost, match="lease lost: it was not renewed"),
        client.lease("lost", on_lost=lost.put) as lease,
        silent(cluster),
    ):
        clock.now += lease.seconds_left - LAST_SECONDS
        assert lost.get(timeout=30.0) is lease
        assert lease.lost
        client.put("lost", "", lease=lease)


def test_leaving_a_lost_lease_says_so(urls: list[str]) -> None:
    with Client(*urls) as client, pytest.raises(LeaseLost, match="lease left"), client.lease("left") as lease:
        lease._was_refused(LeaseLost("a node says so"))


def test_a_lost_lease_cancels_the_task(cluster: Cluster, urls: list[str]) -> None:
    lost: list[str] = []

    async def hold() -> None:
        client = AsyncClient(*urls)
        clock = skipping(client)
        async with client, client.lease("cancelled", on_lost=lambda lease: lost.append(lease.name)) as lease:
            with silent(cluster):
                clock.now += lease.seconds_left - LAST_SECONDS
                await asyncio.Event().wait()

    with pytest.raises(LeaseLost, match="lease cancelled: it was not renewed"):
        asyncio.run(hold())
    assert lost == ["cancelled"]


@pytest.mark.parametrize("error", [TimeoutError, asyncio.CancelledError, KeyError])
async def test_what_the_task_raises_is_left_alone(urls: list[str], error: type[BaseException]) -> None:
    async with AsyncClient(*urls) as client:
        with pytest.raises(error, match="mine"):
            async with client.lease("failed"):
                assert await client.holder("failed") is not None
                raise error("mine")
        assert [holder async for holder in client.holders("failed")] == []


def test_it_is_waited_for(urls: list[str]) -> None:
    """Until its holder lets go, and until its holder is gone."""
    with Client(*urls) as client, ThreadPoolExecutor() as pool:

        def take() -> int:
            with client.lease("awaited", wait=60.0) as lease:
                return lease.token

        with client.lease("awaited") as held:
            next_token = pool.submit(take)
        assert next_token.result() > held.token
        gone = _leases.Terms("awaited", "gone", SHORT, value="", wait=0.0)
        token = client._transport.call(_leases.acquire(gone, wait=0.0))
        assert take() > token


def test_it_can_be_had_from_nodes_that_have_just_been_started(programs: Programs, tmp_path: Path) -> None:
    with Cluster.on_free_ports(programs, tmp_path) as cluster:
        for node in cluster.nodes:
            node.start()
        with Client(*(node.url for node in cluster.nodes), timeout=50.0) as client, client.lease("first") as lease:
            client.put("first", "", lease=lease)


def test_it_is_not_waited_for_too_long(urls: list[str]) -> None:
    with Client(*urls) as client, client.lease("kept"), pytest.raises(LeaseHeld), client.lease("kept", wait=0.5):
        pytest.fail("both have it")


def test_others_learn_who_is_next(urls: list[str]) -> None:
    with Client(*urls) as client, ThreadPoolExecutor() as pool:
        with client.lease("leader", owner="first") as first:
            later = pool.submit(client.holder, "leader", after=first.token, wait=60.0)
            assert client.holder("leader", after=first.token, wait=0.1) == client.holder("leader")
        assert client.holder("leader", after=first.token, wait=0.1) is None
        with client.lease("leader", owner="second", value="at home") as second:
            assert later.result() == Holder("leader", "second", "at home", second.token, second.ttl)


def test_the_last_write_ends_it(urls: list[str]) -> None:
    with Client(*urls) as client:
        log = client.session("ending")
        with client.lease("ending") as lease:
            with pytest.raises(Conflict):
                log.append("x = 1", "heap", expected_index=7, lease=lease.ending)
            assert client.holder("ending") is not None
            log.append("x = 1", "heap", expected_index=0, lease=lease.ending)
            assert client.holder("ending") is None
            with pytest.raises(LeaseLost, match="the lease has expired or was released"):
                log.append("x = 2", "heap", lease=lease)
        assert len(list(log.entries())) == 1


def test_a_second_use_of_one_block_is_explained_and_a_decorator_is_reusable(urls: list[str]) -> None:
    async def main() -> None:
        async with AsyncClient(*urls) as client, (block := client.lease("once")) as lease:
            with pytest.raises(RuntimeError, match=r"Call lease\(\) for each block"):
                await block.__aenter__()
            await client.put("once", "", lease=lease)

    asyncio.run(main())
    with Client(*urls) as client:
        with (block := client.lease("once")):
            pass
        with pytest.raises(RuntimeError, match="used already"), block:
            pass
        holder = client.lease("once")(client.holder)  # type: ignore[operator]
        assert holder("once").token < holder("once").token
