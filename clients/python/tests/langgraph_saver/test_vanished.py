"""Runs on a thread that was deleted or has expired."""

import asyncio
from threading import Event

import pytest
from langgraph.types import Command
from raftd import Client, Conflict, NotFound
from raftd.langgraph import RaftdSaver

from .memory import MemoryClient
from .threads import DeltaLog, Log, ask, chain, config, on


@pytest.mark.parametrize("is_expired", [False, True])
def test_a_resume_fails_before_any_node_runs(clock, is_expired):
    saver, calls = RaftdSaver(client := MemoryClient(), ttl={"default_ttl": 1}), []
    graph = chain(saver, lambda state: calls.append(state), ask)
    [question] = graph.invoke({"log": []}, on())["__interrupt__"]
    if is_expired:
        clock.minutes += 2
    else:
        saver.delete_thread("thread")
    for answer in ("yes", False, {question.id: "yes"}):
        with pytest.raises(NotFound, match="checkpoint to resume"):
            graph.invoke(Command(resume=answer), on())
        with pytest.raises(NotFound, match="checkpoint to resume"):
            asyncio.run(graph.ainvoke(Command(resume=answer), on()))
    assert saver.sweep_ttl() == is_expired
    assert (len(calls), client.entries, graph.get_state(on()).next) == (1, {}, ())
    graph.invoke(Command(update={"log": ["new"]}), on())
    assert graph.invoke(Command(resume="yes"), on())["log"][-1] == "yes"


@pytest.mark.parametrize("exclusive", [False, True])
@pytest.mark.parametrize(("durability", "is_first_run"), [("sync", True), ("sync", False), ("exit", False)])
def test_a_run_does_not_revive_its_thread(exclusive, durability, is_first_run):
    saver = RaftdSaver(client := MemoryClient(), exclusive=exclusive)
    if not is_first_run:
        chain(saver, "earlier").invoke({"log": []}, on())
    graph = chain(saver, "a", lambda _: saver.delete_thread("thread"), "b")
    with pytest.raises(Conflict):
        graph.invoke({"log": []}, on(), durability=durability)
    assert list(saver.list(on())) == []
    saver.delete_thread("thread")
    assert not client.entries


@pytest.mark.parametrize("is_resumed", [False, True])
@pytest.mark.parametrize("is_own_delete", [False, True])
def test_the_output_of_a_running_node_is_not_stored_after_a_deletion(node, is_resumed, is_own_delete):
    thread = f"late-{is_resumed}-{is_own_delete}"
    with Client(node.url) as client:

        def delete(_):
            (saver if is_own_delete else RaftdSaver(client)).delete_thread(thread)
            return {"log": ["private"]}

        saver = RaftdSaver(client)
        if is_resumed:
            chain(saver, delete).invoke({"log": []}, on(thread), interrupt_before="*")
            saver = RaftdSaver(client)
        with pytest.raises(Conflict, match="was deleted"):
            chain(saver, delete).invoke(None if is_resumed else {"log": []}, on(thread), durability="sync")
        names = [*client.sessions("langgraph/"), *(entry.key for entry in client.list("langgraph/"))]
        assert [name for name in names if thread in name] == []


@pytest.mark.parametrize("state", [Log, DeltaLog])
@pytest.mark.parametrize("durability", ["sync", "async", "exit"])
def test_new_threads_and_subgraphs_have_not_vanished(durability, state):
    graph = chain(RaftdSaver(MemoryClient()), ask, chain(None, "inner", state=state), state=state)
    graph.invoke({"log": ["start"]}, on(), durability=durability)
    assert graph.invoke(Command(resume="yes"), on(), durability=durability)["log"][-1] == "inner"


def test_a_checkpoint_needs_no_parent_otherwise():
    saver = RaftdSaver(MemoryClient(), exclusive=False)
    chain(saver, "a").invoke({"log": []}, config(checkpoint="unknown"))
    saved = saver.get_tuple(on())
    saver.put(config("copy", checkpoint="absent"), saved.checkpoint, saved.metadata, {})

    def overtake(_):
        saver.put(saved.config, saved.checkpoint | {"id": "z"}, {}, {})
        saver.prune(["thread"])

    assert chain(saver, overtake, "b").invoke({"log": []}, on(), durability="sync")["log"] == ["a", "b"]
    assert saver.get_tuple(on("copy")).checkpoint == saved.checkpoint


def test_a_run_that_stores_in_the_background_does_not_revive_its_thread():
    stored = Event()

    class Signalling(RaftdSaver):
        def put(self, config, checkpoint, metadata, new_versions):
            try:
                return super().put(config, checkpoint, metadata, new_versions)
            finally:
                if metadata["step"] == 0:
                    stored.set()

    def delete(_):
        stored.wait()
        saver.delete_thread("thread")

    saver = Signalling(MemoryClient())
    with pytest.raises(Conflict, match="was deleted"):
        chain(saver, delete, "a", "b").invoke({"log": []}, on())
    assert list(saver.list(on())) == []


@pytest.mark.parametrize("durability", ["sync", "async", "exit"])
def test_a_failed_first_checkpoint_is_not_reported_as_a_deletion(durability):
    graph = chain(RaftdSaver(MemoryClient()), "a", "b")
    with pytest.raises(TypeError, match="serializable"):
        graph.invoke({"document": object()}, on(), durability=durability)
    with pytest.raises(TypeError, match="serializable"):
        asyncio.run(graph.ainvoke({"document": object()}, on(), durability=durability))
