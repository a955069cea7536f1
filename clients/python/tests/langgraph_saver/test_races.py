"""Writers, readers, and those who prune, copy and delete, all at one thread on keys. Writers migrate it."""

import asyncio
from contextlib import suppress

import pytest
from raftd import Conflict, NotFound
from raftd._core.steps import Wait
from raftd.langgraph import RaftdSaver

from .memory import DawdlingClient, MemoryClient
from .releases import on_keys
from .threads import config, ids, versioned

pytestmark = pytest.mark.usefixtures("no_pauses", "large_values")

DELTA = {"counters_since_delta_snapshot": {"log": (1, 1)}}


def checkpoint(id, shared):
    """Its values follow from its versions."""
    return versioned(id, own=(id, id * 700), shared=(shared, shared * 700))


def check(saved):
    if saved is not None:
        versions = saved.checkpoint["channel_versions"]
        assert saved.checkpoint["channel_values"] == {channel: version * 700 for channel, version in versions.items()}
        if saved.checkpoint["id"] in "123":
            assert ("task", "own", "w" * 700) in saved.pending_writes
    return saved


def thread(writer_of=on_keys):
    """1 and 2 share one value, 3 has another."""
    saver, place = writer_of(client := MemoryClient(), part_size=600), config()
    for id, shared in ("1a", "2a", "3b"):
        place = saver.put(place, checkpoint(id, shared), {"run_id": id}, {})
        saver.put_writes(place, [("own", "w" * 700)], "task")
    return client.entries


def saver_of(client):
    return RaftdSaver(client, part_size=600, exclusive=False)


@pytest.fixture
def writer_of():
    return on_keys


async def step(saver):
    await saver.aput_writes(config(checkpoint="4"), [("own", "early" * 200)], "task")
    place = await saver.aput(config(checkpoint="3"), checkpoint("4", "b"), {}, {})
    await saver.aput(place, checkpoint("5", "b"), {}, {})


async def branch(saver):
    await saver.aput(config(checkpoint="1"), checkpoint("0", "a"), {}, {})


async def read(saver):
    async for saved in saver.alist(config()):
        check(saved)
    return check(await saver.aget_tuple(config()))


async def prune(saver):
    await saver.aprune(["thread"])


async def delete_run(saver):
    await saver.adelete_for_runs(["3"])


async def delete(saver):
    await saver.adelete_thread("thread")


async def copy(saver):
    try:
        await saver.acopy_thread("thread", "copy")
    except (NotFound, Conflict):
        await saver.adelete_thread("copy")


def test_whatever_overtakes_whatever_all_checkpoints_are_whole(random, monkeypatch):
    # A writer migrates in a deletion turn. Only the pauses keep it and a deleter from overtaking each other for ever.
    monkeypatch.setattr("raftd.langgraph._common.steps.Wait", Wait)
    race_at_random(thread(), 50, random)


def race_at_random(entries, rounds, random):
    async def act(action, client):
        for _ in range(random.randrange(100)):
            await asyncio.sleep(0)
        # Without pauses two that delete may take the turn from each other until one gives up.
        with suppress(*([Conflict] if action in (prune, delete, delete_run) else [])):
            return await action(saver_of(DawdlingClient(client, random)))

    async def race(actions, client):
        return await asyncio.gather(*(act(action, client) for action in actions))

    for _ in range(rounds):
        actions = random.sample([step, branch, read, prune, prune, delete_run, delete, copy], random.randint(2, 4))
        saver = saver_of(client := MemoryClient(entries, page_size=3))
        results = dict(zip(actions, asyncio.run(race(actions, client)), strict=True))
        for name in ("thread", "copy"):
            history = [check(saved) for saved in saver.list(config(name))]
            assert saver.get_tuple(config(name)) in [None, *history]
        if not {delete, delete_run} & set(actions):
            newest = saver.get_tuple(config())
            assert newest.checkpoint["id"] in (("5" * (step in actions) + "0" * (branch in actions)) or "3")
            assert newest == next(saver.list(config())) and results.get(read, newest)
        saver.prune(["thread", "copy"], strategy="delete")
        saver.delete_for_runs(["3"])
        assert not client.entries


def overtaken(entries, slow, fast):
    """A saver after `fast` has run between two calls of `slow`, for each such moment."""
    for calls in range(1000):
        saver = saver_of(client := MemoryClient(entries, page_size=3))
        ran = client.interpose(calls, lambda client=client: fast(saver_of(client)))
        slow(saver)
        if not ran:
            return
        yield saver
    pytest.fail("the operation does not end")


REMOVALS = {
    "prune": lambda saver: saver.prune(["thread"]),
    "run": lambda saver: saver.delete_for_runs(["3"]),
    "thread": lambda saver: saver.delete_thread("thread"),
}


@pytest.mark.parametrize("removal", REMOVALS)
@pytest.mark.parametrize(("parent", "shared"), ["1a", "3b"])
def test_a_write_and_a_removal_at_each_moment(parent, shared, removal, writer_of):
    def write(saver):
        saver.put_writes(config(checkpoint="4"), [("own", "early")], "task")
        saver.put(config(checkpoint=parent), checkpoint("4", shared), {}, {})

    remove = REMOVALS[removal]
    entries = thread(writer_of)
    for saver in [*overtaken(entries, write, remove), *overtaken(entries, remove, write)]:
        history = [check(saved) for saved in saver.list(config())]
        assert saver.get_tuple(config()) == (history[0] if history else None)
        if removal != "thread":
            assert (ids(history)[0], history[0].pending_writes) == ("4", [("task", "own", "early")])


def test_a_deletion_that_cannot_keep_up_with_a_run_says_so_and_leaves_its_past():
    saver, places = saver_of(client := MemoryClient(thread())), [config(checkpoint="3")]

    def write():
        places.append(on_keys(client).put(places[-1], versioned(f"4{len(places):04}"), {}, {}))
        client.interpose(1, write)

    client.interpose(0, write)
    with pytest.raises(Conflict, match="keeps changing"):
        saver.delete_thread("thread")
    assert check(saver.get_tuple(places[0]))


def test_a_reader_finds_a_checkpoint_though_the_newest_is_pruned_meanwhile(writer_of):
    def read(saver):
        assert check(saver.get_tuple(config()))

    def go_on(saver):
        saver.put(config(checkpoint="3"), checkpoint("4", "c"), {}, {})
        saver.prune(["thread"])

    assert list(overtaken(thread(writer_of), read, go_on))


def test_a_busy_writer_and_a_busy_pruner_do_not_starve_each_other():
    saver, places = saver_of(client := MemoryClient(thread())), [config(checkpoint="3")]
    writer = on_keys(client, part_size=600)

    def write():
        places.append(writer.put(places[-1], checkpoint(f"4{len(places):03}", "b"), {}, {}))

    def prune():
        saver.prune(["thread"])

    def again_and_again(action):
        action()
        client.interpose(1, lambda: again_and_again(action))

    client.interpose(0, lambda: again_and_again(prune))
    write()
    assert check(saver.get_tuple(config())).config == places[-1]
    client.interpose(0, lambda: again_and_again(write))
    prune()
    client.before_call = lambda: None
    assert saver.get_tuple(places[1]) is None


def test_a_delta_channel_never_loses_its_past_in_silence(writer_of):
    saver = writer_of(client := MemoryClient(), part_size=600)
    first = saver.put(config(), versioned("1", log=(1, ["seed"])), {}, {})
    delta = versioned("2") | {"channel_versions": {"log": 2}}
    second = saver.put(first, delta, DELTA, {})
    saver.put(second, versioned("3", log=(3, ["snapshot"])), {}, {})

    def branch(saver):
        with suppress(Conflict):
            saver.put(second, delta | {"id": "4"}, DELTA, {})

    def read(saver, place=second):
        with suppress(NotFound):
            assert saver.get_delta_channel_history(config=place, channels=["log"])["log"]["seed"] == ["seed"]

    prune = REMOVALS["prune"]
    for pair in [(prune, branch), (branch, prune), (read, prune), (prune, read)]:
        for saver in overtaken(client.entries, *pair):
            read(saver, config(checkpoint="4"))


def test_writes_that_came_after_their_checkpoint_was_pruned_go_later():
    saver = saver_of(client := MemoryClient(thread()))
    saver.prune(["thread"])
    writer = on_keys(client)
    writer.put_writes(config(checkpoint="2"), [("own", 1)], "late")
    writer.put_writes(config(checkpoint="5"), [("own", 1)], "early")
    writer.put(config(checkpoint="3"), checkpoint("4", "b"), {}, {})
    writer.put_writes(config(checkpoint="0"), [("own", 1)], "early-by-a-slow-clock")
    saver.prune(["thread"])
    assert [key.split("/")[-1] for key in client.entries if "/writes/" in key] == ["early", "early-by-a-slow-clock"]
