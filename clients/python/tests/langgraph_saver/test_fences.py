"""Only the holder of its lease moves a thread on."""

import asyncio
from contextvars import Context, ContextVar

import pytest
from raftd import AsyncClient, Client, LeaseLost
from raftd.langgraph import RaftdSaver

from .threads import chain, config, latest, on, put, versioned


@pytest.fixture
def client(urls):
    with Client(*urls, timeout=50) as client:
        yield client


def test_no_write_of_a_lost_lease_changes_anything(client, urls):
    async def awaited(method, arguments):
        async with AsyncClient(*urls, timeout=50) as other:
            await getattr(RaftdSaver(other, lease=lease.claim), "a" + method)(*arguments)

    with client.lease("thread", ttl=600) as lease:
        saver = RaftdSaver(client, lease=lease.claim, part_size=1000)
        place = put(saver, put(saver, config(), "1"), "2", "kept")
    before = list(client.list())
    for method, *arguments in [
        ("put", place, versioned("3"), {}, {}),
        ("put", place, versioned("3", value=(1, "x" * 5000)), {}, {}),
        ("put_writes", place, [("value", 1)], "task"),
        ("copy_thread", "thread", "copy"),
        ("prune", ["thread"]),
        ("delete_for_runs", ["run"]),
        ("delete_thread", "thread"),
    ]:
        with pytest.raises(LeaseLost):
            getattr(saver, method)(*arguments)
        with pytest.raises(LeaseLost):
            asyncio.run(getattr(saver, "a" + method)(*arguments))
        with pytest.raises(LeaseLost):
            asyncio.run(awaited(method, arguments))
    assert list(client.list()) == before
    assert latest(saver, config()) == "kept"


def test_a_worker_that_was_taken_for_dead_leaves_the_finished_thread_alone(client):
    held = ContextVar("held")
    saver = RaftdSaver(client, lease=lambda thread: held.get())

    def take_over():
        with client.lease("order", owner="next", ttl=600) as next_lease:
            held.set(next_lease)
            chain(saver, "next").invoke(None, on("order"))

    def stand_still(state):
        client.put("ended", "", lease=lease.ending)
        Context().run(take_over)
        return {"log": ["first"]}

    with client.lease("order", ttl=600) as lease, pytest.raises(LeaseLost):
        held.set(lease.claim)
        chain(saver, stand_still).invoke({"log": []}, on("order"), durability="sync")
    assert chain(saver, "next").get_state(on("order")).values["log"] == ["next"]


def test_a_thread_without_a_lease_is_not_written(client):
    with client.lease("17", ttl=600) as lease:
        graph = chain(RaftdSaver(client, lease={"17": lease}.get), "a")
        graph.invoke({"log": []}, on(17))
        with pytest.raises(LeaseLost, match="thread 18: the lease= function"):
            graph.invoke({"log": []}, on(18))
    assert graph.get_state(on(18)).values == {}


def test_mistakes_are_named(client):
    with pytest.raises(TypeError, match="with client.lease"):
        put(RaftdSaver(client, lease=client.lease("not entered")), config(), "1")
    with pytest.raises(ValueError, match="not a lease claim"):
        put(RaftdSaver(client, lease="name"), config(), "1")
    with pytest.raises(TypeError, match="list of ids"):
        RaftdSaver(client).prune("17", strategy="delete")
    with pytest.raises(TypeError, match="raftd.Client"):
        RaftdSaver("http://127.0.0.1:8001")
