"""Threads in logs fit the nodes' --max-append-size, with the default `part_size`."""

import asyncio

import pytest
from raftd import Client, InvalidRequest
from raftd.langgraph import RaftdSaver
from testbed.cluster import Cluster

from .releases import LAST_RELEASE, on_keys, released
from .test_deployments import erase, logs
from .threads import ENCRYPTED, chat, config, ids, latest, on, put


@pytest.fixture(scope="module", params=[1024, 65536])
def limit(request):
    return request.param


@pytest.fixture(scope="module")
def url(limit, programs, tmp_path_factory):
    flags = [f"--max-append-size={limit}"]
    with Cluster.on_free_ports(programs, tmp_path_factory.mktemp("limited"), flags, count=1) as cluster:
        cluster.start()
        yield cluster.nodes[0].url


@pytest.fixture
def client(url):
    with Client(url, timeout=50) as client:
        erase(client)
        yield client


def test_values_of_any_size_fit_and_the_last_release_reads_them(client, url, limit, random):
    saver = RaftdSaver(client, ttl={"default_ttl": 60})
    near = [max(0, limit * 3 // 4 - random.randrange(1000)) for _ in range(20)]
    package = released(LAST_RELEASE)
    with package.Client(url, timeout=50) as old:
        for number, size in enumerate([10 * limit + 70_000, *near, *random.sample(range(3 * limit), 10)]):
            value = random.randbytes(size)
            place = put(random.choice([saver, RaftdSaver(client)]), config(f"é{number}"), "1", value)
            assert latest(RaftdSaver(client), place) == latest(package.langgraph.RaftdSaver(old), place) == value


@pytest.mark.parametrize("serde", [None, ENCRYPTED])
async def test_concurrent_chats_fit(serde, client, limit, random):
    async def talk(thread):
        texts = [random.randbytes(random.randrange(limit, 2 * limit)).hex() for _ in range(3)]
        for text in texts:
            await graph.ainvoke({"messages": [text]}, on(thread))
        state = await chat(RaftdSaver(client, serde=serde)).aget_state(on(thread))
        assert [each.content for each in state.values["messages"][::2]] == texts

    graph = chat(RaftdSaver(client, serde=serde))
    await asyncio.gather(*map(talk, "abc"))


def test_a_delta_with_many_ranges_fits(client, limit, random):
    value = bytearray(random.randbytes(30 * limit))
    first = put(RaftdSaver(client), config(), "1", bytes(value))
    value[::400] = random.randbytes(len(value[::400]))
    put(RaftdSaver(client), first, "2", bytes(value))
    assert latest(RaftdSaver(client), config()) == value


def test_migrations_copies_and_rewrites_fit(client, url, limit, random):
    place = config()
    with released("0.11").Client(url, timeout=50) as old:
        for number in range(20):
            value = random.randbytes(limit)
            place = put(on_keys(old), place, f"{number:02}", value, run=f"{number:036}")
    put(RaftdSaver(client), config("merged"), "0")
    RaftdSaver(client).copy_thread("thread", "merged")
    assert RaftdSaver(client).migrate() == 1
    RaftdSaver(client).copy_thread("thread", "copy")
    RaftdSaver(client).prune(["thread"])
    RaftdSaver(client).delete_for_runs([f"{3:036}"])
    saver = RaftdSaver(client)
    assert {name: len(ids(saver.list(on(name)))) for name in logs(client)} == {"thread": 1, "copy": 19, "merged": 20}
    assert {latest(saver, config(name)) for name in logs(client)} == {value}


def test_what_cannot_be_split_is_rejected_with_the_flag(client, limit):
    place = put(saver := RaftdSaver(client), config(), "1", "kept")
    with pytest.raises(InvalidRequest, match="--max-append-size"):
        saver.put_writes(place, [("value", 1)], "t" * limit)
    assert latest(saver, config()) == "kept"
