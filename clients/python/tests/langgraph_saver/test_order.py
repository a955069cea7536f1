"""The newest checkpoint is the one written last, whatever the clocks of the writers say."""

from itertools import count
from uuid import UUID

import pytest
from langgraph.types import Command
from raftd.langgraph import RaftdSaver

from .memory import MemoryClient
from .threads import ask, chain, config, ids, latest, on, put

WRITTEN = ["10", "ü", "1", "2", "1f0", "1f"]


@pytest.fixture
def saver(writer_of, tiny_segments):
    saver = RaftdSaver(client := MemoryClient(page_size=2))
    place = config()
    for id in WRITTEN:
        place = put(writer_of(client), place, id, id, run=id)
        assert latest(saver, config()) == id
    return saver


def test_list_and_before(saver):
    assert ids(saver.list(config())) == WRITTEN[::-1]
    assert ids(saver.list(config(), before=config(checkpoint="2"), limit=2)) == ["1", "ü"]
    assert ids(saver.list(config(), limit=0)) == []


def test_before_may_be_of_another_namespace(saver, writer_of):
    for namespace, id in [("sub", "z"), ("", "m"), ("sub", "a")]:
        put(writer_of(saver._runner._client), config(namespace=namespace), id)
    assert ids(saver.list(config(namespace="sub"), before={"configurable": {"checkpoint_id": "m"}})) == ["z"]
    assert ids(saver.list(on(), limit=3)) == ["a", "m", "z"]


def test_pruning(saver):
    saver.prune(["thread"])
    assert ids(saver.list(config())) == ["1f"]


def test_a_copy_keeps_the_order(saver):
    saver.copy_thread("thread", "copy")
    assert ids(saver.list(config("copy"))) == WRITTEN[::-1]
    assert latest(saver, config("copy")) == "1f"
    older = saver.list(None, before=config(checkpoint="1"))
    assert ids(each for each in older if each.config["configurable"]["thread_id"] == "thread") == ["ü", "10"]


def test_without_the_last_run_the_one_before_is_the_newest(saver):
    saver.delete_for_runs(["1f"])
    assert latest(saver, config()) == "1f0"


def test_a_graph_goes_on_where_the_clock_is_behind(monkeypatch):
    graph = chain(RaftdSaver(MemoryClient()), ask, "sent")
    graph.invoke({"log": []}, on())
    early = count(1)
    monkeypatch.setattr("langgraph.pregel._checkpoint.uuid6", lambda clock_seq: UUID(int=next(early)))
    graph.invoke(Command(resume="yes"), on())
    assert graph.get_state(on()).values["log"] == ["yes", "sent"]
