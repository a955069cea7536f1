"""Threads move from keys into logs whole, whatever happens meanwhile."""

import asyncio
from contextlib import suppress
from functools import partial

import pytest
from langgraph.checkpoint.base import empty_checkpoint
from langgraph.types import Command
from raftd import Conflict, RaftdError
from raftd.langgraph import RaftdSaver

from . import test_released
from .memory import Cut, MemoryClient
from .releases import LAST_RELEASE, on_keys, released, saver_of_release
from .test_races import check, checkpoint
from .threads import ENCRYPTED, DeltaLog, Log, ask, chain, config, ids, latest, on, put

pytestmark = pytest.mark.usefixtures("no_pauses")

LOG = "/v1/sessions/langgraph/thread"
MARKER = "langgraph/checkpoints/thread//0b7040400b704040~"


@pytest.fixture(scope="module")
def entries():
    saver = on_keys(client := MemoryClient())
    place = config()
    for id in "12":
        place = saver.put(place, checkpoint(id, "a"), {"run_id": id}, {})
        saver.put_writes(place, [("own", "w" * 700)], "task")
    return client.entries


def is_migrated(client):
    others = client.entries.keys() - {LOG, MARKER}
    return {LOG, MARKER} <= client.entries.keys() and all("/runs/" in key for key in others)


@pytest.mark.parametrize(("state", "serde"), [(Log, ENCRYPTED), (DeltaLog, None)])
def test_the_history_stays_and_the_thread_continues(state, serde, clock):
    client = MemoryClient()
    nodes = ["a" * 700, chain(None, "inner", ask), "b"]
    old = on_keys(client, serde=serde, part_size=1000, ttl={"default_ttl": 10})
    for run in "xy":
        chain(old, *nodes, state=state).invoke({"document": "d" * 3000}, on() | {"metadata": {"run_id": run}})
    before = list(old.list(on()))
    saver = RaftdSaver(client, serde=serde)
    assert [asyncio.run(saver.amigrate()), saver.migrate()] == [1, 0]
    assert list(saver.list(on())) == list(saver_of_release(LAST_RELEASE, client, serde=serde).list(on())) == before
    assert not any("attachments" in key or "heap" in key for key in client.entries)
    expired = RaftdSaver(MemoryClient(client.entries))
    assert expired.sweep_ttl() == 0
    clock.minutes = 11
    assert expired.sweep_ttl() == 1
    graph = chain(saver, *nodes, state=state)
    assert graph.invoke(Command(resume="yes"), on())["log"][-2:] == ["yes", "b"]
    saver.delete_for_runs(["x"])
    assert {saved.metadata.get("run_id") for saved in saver.list(on())} == {"y", None}


def test_threads_of_release_0_3_continue():
    saver = RaftdSaver(MemoryClient(test_released.ENTRIES))
    assert saver.migrate(["Log", "absent"]) == 1 and saver.migrate() == 3
    for state in (Log, DeltaLog):
        graph = chain(saver, "a", ask, "b", state=state)
        values = graph.invoke(Command(resume="yes"), on(f"{state.__name__}-copy"))
        assert values == {"log": ["a", "yes", "b"], "document": test_released.DOCUMENT}


@pytest.mark.parametrize("completion", ["write", "migrate"])
def test_a_migration_that_was_cut_leaves_a_readable_thread(entries, completion):
    expected = list(on_keys(MemoryClient(entries)).list(on()))
    for changes in range(100):
        client = MemoryClient(entries)
        client.changes_left = changes
        with suppress(Cut):
            RaftdSaver(client, part_size=1500).migrate()
            break
        client.changes_left = None
        assert list(RaftdSaver(client).list(on())) == list(RaftdSaver(client).list(None)) == expected
        if completion == "write":
            RaftdSaver(client).put_writes(config(checkpoint="2"), [("own", "w" * 700)], "task")
        else:
            RaftdSaver(client).migrate()
        assert list(RaftdSaver(client).list(on())) == expected
        assert not any("attachments" in key or "/values/" in key for key in client.entries)
    assert 5 < changes < 99 and is_migrated(client)


def write(saver):
    saver.put_writes(config(checkpoint="2"), [("own", "late")], "other")
    saver.put(config(checkpoint="2"), checkpoint("4", "a"), {}, {})


ACTIONS = {
    "write": (write, ["4", "2", "1"]),
    "read": (lambda saver: check(saver.get_tuple(on())).config, ["2", "1"]),
    "list": (lambda saver: {"21": True}["".join(ids(saver.list(on())))], ["2", "1"]),
    "prune": (lambda saver: saver.prune(["thread"]), ["2"]),
    "run": (lambda saver: saver.delete_for_runs(["2"]), ["1"]),
    "delete": (lambda saver: saver.delete_thread("thread"), []),
    "migrate": (lambda saver: saver.migrate(), ["2", "1"]),
}
SAVERS = {"current": RaftdSaver, "last": partial(saver_of_release, LAST_RELEASE)}


@pytest.mark.parametrize(("migrator", "caller"), [("current", "current"), ("current", "last"), ("last", "current")])
@pytest.mark.parametrize("migration_is_slow", [False, True])
@pytest.mark.parametrize("action", ACTIONS)
def test_a_migration_and_another_call_at_each_moment(action, migration_is_slow, migrator, caller, entries):
    act, expected = ACTIONS[action]
    for calls in range(200):
        client = MemoryClient(entries)
        other = partial(act, SAVERS[caller](client))
        migrate = SAVERS[migrator](client).migrate
        slow, fast = (migrate, other) if migration_is_slow else (other, migrate)
        ran = client.interpose(calls, fast)
        slow()
        if not ran:
            break
        history = [check(saved) for saved in RaftdSaver(client).list(on())]
        assert ids(history) == expected, calls
        assert action != "write" or ("other", "own", "late") in history[1].pending_writes
    assert 0 < calls < 199


def test_a_thread_that_cannot_be_migrated_stays_on_keys_and_is_named(entries):
    client = MemoryClient(entries)
    on_keys(client).copy_thread("thread", "broken")
    del client.entries[min(key for key in client.entries if "checkpoints/broken//c" in key)]
    with pytest.raises(RaftdError, match="1 of 2 threads were not migrated: broken"):
        RaftdSaver(client).migrate()
    assert LOG in client.entries and ids(RaftdSaver(client).list(on("broken"))) == ["1"]

    put(encrypted := on_keys(client, serde=ENCRYPTED), config("secret"), "1", "kept")
    with pytest.raises(NotImplementedError):
        RaftdSaver(client).migrate(["secret"])
    assert latest(encrypted, config("secret")) == "kept"


def test_copies_between_the_layouts(entries):
    saver = RaftdSaver(client := MemoryClient(entries))
    put(saver, config("log"), "l", "in a log")
    saver.copy_thread("thread", "log")
    saver.copy_thread("thread", "keys")
    put(saver, config("log", checkpoint="2"), "m", "newest")
    saver.copy_thread("log", "thread")
    assert [ids(saver.list(on(name))) for name in ("log", "thread", "keys")] == [[*"m21l"], [*"m21l"], [*"21"]]
    assert saver.get_tuple(config(checkpoint="2")).pending_writes == [("task", "own", "w" * 700)]
    saver.prune(["log", "thread", "keys"], strategy="delete")
    assert not client.entries


def test_a_log_without_its_marker_is_read_and_marked_again():
    put(RaftdSaver(client := MemoryClient()), config(), "1", "kept")
    del client.entries[MARKER]
    assert latest(saver := RaftdSaver(client), config()) == "kept"
    put(saver, config(checkpoint="1"), "2")
    assert MARKER in client.entries


@pytest.mark.parametrize(("migrator", "runner"), [("current", "current"), ("current", "last"), ("last", "current")])
def test_a_run_continues_across_a_migration_at_each_moment(migrator, runner):
    chain(on_keys(source := MemoryClient()), "a").invoke({"log": []}, on())
    for calls in range(200):
        client = MemoryClient(source.entries)
        ran = client.interpose(calls, SAVERS[migrator](client).migrate)
        chain(SAVERS[runner](client), "b").invoke({"log": []}, on() | {"max_concurrency": 1}, durability="exit")
        if not ran:
            break
        assert is_migrated(client) and RaftdSaver(client).get(on())["channel_values"]["log"] == ["a", "b"], calls
    assert 3 < calls < 199


@pytest.mark.parametrize("is_new", [False, True])
@pytest.mark.parametrize(("slow", "fast"), [("current", "last"), ("last", "current")])
def test_a_turn_of_another_release_at_each_moment_of_a_first_write(slow, fast, is_new):
    def turn(saver, line):
        with suppress(Conflict, released(LAST_RELEASE).Conflict):
            return chain(saver, line).invoke({"log": []}, on() | {"max_concurrency": 1}, durability="exit")

    source = MemoryClient()
    if not is_new:
        turn(on_keys(source), "first")
    for calls in range(200):
        client = MemoryClient(source.entries)
        ran = client.interpose(calls, partial(put_line, SAVERS[fast](client), "fast"))
        succeeded = turn(SAVERS[slow](client), "slow")
        if not ran:
            break
        log = turn(RaftdSaver(client), "last")["log"]
        assert ("fast" in log, "slow" in log, is_migrated(client)) == (True, bool(succeeded), True), calls
        assert is_new or log[0] == "first"
    assert 2 < calls < 199


def put_line(saver, line):
    saved = saver.get_tuple(on())
    old = saved.checkpoint if saved else empty_checkpoint()
    log = [*old["channel_values"].get("log", []), line]
    versions = old["channel_versions"] | {"log": saver.get_next_version(old["channel_versions"].get("log"))}
    new = old | {"id": empty_checkpoint()["id"], "channel_values": {"log": log}, "channel_versions": versions}
    saver.put(saved.config if saved else config(), new, {"step": 0}, versions)
