"""Concurrent calls queue for a bounded number of connections."""

import asyncio
import multiprocessing
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AsyncExitStack, ExitStack, suppress
from threading import Event

import pytest
from raftd import AsyncClient, Client, Conflict, Lease, Unavailable
from raftd._http.lanes import LIMITS, Lane, Queue
from raftd._http.pool import Pool
from servers import Request, Response, forward, serving
from testbed.node import Node
from testbed.ports import free_ports
from virtual import Clock

CALLS = int(LIMITS[Lane.CALL])


class Gate:
    """A proxy that holds back the requests with `held` in their path until it is opened."""

    url: str

    def __init__(self, node: Node):
        self.requests: list[Request] = []
        self.opened = Event()
        self._node = node

    def __call__(self, request: Request) -> Response:
        self.requests.append(request)
        if "held" in request.path:
            self.opened.wait(60)
        return forward(request, self._node.url)

    def count(self, text: str) -> int:
        return sum(text in request.path for request in list(self.requests))


@pytest.fixture
def gate(node: Node) -> Iterator[Gate]:
    gate = Gate(node)
    with serving(gate) as gate.url:
        yield gate
        gate.opened.set()


@pytest.fixture
def connections(monkeypatch: pytest.MonkeyPatch) -> set[object]:
    """All that clients have used."""
    used: set[object] = set()
    give_back = Pool.give_back
    monkeypatch.setattr(Pool, "give_back", lambda pool, connection: used.add(connection) or give_back(pool, connection))  # type: ignore[func-returns-value]
    return used


async def until(condition: Callable[[], bool]) -> None:
    async with asyncio.timeout(30):
        while not condition():
            await asyncio.sleep(0.005)


def test_thousands_of_gathered_puts_succeed(node: Node, connections: set[object]) -> None:
    async def put_all() -> list[int]:
        async with AsyncClient(node.url, timeout=50) as client:
            return await asyncio.gather(*(client.put(f"pool/rows/{number}", "v") for number in range(2000)))

    assert len(set(asyncio.run(put_all()))) == 2000
    assert len(connections) <= CALLS


def test_free_leases_queue_like_other_calls(node: Node, connections: set[object]) -> None:
    async def hold(client: AsyncClient, name: str) -> None:
        async with client.lease(name, wait=60, ttl=600):
            pass

    async def hold_all() -> None:
        async with AsyncClient(node.url, timeout=50) as client:
            await asyncio.gather(*(hold(client, f"pool/free/{number}") for number in range(4 * CALLS)))

    asyncio.run(hold_all())
    assert len(connections) <= CALLS + LIMITS[Lane.RELEASE]


def test_threads_queue_and_a_forked_process_has_its_own_places(gate: Gate, connections: set[object]) -> None:
    with Client(gate.url, timeout=50) as client, ThreadPoolExecutor(2 * CALLS) as threads:
        puts = [threads.submit(client.put, f"pool/held/{number}", "v") for number in range(2 * CALLS)]
        queue = client._transport.pools.get().queues[Lane.CALL]
        asyncio.run(until(lambda: gate.count("held") == len(queue._waiting) == CALLS))
        child = multiprocessing.get_context("fork").Process(target=client.put, args=("pool/child", ""), daemon=True)
        child.start()
        child.join(30)
        gate.opened.set()
        assert child.exitcode == 0
        assert len({put.result() for put in puts}) == 2 * CALLS
    assert len(connections) == CALLS


async def test_a_full_queue_delays_no_renewal_and_no_release(gate: Gate, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Lease, "_pause", 0.05)

    async with AsyncClient(gate.url, timeout=50) as client:
        async with client.lease("pool/renewed", ttl=600):
            puts = asyncio.gather(*(client.put("pool/held", "v") for _ in range(2 * CALLS)))
            await until(lambda: gate.count("held") == CALLS)
            renewals = gate.count("/renew")
            await until(lambda: gate.count("/renew") > renewals)
        assert gate.count("held") == CALLS
        gate.opened.set()
        await puts


async def test_watches_waits_and_transfers_leave_room_for_calls(node: Node, gate: Gate) -> None:
    async with AsyncClient(node.url) as client, AsyncExitStack() as watches, asyncio.timeout(30):
        for _ in range(CALLS + 1):
            await watches.enter_async_context(client.watch("pool/watched"))
        await client.put("pool/watched", "")

    def respond(request: Request) -> Response:
        is_wait = "wait=" in request.path and not request.path.endswith("wait=0.0")
        if is_wait:
            waits.append(request)
            gate.opened.wait(60)
        return gate(request)

    waits: list[Request] = []
    with serving(respond) as url:
        async with AsyncClient(url, timeout=50) as client, asyncio.timeout(30):
            heap = client.heaps["pool/held"]
            slow = [asyncio.create_task(heap.write(bytes(70_000))) for _ in range(CALLS)]
            reads = [asyncio.create_task(heap.read()) for _ in range(CALLS)]
            holders = [asyncio.create_task(client.holder("pool/awaited", wait=60)) for _ in range(CALLS + 1)]
            transfers = LIMITS[Lane.UPLOAD] + LIMITS[Lane.DOWNLOAD]
            await until(lambda: len(waits) > CALLS and gate.count("held") >= transfers)
            await client.put("pool/quick", "")
            await client.heaps["pool/small"].write(b"small")
            assert gate.count("held") == transfers
            for task in [*slow, *reads, *holders]:
                task.cancel()
            await asyncio.wait([*slow, *reads, *holders])


async def test_cancelled_calls_give_their_places_back(gate: Gate) -> None:
    async with AsyncClient(gate.url, timeout=50) as client:
        for expected in (CALLS, 2 * CALLS):
            puts = [asyncio.create_task(client.put("pool/held", "v")) for _ in range(3 * CALLS)]
            await until(lambda: gate.count("held") >= expected)  # noqa: B023
            for put in puts:
                put.cancel()
            await asyncio.wait(puts)
            assert gate.count("held") == expected


def test_close_fails_the_queued_calls(gate: Gate) -> None:
    async def story() -> list[int | BaseException]:
        client = AsyncClient(gate.url, timeout=50)
        puts = asyncio.gather(*(client.put("pool/held", "v") for _ in range(3 * CALLS)), return_exceptions=True)
        await until(lambda: gate.count("held") == CALLS)
        await client.close()
        return await asyncio.wait_for(puts, 30)

    assert {str(error) for error in asyncio.run(story())} == {"the client is closed: create a new one"}
    assert gate.count("held") == CALLS


def test_a_dead_cluster_fails_the_whole_queue(monkeypatch: pytest.MonkeyPatch) -> None:
    """Time stands still while the calls arrive, and the first failed attempt takes the whole timeout."""
    clock = Clock()
    start = clock.now
    monkeypatch.setattr("raftd._http.pool.now", clock)

    async def put_all() -> list[int | BaseException]:
        async with AsyncClient(f"http://127.0.0.1:{free_ports(1)[0]}", timeout=50) as client:
            cluster = client._transport.cluster
            monkeypatch.setattr(cluster, "clock", clock)
            monkeypatch.setattr(cluster._nodes, "failed", lambda *_: setattr(clock, "now", start + 51))
            return await asyncio.gather(*(client.put("key", "v") for _ in range(1000)), return_exceptions=True)

    errors = asyncio.run(put_all())
    assert all(isinstance(error, Unavailable) and not error.outcome_unknown for error in errors)
    assert ["it was not sent" in str(error) for error in errors] == [False] * CALLS + [True] * (1000 - CALLS)


@pytest.mark.parametrize(
    ("outcome", "expected"), [(None, 0), (Conflict(""), 0), (KeyboardInterrupt(), 0), (Unavailable(""), 10)]
)
def test_queueing_counts_only_since_the_last_response_of_a_failing_cluster(
    outcome: BaseException | None, expected: float
) -> None:
    clock = Clock()
    queue = Queue(1, clock)
    tickets = [Event() for _ in range(3)]
    places = [ExitStack() for _ in tickets]
    *_, spent = [place.enter_context(queue.joined(ticket)) for place, ticket in zip(places, tickets, strict=True)]
    clock.now += 600
    places[0].close()
    assert [ticket.is_set() for ticket in tickets] == [True, True, False]
    clock.now += 10
    with suppress(BaseException), places[1]:
        if outcome is not None:
            raise outcome
    assert tickets[2].is_set()
    assert spent() == expected
