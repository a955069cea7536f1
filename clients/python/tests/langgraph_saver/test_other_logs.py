"""The saver leaves alone each log under `langgraph/` that is not a thread."""

import asyncio
from contextlib import suppress

import pytest
from raftd import AsyncClient, Conflict, RaftdError
from raftd.langgraph import RaftdSaver, thread_replies

from . import test_deployments
from .memory import MemoryClient
from .memory_logs import Log
from .releases import on_keys
from .test_deployments import turn
from .threads import config, ids, on, put

LOG = "/v1/sessions/langgraph/thread"
client = test_deployments.client

OTHER_LOGS = {
    "messages": lambda log: log.write(append=[{"role": "user"}, "text"]),
    "steps": lambda log: log.append(code="1", output_heap="heap"),
    "state": lambda log: log.write(set={"expires": 1, "pause": "x"}),
    "similar": lambda log: log.write(append=[{"kind": "checkpoint", "at": 0}], set={"writer": ["ada", 1]}),
    "trimmed": lambda log: (log.write(append=["a"], set={"writer": "ada"}), log.trim(1)),
}
CALLS = [
    lambda saver: saver.get_tuple(on()),
    lambda saver: list(saver.list(on())),
    lambda saver: list(saver.list(None)),
    lambda saver: put(saver, config(), "2"),
    lambda saver: saver.put_writes(config(checkpoint="1"), [("value", 1)], "task"),
    lambda saver: saver.prune(["thread"]),
    lambda saver: saver.delete_thread("thread"),
    lambda saver: saver.delete_for_runs(["run"]),
    lambda saver: saver.copy_thread("thread", "copy"),
    lambda saver: saver.copy_thread("source", "thread"),
    lambda saver: saver.migrate(),
    lambda saver: saver.sweep_ttl(),
]


@pytest.mark.parametrize("kind", OTHER_LOGS)
def test_a_thread_on_keys_whose_name_is_taken_continues_as_a_copy(kind, client, old_client):
    OTHER_LOGS[kind](log := client.session("langgraph/thread"))
    before = log.read()
    turn(on_keys(old_client), "a")
    keys = list(client.list("langgraph/checkpoints/"))
    saver = RaftdSaver(client)
    for write in (
        lambda: turn(saver, lambda _: pytest.fail("it runs")),
        lambda: put(saver, config(), "2"),
        saver.migrate,
    ):
        with pytest.raises(RaftdError, match="langgraph/thread is not a LangGraph thread.*copy_thread"):
            write()
    assert list(client.list("langgraph/checkpoints/")) == keys
    assert len(ids(saver.list(None))) == len(ids(saver.list(on()))) == 3
    saver.copy_thread("thread", "copy")
    assert turn(saver, "b", on("copy")) == ["a", "b"]
    saver.delete_thread("thread")
    assert (saver.get_tuple(on()), log.read()) == (None, before)


@pytest.mark.parametrize("kind", OTHER_LOGS)
@pytest.mark.parametrize("was_thread", [False, True])
def test_no_call_changes_another_log(kind, was_thread, client, random, clock):
    log = client.session("langgraph/thread")
    for first in CALLS:
        test_deployments.erase(client)
        saver = RaftdSaver(client, ttl={"default_ttl": 1, "refresh_on_read": True})
        put(saver, config("source"), "0")
        if was_thread:
            put(saver, config(), "1")
            log.delete()
        OTHER_LOGS[kind](log)
        before = log.read()
        for call in [first, *random.sample(CALLS, 2)]:
            clock.minutes += 2
            try:
                call(saver)
            except Conflict as error:
                assert "is not a LangGraph thread" in str(error)
            assert log.read() == before
        saver.delete_thread("thread")
        assert (ids(saver.list(on())), log.read()) == ([], before)


@pytest.mark.parametrize("call", CALLS)
def test_another_log_replaces_the_thread_at_each_moment(call, clock, no_pauses):
    other = Log(10_000, 10_000, state={"expires": 1})
    for calls in range(100):
        saver = RaftdSaver(client := MemoryClient(), ttl={"default_ttl": 1, "refresh_on_read": True})
        put(saver, config("source"), "0")
        put(saver, put(saver, config(), "0"), "1")
        clock.minutes += 2
        ran = client.interpose(calls, lambda client=client: client.entries.update({LOG: other}))
        with suppress(Conflict):
            call(saver)
        if not ran:
            break
        assert client.entries.get(LOG) == other, calls
    assert 0 < calls < 99


def test_a_listing_skips_other_logs(client):
    put(saver := RaftdSaver(client), config(), "1")
    for name in ("notes", "notes/thread", "%74hread", "%ff", "", "x" * 502, "é" * 250):
        client.session(f"langgraph/{name}").write(append=["text"], set={"thread": 1})
    assert ids(saver.list(None)) == ["1"]


def test_a_deletion_takes_only_the_replies_of_the_thread(client, node):
    async def start_replies():
        async with AsyncClient(node.url, timeout=50) as awaited:
            for name in ("chat", "thread"):
                await thread_replies(awaited, name).reply("1").start()

    put(saver := RaftdSaver(client), config(), "1")
    others = ["chat", "thread/@raftd/news", "thread/@raftd/replies/own", "thread/notes"]
    for name in others:
        client.session(f"langgraph/{name}").write(append=["text"])
    kept = [*others, "chat/@raftd/replies/1"]
    names = [*kept, "thread/@raftd/replies/1"]
    asyncio.run(start_replies())
    saver.prune(["thread", "chat"], strategy="delete")
    assert [name for name in names if client.session(f"langgraph/{name}").info()] == kept


@pytest.mark.parametrize("change", [{"append": ["text"]}, {"truncate": 0}, {"unset": ["writer"]}])
def test_a_changed_thread_can_be_deleted(change, client):
    put(saver := RaftdSaver(client), config(), "1")
    client.session("langgraph/thread").write(**change)
    saver.delete_thread("thread")
    assert not list(client.sessions())
