"""Deletions that cannot put a key are safe against interruptions, writers and each other."""

from contextlib import suppress
from itertools import product

import pytest
from raftd import Conflict, NotFound, RaftdError
from raftd._http.messages import Answer
from raftd.langgraph import RaftdSaver

from .memory import Cut, FullClient, MemoryClient
from .releases import on_keys
from .test_cuts import values
from .test_races import REMOVALS, check, checkpoint, overtaken, saver_of, thread
from .test_released import ENTRIES
from .threads import config, ids, latest, put

pytestmark = pytest.mark.usefixtures("no_pauses")

HEAD = "langgraph/checkpoints/thread//0b704040~"
TURN = "langgraph/threads/thread/turn"


def when_full(action):
    """The action, by a saver that finds the cluster full whenever it puts a key."""
    return lambda saver: action(saver_of(FullClient(saver._runner._client)))


def history(names, run_of=lambda name: name):
    saver = on_keys(client := MemoryClient())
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
        assert expected.entries.keys() - client.entries.keys() <= {HEAD}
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
def test_a_write_at_each_moment_stays_complete(parent, shared, removal, writer_of):
    def write(saver):
        writer_of(saver._runner._client, part_size=600).put(config(checkpoint=parent), checkpoint("4", shared), {}, {})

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


def test_a_copy_that_brings_checkpoints_back_stays_complete(monkeypatch):
    monkeypatch.setattr(MemoryClient, "heap_refusal", Answer(403))
    on_keys(client := MemoryClient(thread())).copy_thread("thread", "backup")

    def bring_back(saver):
        on_keys(saver._runner._client, part_size=600).copy_thread("backup", "thread")

    for saver in overtaken(client.entries, when_full(REMOVALS["prune"]), bring_back):
        assert consistent_ids(saver) in (["3"], ["3", "2", "1"])


def test_a_regular_turn_ends_a_delete_only_turn():
    def take_turn(saver):
        client = saver._runner._client
        client.changes_left = 1
        with pytest.raises(Cut):
            REMOVALS["run"](saver)
        client.changes_left = None
        client.before_change = lambda: seen.append((TURN in client.entries, len(client.entries)))

    seen = []
    client = history("123")
    client.interpose(3, lambda: take_turn(saver_of(client)))
    REMOVALS["prune"](saver_of(FullClient(client)))
    assert len({size for is_taken, size in seen if is_taken}) == 1, "nothing is deleted during the other turn"
    assert not seen[-1][0] and ids(saver_of(client).list(config())) == ["3"]


def test_a_delete_only_turn_ends_a_regular_turn():
    for saver in overtaken(history("123").entries, REMOVALS["prune"], when_full(REMOVALS["run"])):
        assert (latest(saver, config()), ids(saver.list(config()))) in [("2", ["2"]), (None, [])]


def test_pruning_keeps_the_checkpoint_that_an_interrupted_deletion_has_made_the_newest():
    def move_head_only(saver):
        client = saver._runner._client
        client.changes_left = 2
        with pytest.raises(Cut):
            REMOVALS["run"](RaftdSaver(client, part_size=1))
        client.changes_left = None
        newest = latest(saver, config())
        when_full(REMOVALS["prune"])(saver)
        assert latest(saver, config()) == newest

    for saver in overtaken(history("123").entries, when_full(REMOVALS["prune"]), move_head_only):
        REMOVALS["run"](saver)
        assert (latest(saver, config()), ids(saver.list(config()))) in [("2", ["2"]), (None, [])]


def test_pruning_keeps_what_has_become_the_newest_checkpoint_of_a_thread_without_a_head():
    def delete_run(saver):
        when_full(REMOVALS["run"])(saver)
        newest.append(latest(saver, config()))

    newest = []
    RaftdSaver(FullClient(client := history("1234"))).delete_for_runs(["4"])
    for saver in overtaken(client.entries, when_full(REMOVALS["prune"]), delete_run):
        assert latest(saver, config()) == newest[-1]


def test_the_head_is_not_restored_to_a_checkpoint_that_was_deleted_meanwhile():
    def delete_until_there_is_space(saver):
        client = saver._runner._client
        REMOVALS["run"](saver_of(FullClient(client, lambda: HEAD in client.entries)))

    delete_earlier_run = when_full(lambda saver: saver.delete_for_runs(["2"]))
    for saver in overtaken(history("123").entries, delete_until_there_is_space, delete_earlier_run):
        assert latest(saver, config()) == "1"


@pytest.mark.parametrize("names", ["123", "213"], ids=["ordered", "skewed"])
def test_the_head_moves_once_the_deletion_has_freed_space(names):
    client = history(names)
    limit = client.size
    REMOVALS["run"](RaftdSaver(FullClient(client, lambda: client.size >= limit)))
    assert latest(RaftdSaver(client), config()) == names[1]
    assert HEAD in client.entries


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
    REMOVALS["thread"](RaftdSaver(FullClient(client, lambda: TURN in client.entries)))
    assert not client.entries


def test_a_thread_that_lost_its_head_rejects_a_stale_exclusive_write():
    saver = RaftdSaver(client := history("123"))
    REMOVALS["run"](RaftdSaver(FullClient(client)))
    with pytest.raises(Conflict):
        put(saver, config(checkpoint="1"), "4")
    put(saver, config(checkpoint="2"), "0", "continued")
    assert latest(saver, config()) == "continued"


def test_threads_of_release_0_3_and_threads_with_many_namespaces_are_deleted():
    saver = RaftdSaver(client := MemoryClient(ENTRIES))
    for number in range(150):
        put(on_keys(client), put(on_keys(client), config(namespace=str(number)), "1"), "2")
    threads = {saved.config["configurable"]["thread_id"] for saved in saver.list(None)}
    full = RaftdSaver(FullClient(client))
    full.prune(threads)
    assert ids(saver.list({"configurable": {"thread_id": "thread"}})) == ["2"] * 150
    full.prune(threads, strategy="delete")
    assert not client.entries


def test_a_write_in_a_full_cluster_fails_and_leaves_the_thread_on_keys():
    before = values(client := history("1"))
    saver = RaftdSaver(FullClient(client))
    for write in (lambda: saver.copy_thread("thread", "copy"), lambda: put(saver, config(checkpoint="1"), "2")):
        with pytest.raises(RaftdError, match="max-state-size"):
            write()
    assert values(client) == before
