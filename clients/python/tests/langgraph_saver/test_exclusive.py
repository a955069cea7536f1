"""Of two exclusive runs at one thread, one is told of the other."""

import asyncio
from contextvars import Context
from uuid import uuid4

import pytest
from langgraph.func import entrypoint, task
from langgraph.graph import START, StateGraph
from langgraph.types import Command, Send
from raftd import Conflict
from raftd.langgraph import RaftdSaver

from .memory import DawdlingClient, MemoryClient
from .threads import Log, ask, chain, config, on, put, versioned


@pytest.mark.parametrize("durability", ["sync", "exit"])
@pytest.mark.parametrize("start", ["empty", "newest", "older"])
@pytest.mark.parametrize("other_saver", ["same", "plain"])
def test_a_run_that_was_overtaken_changes_nothing(durability, start, other_saver):
    saver, place, left = RaftdSaver(client := MemoryClient(), exclusive=True), on(), {}
    other = chain(saver if other_saver == "same" else RaftdSaver(client), "other")
    if start != "empty":
        other.invoke({"log": []}, on())
    if start == "older":
        place = other.get_state(on()).parent_config

    def slow(state):
        Context().run(other.invoke, {"log": []}, on())
        other.get_state(on())
        left.update(client.entries)
        return {"log": ["slow"]}

    with pytest.raises(Conflict, match="another run has written"):
        # One thread stores everything in order, so that nothing is under way when the node begins.
        chain(saver, slow).invoke({"log": []}, place | {"max_concurrency": 1}, durability=durability)
    assert client.entries == left


@pytest.mark.parametrize("is_nested", [False, True])
def test_of_two_answers_to_one_question_one_counts(is_nested, random):
    async def race():
        both_have_read = asyncio.Barrier(2)

        class Waiting(RaftdSaver):
            async def aget_tuple(self, config):
                saved = await super().aget_tuple(config)
                if not config["configurable"].get("checkpoint_ns"):
                    await both_have_read.wait()
                return saved

        client = DawdlingClient(MemoryClient(), random)
        nodes = [chain(None, ask) if is_nested else ask, "sent"]
        plain, racing = chain(RaftdSaver(client), *nodes), chain(Waiting(client, exclusive=True), *nodes)
        place = on()
        await plain.ainvoke({"log": []}, place)
        runs = [racing.ainvoke(Command(resume=answer), place) for answer in ("yes", "no")]
        [won] = [each for each in await asyncio.gather(*runs, return_exceptions=True) if not isinstance(each, Conflict)]
        assert (await plain.aget_state(place)).values == won

    for _ in range(5):
        asyncio.run(race())


@pytest.mark.parametrize("durability", ["sync", "async", "exit"])
def test_a_run_is_not_in_its_own_way(durability):
    saver, place = RaftdSaver(MemoryClient(), exclusive=True), on(uuid4())
    inner = chain(None, chain(None, "inner"))

    def call(state):
        graph.get_state(place)
        return inner.invoke({"log": []})

    builder = StateGraph(Log).add_node("inner", inner).add_node("call", call)
    builder.add_conditional_edges(START, lambda _: [Send(name, {"log": []}) for name in ["inner", "call"] * 4])
    graph = builder.compile(checkpointer=saver)
    for _ in graph.stream({"log": []}, place, durability=durability):
        graph.get_state(place)
    oldest = list(graph.get_state_history(place))[-1]
    assert graph.invoke(None, oldest.config, durability=durability)["log"] == ["inner"] * 8
    assert "__raftd" not in repr([place, oldest, *saver.list(None)])


def test_nor_are_its_tasks():
    @task
    def double(number):
        return 2 * number

    @entrypoint(checkpointer=RaftdSaver(MemoryClient(), exclusive=True))
    def total(numbers, *, previous=None):
        return (previous or 0) + sum(future.result() for future in [double(number) for number in numbers])

    assert [total.invoke([1, 2, 3], on()) for _ in range(2)] == [12, 24]


def test_a_subgraph_is_updated_and_goes_on_from_there():
    graph = chain(RaftdSaver(MemoryClient(), exclusive=True), chain(None, "a", ask), "b")
    graph.invoke({"log": []}, on())
    inner = graph.get_state(on(), subgraphs=True).tasks[0].state.config
    graph.update_state(inner, {"log": ["told"]}, as_node="node1")
    graph.invoke(None, on())
    assert graph.get_state(on()).values["log"] == ["a", "told", "b"]


def test_without_a_graph_the_parent_decides():
    saver = RaftdSaver(MemoryClient(), exclusive=True)
    first = put(saver, config(), "1")
    put(saver, first, "2")
    with pytest.raises(Conflict):
        put(saver, first, "3")
    saver.put(first, versioned("3"), {"source": "fork"}, {})
