"""Of two concurrent runs on one thread, one gets Conflict."""

import asyncio
from contextlib import aclosing
from contextvars import Context
from copy import deepcopy
from random import Random
from uuid import uuid4

import pytest
from langgraph.func import entrypoint, task
from langgraph.graph import START, StateGraph
from langgraph.types import Command, Send
from raftd import AsyncClient, Client, Conflict
from raftd.langgraph import RaftdSaver

from .memory import DawdlingClient, MemoryClient
from .releases import on_keys
from .threads import DeltaLog, Log, ask, chain, config, on, put, versioned


@pytest.mark.parametrize("durability", ["sync", "exit"])
@pytest.mark.parametrize("start", ["empty", "newest", "older"])
@pytest.mark.parametrize("other_saver", ["same", "plain"])
def test_a_run_that_was_overtaken_changes_nothing(durability, start, other_saver):
    saver, place, left = RaftdSaver(client := MemoryClient()), on(), {}
    other = chain(saver if other_saver == "same" else RaftdSaver(client, exclusive=False), "other")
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
        plain, racing = chain(RaftdSaver(client), *nodes), chain(Waiting(client), *nodes)
        place = on()
        await plain.ainvoke({"log": []}, place)
        runs = [racing.ainvoke(Command(resume=answer), place) for answer in ("yes", "no")]
        [won] = [each for each in await asyncio.gather(*runs, return_exceptions=True) if not isinstance(each, Conflict)]
        assert (await plain.aget_state(place)).values == won

    for _ in range(5):
        asyncio.run(race())


@pytest.mark.parametrize("durability", ["sync", "async", "exit"])
def test_a_run_is_not_in_its_own_way(durability):
    saver, place = RaftdSaver(MemoryClient()), on(uuid4())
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

    @entrypoint(checkpointer=RaftdSaver(MemoryClient()))
    def total(numbers, *, previous=None):
        return (previous or 0) + sum(future.result() for future in [double(number) for number in numbers])

    assert [total.invoke([1, 2, 3], on()) for _ in range(2)] == [12, 24]


def test_a_subgraph_is_updated_and_goes_on_from_there():
    graph = chain(RaftdSaver(MemoryClient()), chain(None, "a", ask), "b")
    graph.invoke({"log": []}, on())
    inner = graph.get_state(on(), subgraphs=True).tasks[0].state.config
    graph.update_state(inner, {"log": ["told"]}, as_node="node1")
    graph.invoke(None, on())
    assert graph.get_state(on()).values["log"] == ["a", "told", "b"]


def test_without_a_graph_the_parent_decides():
    saver = RaftdSaver(MemoryClient())
    first = put(saver, config(), "1")
    put(saver, first, "2")
    with pytest.raises(Conflict):
        put(saver, first, "3")
    saver.put(first, versioned("3"), {"source": "fork"}, {})


class Copying(RaftdSaver):
    """Like a wrapper that passes on a copy of the config, so that no read leaves a note."""

    async def aget_tuple(self, config):
        return await super().aget_tuple({**config, "metadata": deepcopy(config.get("metadata"))})


async def race(random):
    """Workers add lines to a thread at random moments, and some are cancelled. Returns the number of conflicts."""
    memory = MemoryClient()
    kind, state = random.choice([(RaftdSaver, Log), (RaftdSaver, DeltaLog), (Copying, Log)])
    node = random.choice([lambda _: {}, chain(None, lambda _: {}, state=Log) if state is Log else "node"])

    async def pause(_=None):
        for _ in range(random.choice([0, 10, 100, 1000])):
            await asyncio.sleep(0)

    async def run(line):
        await pause()
        graph = chain(random.choice(savers), pause, node, state=state)
        if stored and random.random() < 0.3:
            await graph.aupdate_state(on(), {"log": [line]}, as_node="node1")
        else:
            await graph.ainvoke({"log": [line]}, on(), durability=random.choice(["sync", "async", "exit"]))
        return line

    stored = []
    if writer := random.choice([None, RaftdSaver, on_keys, on_keys]):
        chain(writer(memory), "a", "old", state=state).invoke({"log": (stored := ["first"])}, on())
    savers = [kind(DawdlingClient(memory, random)) for _ in range(2)]
    tasks = [asyncio.create_task(run(f"line {number}")) for number in range(random.randint(1, 4))]
    if is_cancelled := random.random() < 0.3:
        await pause()
        tasks[0].cancel()
    results = await asyncio.gather(*tasks, return_exceptions=True)
    assert all(isinstance(each, str | Conflict | asyncio.CancelledError) for each in results), results
    assert is_cancelled or len(tasks) > 1 or results == ["line 0"], "a run that is alone succeeds"
    values = await chain(savers[0], pause, node, state=state).ainvoke({"log": []}, on())
    assert {*stored, *(each for each in results if isinstance(each, str))} <= {*values["log"]}
    assert not any("/attachments/" in key for key in memory.entries)
    return sum(isinstance(each, Conflict) for each in results)


@pytest.mark.parametrize("seeds", [30, pytest.param(2000, marks=pytest.mark.nightly(job="frameworks"))])
def test_each_run_that_succeeds_is_in_the_thread(seeds, random):
    conflicts = 0
    for seed in random.sample(range(10**6), seeds):
        print("race", seed)
        conflicts += asyncio.run(race(Random(seed)))
    assert conflicts


async def test_time_travel_works_through_a_wrapper_that_drops_the_note(writer_of):
    client = MemoryClient()
    await chain(writer_of(client), "a", "b").ainvoke({"log": []}, on())
    graph = chain(Copying(client), "a", "b")
    _, middle, start, _ = [each.config async for each in graph.aget_state_history(on())]
    assert (await graph.ainvoke({"log": ["other"]}, start))["log"] == ["other", "a", "b"]
    fork = await graph.aupdate_state(middle, {"log": ["edit"]}, as_node="node0")
    assert (await graph.ainvoke(None, fork))["log"] == ["a", "edit", "b"]


def test_a_graph_without_a_saver_runs_agents_with_one_in_parallel():
    agent = chain(RaftdSaver(MemoryClient()), "a", "b")
    builder = StateGraph(Log).add_node("agent", lambda _: agent.invoke({"log": []}))
    builder.add_conditional_edges(START, lambda _: [Send("agent", {}) for _ in range(4)])
    assert builder.compile().invoke({"log": []}, on())["log"] == ["a", "b"] * 4


@pytest.mark.parametrize("is_nested", [False, True])
def test_a_caller_may_resume_as_soon_as_it_sees_the_interrupt(is_nested, urls, monkeypatch):
    monkeypatch.setattr("raftd.langgraph._saver.background.LONGEST_WAIT_SECONDS", 600)

    async def approve():
        async with AsyncClient(*urls, timeout=50) as client:
            graph = chain(RaftdSaver(client), "a", "b", chain(None, ask) if is_nested else ask, "sent")
            for _ in range(10):
                async with aclosing(graph.astream({"log": []}, place := on(uuid4()))) as stream:
                    async for chunk in stream:
                        if "__interrupt__" in chunk:
                            # In a task of its own, as if the caller had left the loop without closing the stream.
                            resumed = asyncio.create_task(
                                graph.ainvoke(Command(resume="yes"), place), context=Context()
                            )
                            assert (await resumed)["log"][-2:] == ["yes", "sent"]

    asyncio.run(approve())


def test_a_wrapper_may_mirror_a_thread_to_another_cluster(urls):
    class Mirrored(RaftdSaver):
        def put(self, *arguments):
            mirror.put(*arguments)
            return super().put(*arguments)

    with Client(*urls, timeout=50) as client:
        mirror = RaftdSaver(client)
        graph = chain(Mirrored(MemoryClient()), "a")
        for _ in range(2):
            graph.invoke({"log": []}, on("mirrored"))
        assert mirror.get(on("mirrored"))["channel_values"]["log"] == ["a", "a"]
