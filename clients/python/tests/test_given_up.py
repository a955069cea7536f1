"""Whoever gives up while he asks for a lease leaves it free."""

import _thread
import asyncio
import signal
from threading import Event, Thread, Timer
from types import SimpleNamespace

import pytest
from raftd import AsyncClient, Client, LeaseHeld, Unavailable
from testbed.cluster import Cluster

TTL = 600.0
"""Longer than any test."""
TRIES = 60


def test_a_cancelled_task_holds_nothing(urls: list[str]) -> None:
    async def cancel() -> list[str]:
        async with AsyncClient(*urls) as client:

            async def hold(name: str) -> None:
                async with client.lease(name, ttl=TTL):
                    await asyncio.Event().wait()

            for number in range(TRIES):
                task = asyncio.create_task(hold(f"cancelled/{number}"))
                # From before the request to after its answer.
                await asyncio.sleep(number / 5000)
                task.cancel()
                with pytest.raises(asyncio.CancelledError):
                    await task
            return [holder.lease async for holder in client.holders("cancelled/")]

    assert asyncio.run(cancel()) == []


def test_an_interrupted_program_holds_nothing(urls: list[str], request: pytest.FixtureRequest) -> None:
    # A job that a shell has put into the background ignores SIGINT.
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    request.addfinalizer(lambda: signal.signal(signal.SIGINT, before))
    with Client(*urls) as client:
        for number in range(TRIES):
            timer = Timer(number / 5000, _thread.interrupt_main)
            with pytest.raises(KeyboardInterrupt):
                timer.start()
                with client.lease(f"interrupted/{number}", ttl=TTL):
                    timer.join()
                    signal.pause()
            timer.join()
        assert list(client.holders("interrupted/")) == []


def test_an_interrupt_before_the_renewals_start_releases_it(urls: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    class Interrupted(Thread):
        def start(self) -> None:
            raise KeyboardInterrupt

    monkeypatch.setattr("raftd._leases.holding.threading", SimpleNamespace(Event=Event, Thread=Interrupted))
    with Client(*urls) as client:
        with pytest.raises(KeyboardInterrupt), client.lease("unrenewed", ttl=TTL):
            pytest.fail("the body runs")
        assert client.holder("unrenewed") is None


async def test_who_waits_for_another_is_free_at_once(urls: list[str]) -> None:
    async def wait(client: AsyncClient) -> None:
        async with client.lease("busy", wait=60.0):
            pytest.fail("both have it")

    async with AsyncClient(*urls) as client, client.lease("busy", owner="first") as held:
        task = asyncio.create_task(wait(client))
        await asyncio.sleep(0.1)
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task
        holder = await client.holder("busy")
        assert holder is not None
        assert holder.token == held.token


@pytest.mark.extended
def test_a_lease_that_came_too_late_is_given_back(cluster: Cluster, urls: list[str]) -> None:
    with Client(*urls) as client:
        for node in cluster.nodes:
            node.send_signal(signal.SIGSTOP)
        try:
            with pytest.raises(Unavailable), client.lease("late", ttl=TTL):
                pytest.fail("nobody has answered")
        finally:
            for node in cluster.nodes:
                node.send_signal(signal.SIGCONT)
        cluster.wait_ready()

        def is_free() -> bool:
            try:
                with client.lease("late", ttl=TTL):
                    return True
            except LeaseHeld:
                return False

        cluster.wait_for("the lease to be free", is_free)
