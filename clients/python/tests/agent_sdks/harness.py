"""What the tests of the Claude and OpenAI adapters share."""

import asyncio
from contextlib import asynccontextmanager

import pytest
from raftd import AsyncClient
from servers import Request, forward


@pytest.fixture
def client(urls):
    """Of all nodes, and without a time limit for the test."""
    return AsyncClient(*urls, timeout=50)


@asynccontextmanager
async def killing_leaders(cluster, random):
    """Kills and restarts one leader after the other while the body runs. Yields the list of those killed so far."""
    killed = []
    is_over = False

    async def kill():
        while not is_over:
            leader = await asyncio.to_thread(cluster.wait_leader)
            await asyncio.sleep(random.uniform(0.2, 0.8))
            leader.kill()
            await asyncio.to_thread(cluster.wait_leader)
            # Not in another thread: a node ends with the thread that started it.
            leader.start()
            await asyncio.to_thread(cluster.wait_ready, [leader], 60)
            killed.append(leader)

    killer = asyncio.create_task(kill())
    body = asyncio.current_task()
    killer.add_done_callback(lambda _: is_over or body.cancel())
    try:
        yield killed
    finally:
        is_over = True
        await killer


def revoke(lease, cluster):
    """Ends a lease without its holder's knowledge, as if the holder had stalled."""
    path = f"/v1/leases/{lease.claim.replace(';', '?token=')}"
    assert forward(Request("DELETE", path, {}, b"", 0), cluster.nodes[0].url).status == 200
