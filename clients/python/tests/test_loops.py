"""An AsyncClient in several event loops, one after the other and side by side."""

import asyncio
from concurrent.futures import ThreadPoolExecutor

from raftd import AsyncClient, Client, KeyChange

RUNS = 20


def test_one_client_serves_one_run_after_the_other(urls: list[str]) -> None:
    client = AsyncClient(*urls[:1])
    log = client.session("runs")
    for number in range(RUNS):
        assert asyncio.run(log.append(f"run {number}", "heap")) == number
    with Client(*urls) as reader:
        assert len(list(reader.session("runs").entries())) == RUNS


def test_threads_with_loops_of_their_own_share_it(urls: list[str]) -> None:
    client = AsyncClient(*urls)

    async def write(number: int) -> bytes:
        await client.put(f"loops/{number}", str(number))
        found = await client.get(f"loops/{number}")
        return b"" if found is None else found.value

    with ThreadPoolExecutor(8) as pool:
        found = list(pool.map(lambda number: asyncio.run(write(number)), range(80)))
    assert found == [str(number).encode() for number in range(80)]


def test_a_watch_goes_on_in_the_next_loop(urls: list[str]) -> None:
    client = AsyncClient(*urls)
    with Client(*urls) as writer:
        changes = client.watch("next loop", from_revision=writer.put("next loop", "0"))

        async def take() -> KeyChange:
            return await anext(changes)

        for value in ("0", "1", "2"):
            if value != "0":
                writer.put("next loop", value)
            assert asyncio.run(take()).value == value.encode()
