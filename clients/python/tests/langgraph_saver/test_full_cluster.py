"""Reads and deletions of threads on keys, and of items, work on a node that has reached its size limits."""

import asyncio
from itertools import count

import pytest
from raftd import AsyncClient, Client, RaftdError
from raftd.langgraph import RaftdSaver, RaftdStore
from testbed.cluster import Cluster

from .releases import on_keys, released
from .threads import chain, config, ids, latest, on, put

NOTES = ("notes",)
LIMITS = ["--max-state-size=1MiB", "--max-contents-size=1MiB"]


def fill(client, names):
    """Leaves less free space than any write of the saver or the store needs."""
    for size in (1 << 17, 1 << 14, 1 << 11, 1 << 8, 0):
        with pytest.raises(RaftdError, match="max-state-size"):
            for _ in range(100):
                client.put(f"filler/{next(names)}", b"x" * size)


@pytest.mark.parametrize("kind", [Client, AsyncClient])
def test_every_read_and_deletion_works_and_graphs_continue(kind, programs, tmp_path, clock, random, caplog):
    async def scenario(client, tested, old):
        ttl = {"default_ttl": 10, "refresh_on_read": True}
        saver = RaftdSaver(tested, ttl=ttl)
        writer = on_keys(old, ttl=ttl, part_size=100_000)
        store = RaftdStore(tested, ttl=ttl)
        names = count()

        async def when_full(target, method, *arguments):
            fill(client, names)
            if kind is Client:
                return getattr(target, method)(*arguments)
            return await getattr(target, "a" + method)(*arguments)

        for thread in ("pruned", "deleted", "undone", "expired"):
            first = put(writer, config(thread), "1", random.randbytes(250_000), run="first")
            put(writer, first, "2", thread, run=thread)
        with pytest.raises(RaftdError, match="max-contents-size"):
            client.heap("filler").write(random.randbytes(100_000))
        for key in "ab":
            store.put(NOTES, key, {})
        clock.minutes = 5

        assert (await when_full(saver, "get_tuple", config("expired"))).checkpoint["id"] == "2"
        assert (await when_full(store, "get", NOTES, "a")).key == "a"
        assert len(await when_full(store, "search", NOTES)) == 2
        assert caplog.text.count("was not refreshed") == 3 and "max-state-size" in caplog.text
        await when_full(saver, "prune", ["pruned"])
        assert ids(saver.list(config("pruned"))) == ["2"]
        await when_full(saver, "delete_thread", "deleted")
        assert latest(saver, config("deleted")) is None
        await when_full(saver, "delete_for_runs", ["undone"])
        assert saver.get_tuple(config("undone")).checkpoint["id"] == "1"
        await when_full(store, "delete", NOTES, "a")
        clock.minutes = 60
        assert await when_full(store, "sweep_ttl") == 1
        assert await when_full(saver, "sweep_ttl") == 3
        assert [*client.list("langgraph/"), *client.heaps.list()] == []

        client.delete("filler/0")
        graph = chain(saver, "a")
        assert [graph.invoke({"log": []}, on("deleted"))["log"] for _ in range(2)] == [["a"], ["a", "a"]]
        if closing := tested.close():
            await closing

    with Cluster.on_free_ports(programs, tmp_path, LIMITS, count=1) as cluster:
        cluster.start()
        with Client(url := cluster.nodes[0].url, timeout=50) as client, released("0.11").Client(url, timeout=50) as old:
            asyncio.run(scenario(client, kind(url, timeout=50), old))
