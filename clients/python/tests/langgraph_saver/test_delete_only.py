"""Deletions that cannot put a key are safe against interruptions, writers and each other."""

from contextlib import suppress
from itertools import product

import pytest
from raftd import Conflict, NotFound, RaftdError
from raftd.langgraph import RaftdSaver

from .memory import Cut, FullClient, MemoryClient
from .test_cuts import values
from .test_races import REMOVALS, check, checkpoint, overtaken, saver_of, thread
from .test_released import ENTRIES
from .threads import config, ids, latest, put

pytestmark = pytest.mark.usefixtures("no_pauses")


def when_full(action):
    """The action, by a saver that finds the cluster full whenever it puts a key."""
    return lambda saver: action(saver_of(FullClient(saver._runner._client)))


def history(names, run_of=lambda name: name):
    saver = RaftdSaver(client := MemoryClient())
    place = config()
    for name in names:
        place = put(saver, place, name, name, run=run_of(name))
    return client


def interrupted(entries, action, part_size):
    """A saver on what is left after the action was interrupted in a full cluster, for each of its transactions."""
    for changes in range(100):
        client = MemoryClient(entries)
        client.changes_left = changes
        with suppress(Cut):
            action(RaftdSaver(FullClient(client), part_size=part_size))
            return
        client.changes_left = None
        yield RaftdSaver(client)
    pytest.fail("the operation does not end")


def consistent_ids(saver):
    listed = [check(saved) for saved in saver.list(config())]
    assert saver.get_tuple(config()) == (listed[0] if listed else None)
    return ids(listed)


@pytest.mark.parametrize(("removal", "left"), [("prune", ["3"]), ("run", ["2", "1"]), ("thread", [])])
def test_an_interrupted_deletion_leaves_the_old_or_the_new_state(removal, left):
    remove = REMOVALS[removal]
    remove(saver_of(expected := MemoryClient(entries := thread())))
    seen = set()
    for saver in interrupted(entries, remove, 600):
        seen.add(tuple(consistent_ids(saver)))
        remove(saver)
        client = saver._runner._client
        assert consistent_ids(saver) == left and values(client).items() <= values(expected).items()
        assert all(key.endswith("0b704040~") for key in expected.entries.keys() - client.entries.keys()), "a head"
    assert seen == {("3", "2", "1"), tuple(left)}


@pytest.mark.parametrize(("removal", "left"), [("run", "000"), ("thread", None)])
def test_a_long_deletion_that_is_interrupted_never_exposes_an_earlier_state(removal, left):
    entries = history([f"{number:03}" for number in range(140)], lambda name: "0" if name == "000" else "3").entries
    seen = set()
    for saver in interrupted(entries, REMOVALS[removal], 1 << 19):
        try:
            seen.add(latest(saver, config()))
        except NotFound as error:
            seen.add("error")
            assert "retry the copy or the deletion" in str(error)
        when_full(REMOVALS[removal])(saver)
        assert latest(saver, config()) == left
    assert seen == {"139", "error", left}


@pytest.mark.parametrize("removal", REMOVALS)
@pytest.mark.parametrize(("parent", "shared"), ["1a", "3b"])
def test_a_write_at_each_moment_stays_complete(parent, shared, removal):
    def write(saver):
        saver.put(config(checkpoint=parent), checkpoint("4", shared), {}, {})

    for saver in overtaken(thread(), when_full(REMOVALS[removal]), write):
        assert consistent_ids(saver)[:1] in ([["4"], []] if removal == "thread" else [["4"]])


@pytest.mark.parametrize(("slow", "fast"), [*product(["prune", "run"], REMOVALS)])
def test_two_deletions_at_each_moment_end_as_if_one_ran_first(slow, fast):
    entries = thread()
    serial = []
    for order in ([slow, fast], [fast, slow]):
        saver = saver_of(MemoryClient(entries))
        for removal in order:
            REMOVALS[removal](saver)
        serial.append(consistent_ids(saver))
    for other in (REMOVALS[fast], when_full(REMOVALS[fast])):
        for saver in overtaken(entries, when_full(REMOVALS[slow]), other):
            assert consistent_ids(saver) in serial


def test_a_delete_only_turn_and_a_regular_one_end_each_other():
    def interrupted_run(saver):
        saver._runner._client.changes_left = 2
        with suppress(Cut):
            REMOVALS["run"](saver)
        saver._runner._client.changes_left = None

    entries = history("123").entries
    pairs = [(REMOVALS["prune"], when_full(REMOVALS["run"])), (when_full(REMOVALS["prune"]), interrupted_run)]
    for slow, fast in pairs:
        for saver in overtaken(entries, slow, fast):
            REMOVALS["run"](saver)
            assert (latest(saver, config()), ids(saver.list(config()))) in [("2", ["2"]), (None, [])]


@pytest.mark.parametrize("names", ["123", "213"], ids=["ordered", "skewed"])
def test_the_head_moves_once_the_deletion_has_freed_space(names):
    client = history(names)
    limit = client.size
    REMOVALS["run"](RaftdSaver(FullClient(client, lambda: client.size >= limit)))
    assert latest(RaftdSaver(client), config()) == names[1]
    assert any(key.endswith("0b704040~") for key in client.entries)


def test_with_clock_skew_and_no_space_for_the_head_reads_fail_until_the_retry():
    saver = RaftdSaver(client := history("213"))
    with pytest.raises(RaftdError, match="Free space and retry"):
        REMOVALS["run"](RaftdSaver(FullClient(client)))
    with pytest.raises(NotFound):
        saver.get_tuple(config())
    REMOVALS["run"](saver)
    assert latest(saver, config()) == "1"


def test_space_for_the_turn_but_not_for_the_head_is_enough():
    client = history("123")
    REMOVALS["thread"](RaftdSaver(FullClient(client, lambda: any(key.endswith("/turn") for key in client.entries))))
    assert not client.entries


def test_a_thread_that_lost_its_head_rejects_a_stale_exclusive_write():
    saver = RaftdSaver(client := history("123"), exclusive=True)
    REMOVALS["run"](RaftdSaver(FullClient(client)))
    with pytest.raises(Conflict):
        put(saver, config(checkpoint="1"), "4")
    put(saver, config(checkpoint="2"), "0", "continued")
    assert latest(saver, config()) == "continued"


def test_threads_of_release_0_3_and_threads_with_many_namespaces_are_deleted():
    saver = RaftdSaver(client := MemoryClient(ENTRIES))
    for number in range(150):
        put(saver, put(saver, config(namespace=str(number)), "1"), "2")
    threads = {saved.config["configurable"]["thread_id"] for saved in saver.list(None)}
    full = RaftdSaver(FullClient(client))
    full.prune(threads)
    assert ids(saver.list({"configurable": {"thread_id": "thread"}})) == ["2"] * 150
    full.prune(threads, strategy="delete")
    assert not client.entries


def test_a_write_in_a_full_cluster_still_fails():
    saver = RaftdSaver(FullClient(history("1")))
    with pytest.raises(RaftdError, match="max-state-size"):
        saver.copy_thread("thread", "copy")
