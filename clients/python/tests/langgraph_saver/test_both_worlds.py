"""One saver and one store serve blocking and awaited calls, whichever client they have."""

import asyncio
from concurrent.futures import ThreadPoolExecutor

import pytest
from raftd import AsyncClient, Client, WrongAddress
from raftd._http.lanes import LIMITS, Lane
from raftd._http.pool import Pool
from raftd.langgraph import RaftdSaver, RaftdStore

from .threads import chain, config, on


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


@pytest.mark.parametrize("kind", [Client, AsyncClient])
def test_many_tasks_share_the_bounded_pool_of_the_client(kind, urls, monkeypatch):
    connections = set()
    take = Pool.take
    monkeypatch.setattr(Pool, "take", lambda *arguments: connections.add(taken := take(*arguments)) or taken)

    async def ask():
        store = RaftdStore(client := kind(urls[0], timeout=50))
        assert await asyncio.gather(*(store.aget(("absent",), "a") for _ in range(150))) == [None] * 150
        if closing := client.close():
            await closing

    asyncio.run(ask())
    assert 0 < len(connections) <= LIMITS[Lane.CALL]


@pytest.mark.parametrize("kind", [Client, AsyncClient])
@pytest.mark.parametrize("address", ["http://{cluster_address}", "{url}/mcp", "{url}/v1"])
async def test_a_wrong_address_is_an_error_and_never_an_empty_result(kind, address, cluster):
    node = cluster.nodes[0]

    client = kind(address.format(cluster_address=node.cluster_address, url=node.url), timeout=50)
    saver = RaftdSaver(client)
    store = RaftdStore(client)
    for target, method, *arguments in [
        (saver, "get_tuple", config()),
        (saver, "get_tuple", config(checkpoint="1")),
        (saver, "delete_thread", "thread"),
        (saver, "delete_for_runs", ["run"]),
        (saver, "sweep_ttl"),
        (store, "get", ("notes",), "a"),
        (store, "search", ()),
        (store, "list_namespaces"),
        (store, "delete", ("notes",), "a"),
    ]:
        with pytest.raises(WrongAddress):
            getattr(target, method)(*arguments)
        with pytest.raises(WrongAddress):
            await getattr(target, "a" + method)(*arguments)
    with pytest.raises(WrongAddress):
        list(saver.list(config()))
    with pytest.raises(WrongAddress):
        saver.get_delta_channel_history(config=config(checkpoint="1"), channels=["log"])
    if closing := client.close():
        await closing
