"""Calls on one log that overtake each other, are cancelled, or are cut off."""

import asyncio
import os
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from itertools import count, product
from threading import Event

import pytest
from raftd import Client, Conflict
from raftd.langgraph import RaftdSaver

from . import test_races
from .memory import Cut, DawdlingClient, MemoryClient
from .test_races import REMOVALS, check, checkpoint, saver_of, thread
from .threads import chain, config, ids, latest, on, put, versioned

pytestmark = pytest.mark.usefixtures("no_pauses", "tiny_segments")

test_a_write_and_a_removal = test_races.test_a_write_and_a_removal_at_each_moment
test_a_reader_and_a_pruner = test_races.test_a_reader_finds_a_checkpoint_though_the_newest_is_pruned_meanwhile
test_a_delta_channel_and_a_pruner = test_races.test_a_delta_channel_never_loses_its_past_in_silence


@pytest.fixture
def writer_of():
    return RaftdSaver


@pytest.mark.parametrize("rounds", [25, pytest.param(1000, marks=pytest.mark.nightly(job="frameworks"))])
def test_whatever_overtakes_whatever_all_checkpoints_are_whole(rounds, random):
    test_races.race_at_random(thread(RaftdSaver), rounds, random)


@pytest.mark.parametrize("operation", [*REMOVALS, "copy", "put"])
def test_a_call_that_was_cut_has_changed_all_or_nothing(operation):
    act = (
        REMOVALS.get(operation)
        or {
            "copy": lambda saver: saver.copy_thread("thread", "copy"),
            "put": lambda saver: saver.put(config(checkpoint="3"), checkpoint("4", "c"), {}, {}),
        }[operation]
    )

    def contents(client):
        return [[check(saved) for saved in saver_of(client).list(on(name))] for name in ("thread", "copy")]

    entries = thread(RaftdSaver)
    act(saver_of(whole := MemoryClient(entries)))
    for changes in range(100):
        client = MemoryClient(entries)
        client.changes_left = changes
        with suppress(Cut):
            act(saver_of(client))
            break
        client.changes_left = None
        assert list(map(ids, contents(client))) in ([["3", "2", "1"], []], list(map(ids, contents(whole))))
        act(saver_of(client))
        assert list(map(ids, contents(client))) == list(map(ids, contents(whole)))
        if operation != "run":
            assert client.entries.keys() == whole.entries.keys()
    assert 1 < changes < 99


def test_a_listing_continues_across_a_rewrite():
    saver = saver_of(MemoryClient(thread(RaftdSaver)))
    put(saver, put(saver, config(checkpoint="3"), "4", "x" * 2000), "5", "y" * 2000)
    listing = saver.list(on())
    assert next(listing).checkpoint["id"] == "5"
    saver.delete_for_runs(["2"])
    assert ids(listing) == ["4", "3", "1"]


def test_a_busy_writer_pauses_for_a_pruner(monkeypatch):
    monkeypatch.setattr("raftd.langgraph._log.committing.PAUSE_SECONDS", 600)
    client = MemoryClient(thread(RaftdSaver))
    writer = saver_of(client)
    names = map("4{:03}".format, count())

    def write():
        client.before_change = lambda: None
        if "pause" not in client.entries["/v1/sessions/langgraph/thread"].state:
            put(writer, config(), next(names))
        client.before_change = write

    client.before_change = write
    saver_of(client).prune(["thread"])
    client.before_change = lambda: None
    assert not {"1", "2", "3", "4000"} & set(ids(writer.list(on())))
    put(writer, config(), "after the pause")


def test_writers_of_many_processes_lose_nothing(node, monkeypatch):
    monkeypatch.undo()

    def write(name):
        with Client(node.url, timeout=50) as client:
            saver = RaftdSaver(client)
            place = config("busy", name)
            for number in range(15):
                place = put(saver, place, f"{name}{number:02}", name * 600 + str(number))
                if name == "p":
                    saver.prune(["busy"])
            return latest(saver, config("busy", name))

    with ThreadPoolExecutor(4) as pool:
        assert list(pool.map(write, "abcp")) == [name * 600 + "14" for name in "abcp"]


def test_concurrent_calls_share_writes(random):
    async def write():
        saver = RaftdSaver(DawdlingClient(client, random))
        place = await saver.aput(config(), versioned("1"), {}, {})
        client.calls = 0
        await asyncio.gather(*(saver.aput_writes(place, [("value", task)], f"{task:04}") for task in range(1500)))
        assert client.calls <= 6
        assert [value for _, _, value in (await saver.aget_tuple(place)).pending_writes] == list(range(1500))

    client = MemoryClient()
    asyncio.run(write())


def test_a_cancelled_call_holds_up_no_other(random):
    async def race(victim, delay):
        saver = RaftdSaver(DawdlingClient(MemoryClient(), random))
        place = await saver.aput(config(), versioned("1"), {}, {})
        tasks = [asyncio.create_task(saver.aput_writes(place, [("value", task)], str(task))) for task in range(4)]
        for _ in range(delay):
            await asyncio.sleep(0)
        tasks[victim].cancel()
        await asyncio.gather(*tasks[:victim], *tasks[victim + 1 :])
        stored = [value for _, _, value in (await saver.aget_tuple(place)).pending_writes]
        assert stored in ([0, 1, 2, 3], [each for each in range(4) if each != victim])

    for victim, delay in product(range(3), range(10)):
        asyncio.run(race(victim, delay))


async def test_a_rejected_checkpoint_fails_alone(random):
    saver = RaftdSaver(DawdlingClient(MemoryClient(), random))
    first = await saver.aput(config(), versioned("1"), {}, {})
    calls = [saver.aput_writes(first, [("value", 0)], "a"), saver.aput_writes(first, [("value", 1)], "b")]
    calls += [saver.aput(first, versioned(id), {}, {}) for id in "23"]
    results = await asyncio.gather(*calls, return_exceptions=True)
    assert [isinstance(result, Conflict) for result in results] == [False, False, False, True]


@pytest.mark.filterwarnings("ignore:.*fork.*:DeprecationWarning")
def test_a_forked_process_does_not_wait_for_its_parents_write(node, monkeypatch):
    with Client(node.url, timeout=50) as client, ThreadPoolExecutor(1) as pool:
        saver = RaftdSaver(client, exclusive=False)
        first = put(saver, config("forked"), "1")
        is_sending = Event()
        may_send = Event()
        send = client._transport.call
        monkeypatch.setattr(
            client._transport, "call", lambda *call: (is_sending.set(), may_send.wait(), send(*call))[2]
        )
        parent = pool.submit(put, saver, first, "parent")
        is_sending.wait()
        if (child := os.fork()) == 0:
            try:
                client._transport.call = send
                put(saver, first, "child")
            finally:
                os._exit(0)
        os.waitpid(child, 0)
        may_send.set()
        parent.result()
        assert ids(saver.list(on("forked"))) == ["parent", "child", "1"]


def test_the_writes_of_a_step_travel_with_its_checkpoint(monkeypatch):
    monkeypatch.setattr("raftd.langgraph._log.queues.LINGER_SECONDS", 600)
    saver = RaftdSaver(client := MemoryClient())
    place = put(saver, config(), "1") | {"callbacks": None, "metadata": {}, "recursion_limit": 1, "tags": []}

    async def step():
        await asyncio.gather(
            saver.aput_writes(place, [("value", 1)], "task"), saver.aput(place, versioned("2"), {}, {})
        )

    client.calls = 0
    asyncio.run(step())
    assert client.calls == 1


def test_writes_stop_waiting_for_a_checkpoint_that_waits_for_them():
    saver = RaftdSaver(MemoryClient())
    chain(saver, *"abc").invoke({"log": []}, on() | {"max_concurrency": 1})
    assert not saver._threads._queues.expects_checkpoint
