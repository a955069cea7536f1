"""Threads and items that end with time."""

import asyncio
import gc
from functools import partial
from itertools import pairwise
from threading import Event

import pytest
from raftd.langgraph import RaftdSaver, RaftdStore

from .memory import Cut, MemoryClient
from .threads import chain, config, latest, on, put

YEAR = 365 * 24 * 60
NOTES = ("notes",)


def test_a_thread_ends_after_its_last_write(clock, writer_of):
    saver = RaftdSaver(client := MemoryClient(), ttl=(ttl := {"default_ttl": 2 * YEAR}))
    put(writer_of(client, ttl=ttl), config("idle"), "1", "idle")
    busy = put(writer_of(client, ttl=ttl), config("busy"), "1")
    clock.minutes = YEAR
    put(saver, busy, "2", "busy")
    assert (latest(saver, config("idle")), saver.sweep_ttl()) == ("idle", 0)
    clock.minutes = 2.5 * YEAR
    assert (saver.sweep_ttl(), latest(saver, config("idle")), latest(saver, config("busy"))) == (1, None, "busy")
    clock.minutes = 4 * YEAR
    assert (asyncio.run(saver.asweep_ttl()), client.entries) == (1, {})


def test_a_read_keeps_a_thread_if_asked_and_a_write_without_ttl_for_ever(clock, writer_of):
    saver = RaftdSaver(client := MemoryClient(), ttl={"default_ttl": 10, "refresh_on_read": True})
    writer = writer_of(client, ttl={"default_ttl": 10})
    put(writer, config("read"), "1", "read")
    put(writer_of(client), put(writer, config("kept"), "1"), "2", "kept")
    clock.minutes = 9
    assert [latest(saver, config(name)) for name in ("read", "kept")] == ["read", "kept"]
    clock.minutes = 11
    assert saver.sweep_ttl() == 0
    clock.minutes = 20
    assert (saver.sweep_ttl(), latest(saver, config("kept"))) == (1, "kept")


@pytest.mark.parametrize("use", ["write", "read"])
def test_a_sweep_spares_a_thread_that_is_used_meanwhile(use, clock, writer_of):
    def used(saver, first):
        if use == "write":
            put(saver, first, "2", "new")
        return latest(saver, config())

    for calls in range(100):
        ttl = {"default_ttl": 1, "refresh_on_read": use == "read", "omit_expired": False}
        saver = RaftdSaver(client := MemoryClient(), ttl=ttl)
        first = put(writer_of(client, ttl=ttl), config(), "1", "old")
        clock.minutes += 2
        ran = client.interpose(calls, partial(used, saver, first))
        saver.sweep_ttl()
        if not ran:
            break
        assert latest(saver, config()) == ("new" if use == "write" else ran[0])
    assert 5 < calls < 99


def test_an_item_ends_unless_it_is_read(clock):
    store = RaftdStore(client := MemoryClient(), ttl={"default_ttl": 2 * YEAR})
    for name in ("got", "searched", "peeked"):
        store.put((name,), "key", {})
    store.put(("lasting",), "key", {}, ttl=None)
    clock.minutes = YEAR
    got = store.get(("got",), "key")
    assert store.search(("searched",)) and store.get(("peeked",), "key", refresh_ttl=False)
    assert store.search(("peeked",), refresh_ttl=False)
    clock.minutes = 2.5 * YEAR
    assert (store.get(("got",), "key"), store.get(("peeked",), "key")) == (got, None)
    assert [item.namespace for item in store.search(())] == [("lasting",), ("searched",), ("got",)]
    assert store.list_namespaces() == [("got",), ("lasting",), ("searched",)]
    assert RaftdStore(client, ttl={"omit_expired": False}).get(("peeked",), "key", refresh_ttl=False)
    assert (store.sweep_ttl(), len(client.entries)) == (1, 3)


@pytest.mark.parametrize("size", [10, 5000])
def test_reads_keep_an_item_for_its_ttl_and_rarely_rewrite_it(size, clock, random):
    def exists(minutes_later):
        clock.minutes += minutes_later
        found = store.get(NOTES, "a", refresh_ttl=False)
        clock.minutes -= minutes_later
        return found is not None

    store = RaftdStore(client := MemoryClient(), ttl={"default_ttl": 100})
    store.put(NOTES, "a", {"text": "x" * size})
    assert exists(99.99) and exists(100.01) == (size > 1024)
    rewrites = [] if size < 1024 else [0]
    for _ in range(200):
        clock.minutes += random.choice([0, 0.01, 1, 1, 4, 99.9])
        before = client.bytes_written
        assert store.get(NOTES, "a") if random.random() < 0.5 else store.search(NOTES)
        rewrites += [clock.minutes] * (client.bytes_written > before)
        assert exists(99.99) and not exists(105.01)
    assert min(later - earlier for earlier, later in pairwise(rewrites)) > 4.99


def test_without_refreshes_an_item_expires_on_time(clock):
    store = RaftdStore(MemoryClient(), ttl={"default_ttl": 100, "refresh_on_read": False})
    store.put(NOTES, "a", {"text": "x" * 5000})
    clock.minutes = 100.01
    assert store.get(NOTES, "a") is None


def test_an_explicit_refresh_is_exact_if_reads_do_not_refresh(clock):
    store = RaftdStore(MemoryClient(), ttl={"default_ttl": 100, "refresh_on_read": False})
    store.put(NOTES, "a", {})
    clock.minutes = 50
    store.get(NOTES, "a", refresh_ttl=True)
    clock.minutes = 149.99
    assert store.get(NOTES, "a")
    clock.minutes = 150.01
    assert store.get(NOTES, "a") is None


def test_neither_a_renewal_nor_a_sweep_undoes_a_write(clock):
    store = RaftdStore(client := MemoryClient(), ttl={"default_ttl": 10})
    for key in "abc":
        store.put(NOTES, key, {})
    clock.minutes = 5
    client.interpose(2, lambda: store.delete(NOTES, "a"))
    store.search(NOTES)
    clock.minutes = 12
    assert [item.key for item in store.search(NOTES, refresh_ttl=False)] == ["c", "b"]
    clock.minutes = 20
    client.interpose(1, lambda: store.put(NOTES, "b", {"is": "new"}))
    assert store.sweep_ttl() == 1
    assert [item.value for item in store.search(NOTES)] == [{"is": "new"}]


@pytest.mark.parametrize("kind", [RaftdSaver, RaftdStore])
@pytest.mark.parametrize("ttl", [{"default_ttl": 1, "sweep_interval_minutes": 0.0001}, {"default_ttl": 0.0001}])
def test_sweeps_run_by_themselves_outlast_a_failure_and_end_with_the_client(kind, ttl, clock, caplog):
    kept = kind(client := MemoryClient(), ttl=ttl)
    put(kept, config(), "1") if kind is RaftdSaver else kept.put(NOTES, "a", {})
    is_empty = Event()

    def fail_once():
        client.before_call = lambda: client.entries or is_empty.set()
        raise Cut

    client.before_call = fail_once
    clock.minutes = 2
    assert is_empty.wait(60) and "deleting expired data failed" in caplog.text
    client._transport.pools.is_closed = True
    thread = kept._sweeper.thread
    thread.join(60)
    assert not thread.is_alive()


@pytest.mark.parametrize("minutes", [0, -1, float("nan"), float("inf")])
def test_a_ttl_that_is_no_time_is_refused(minutes):
    with pytest.raises(ValueError, match="more than 0 minutes"):
        RaftdStore(MemoryClient()).put(NOTES, "a", {}, ttl=minutes)


@pytest.mark.parametrize(
    ("setting", "problem"), [({"strategy": "keep_latest"}, "call prune"), ({"sweep_interval": 1}, "no setting")]
)
def test_a_setting_without_an_effect_is_rejected(setting, problem):
    RaftdSaver(MemoryClient(), ttl={"default_ttl": 10, "strategy": "delete"})
    with pytest.raises(ValueError, match=problem):
        RaftdSaver(MemoryClient(), ttl={"default_ttl": 10, **setting})


@pytest.mark.parametrize("is_read", [False, True])
def test_an_expired_thread_is_omitted_and_begins_anew_before_any_sweep(is_read, clock, writer_of):
    ttl = {"default_ttl": 10, "refresh_on_read": True}
    saver = RaftdSaver(client := MemoryClient(), ttl=ttl)
    chain(writer_of(client, ttl=ttl), chain(None, "old")).invoke({"log": []}, on())
    assert saver.get_tuple(on())
    clock.minutes = 11
    before = dict(client.entries)
    if is_read:
        saver.copy_thread("thread", "copy")
        assert [saver.get_tuple(on()), *saver.list(on()), *saver.list(None)] == [None]
        assert RaftdSaver(client).get(on()) and RaftdSaver(client, ttl={"default_ttl": 10, "omit_expired": False}).get(
            on()
        )
        assert client.entries == before
        assert chain(saver, "new").invoke({"log": []}, on())["log"] == ["new"]
    else:
        put(saver, config(), "1")
    assert len(list(RaftdSaver(client).list(None))) == (3 if is_read else 1)


def test_the_savers_of_a_client_share_a_sweeper_that_ends_with_it():
    client = MemoryClient()
    savers = [RaftdSaver(client, ttl={"default_ttl": YEAR}) for _ in range(3)]
    assert not any(saver.get(on()) for saver in savers)
    [thread] = filter(None, [saver._sweeper.thread for saver in savers])
    del savers
    gc.collect()
    assert thread.is_alive()
    del client
    gc.collect()
    thread.join(60)
    assert not thread.is_alive()
