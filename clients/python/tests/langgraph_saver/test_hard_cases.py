"""Situations in which other checkpointers have failed, on a real node."""

import asyncio
from dataclasses import dataclass
from threading import Event
from uuid import uuid4

import pytest
from langchain_core.messages import HumanMessage
from langgraph.checkpoint.serde.jsonplus import JsonPlusSerializer
from langgraph.graph import END
from raftd import Client
from raftd.langgraph import RaftdSaver

from .threads import DeltaLog, ask, chain, chat, config, ids, latest, on, put, versioned


@dataclass
class Note:
    text: str


@pytest.fixture
def saver(node):
    with Client(node.url, timeout=50) as client:
        yield RaftdSaver(client)


def test_a_tasks_writes_are_durable_while_its_checkpoint_is_late(saver, monkeypatch):
    is_stored = Event()
    store_writes = saver.put_writes
    store = saver.put

    def put_writes(config, writes, task_id, task_path=""):
        store_writes(config, writes, task_id, task_path)
        if ("log", ["a"]) in writes:
            is_stored.set()

    def crash(config, checkpoint, metadata, versions):
        if metadata["step"] == 1 and is_stored.wait():
            raise OSError("the worker dies")
        return store(config, checkpoint, metadata, versions)

    with monkeypatch.context() as patch, pytest.raises(OSError, match="dies"):
        patch.setattr(saver, "put_writes", put_writes)
        patch.setattr(saver, "put", crash)
        chain(saver, "a").invoke({"log": []}, place := on(uuid4()), durability="sync")
    assert chain(saver, "again").invoke(None, place)["log"] == ["a"]


def test_writes_without_a_checkpoint_are_no_thread_and_join_it_later(saver):
    saver.put_writes(place := config("early", checkpoint="1"), [("value", 1)], "task")
    assert (saver.get_tuple(on("early")), saver.get_tuple(place), ids(saver.list(on("early")))) == (None, None, [])
    saver.prune(["early"])
    put(saver, config("early"), "1")
    assert [saved.pending_writes for saved in saver.list(on("early"))] == [[("task", "value", 1)]]


def test_a_checkpoint_that_is_stored_again_replaces_the_first(saver):
    for value in ("a" * 1000, "b" * 1000):
        put(saver, config("twice"), "1", value)
    assert (ids(saver.list(on("twice"))), latest(saver, config("twice", checkpoint="1"))) == (["1"], "b" * 1000)


def test_odd_text_and_long_names(saver):
    odd = '\0\ud800"\\\u2028'
    place = config("é" * 150, "sub:" * 2000 + odd)
    checkpoint = versioned("1", **{"chan\0nel": (1.5, "\0" * 1000)})
    saver.put_writes(stored := saver.put(place, checkpoint, {"run_id": "a/b", "k": {"x": [1]}}, {}), [("a", 1)], "t/\0")
    [saved] = RaftdSaver(saver._runner._client).list(None, filter={"k": {"x": [1]}})
    assert (saved.config, saved.checkpoint, saved.pending_writes) == (stored, checkpoint, [("t/\0", "a", 1)])


def test_a_message_that_is_mutated_in_place_leaves_the_history_alone(saver):
    graph = chat(saver)
    graph.invoke({"messages": [message := HumanMessage("first" * 200, id="1")]}, place := on(uuid4()))
    message.content = "other" * 200
    graph.invoke({"messages": [message]}, place)
    history = [each.values["messages"] for each in graph.get_state_history(place)]
    assert [messages[0].content[:5] for messages in history if messages] == ["other"] * 2 + ["first"] * 3


def test_update_state_keeps_a_delta_channel(saver):
    graph = chain(saver, "a", ask, state=DeltaLog)
    graph.invoke({"log": ["start"]}, place := on(uuid4()))
    graph.update_state(place, None, as_node=END)
    assert graph.get_state(place).values["log"] == ["start", "a"]


def test_a_copy_with_an_allowlist_reads_with_its_own_serializer(saver):
    strict = RaftdSaver(saver._runner._client, serde=JsonPlusSerializer(allowed_msgpack_modules=None))
    allowing = strict.with_allowlist([(__name__, "Note")])
    put(allowing, config("strict"), "1", Note("x" * 1000))
    assert latest(allowing, config("strict")) == Note("x" * 1000) != latest(strict, config("strict"))


def test_a_cancelled_run_leaves_a_thread_that_continues(saver):
    async def run():
        is_running = asyncio.Event()

        async def wait(_):
            is_running.set()
            await asyncio.Event().wait()

        task = asyncio.create_task(chain(saver, "a", wait).ainvoke({"log": []}, place := on(uuid4())))
        await is_running.wait()
        task.cancel()
        await asyncio.wait([task])
        return await chain(saver, "again", "b").ainvoke(None, place)

    assert asyncio.run(run())["log"] == ["a", "b"]
