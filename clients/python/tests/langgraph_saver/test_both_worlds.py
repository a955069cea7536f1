"""One saver and one store serve blocking and awaited calls, whichever client they have."""

import asyncio
from concurrent.futures import ThreadPoolExecutor

import pytest
from raftd import AsyncClient, Client
from raftd.langgraph import RaftdSaver, RaftdStore
from raftd.langgraph._runner import MOST_REQUESTS

from .memory import DawdlingClient, MemoryClient
from .threads import chain, on


@pytest.mark.parametrize("kind", [Client, AsyncClient])
@pytest.mark.parametrize("exclusive", [False, True])
def test_invoke_works_inside_of_the_nodes_of_an_ainvoke(kind, exclusive, urls):
    client, name = kind(*urls, timeout=50), f"{kind.__name__}-{exclusive}"
    inner, store = chain(None, "inner"), RaftdStore(client)

    def plain(state):
        store.put((name,), "note", {"by": "plain"})
        return inner.invoke({"log": []})

    async def awaited(state):
        assert store.get((name,), "note").value == (await store.aget((name,), "note")).value
        return inner.invoke({"log": []})

    def loop_of_its_own(state):
        return asyncio.run(inner.ainvoke({"log": []}))

    graph = chain(RaftdSaver(client, exclusive=exclusive), plain, awaited, loop_of_its_own)

    async def run():
        asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(1))
        await graph.ainvoke({"log": []}, on(name))

    asyncio.run(run())
    assert graph.get_state(on(name)).values["log"] == ["inner"] * 3
    if closing := client.close():
        asyncio.run(closing)
    with pytest.raises(RuntimeError, match="closed"):
        graph.get_state(on(name))


def test_many_tasks_send_few_requests_at_a_time_in_each_loop(random):
    store = RaftdStore(client := DawdlingClient(MemoryClient(), random))

    async def ask():
        await asyncio.gather(*(store.aget(("notes",), "a") for _ in range(100)))

    asyncio.run(ask())
    asyncio.run(ask())
    assert client.most_at_a_time == MOST_REQUESTS
