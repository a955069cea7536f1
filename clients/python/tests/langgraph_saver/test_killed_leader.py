"""Graphs that run while the leader is killed."""

import asyncio
from operator import add
from typing import Annotated, TypedDict

import pytest
from langchain_core.runnables import RunnableConfig
from langgraph.graph import END, START, StateGraph
from raftd import AsyncClient
from raftd.langgraph import AsyncRaftdSaver
from testbed.cluster import Cluster

STEPS = 20
STEPS_BEFORE_THE_KILL = 5


class Count(TypedDict):
    steps: Annotated[list[int], add]


def following(state: Count) -> str:
    return "step" if len(state["steps"]) < STEPS else END


@pytest.mark.ci
def test_no_step_is_lost_or_done_twice(cluster: Cluster) -> None:
    asyncio.run(count_while_the_leader_is_killed(cluster))


async def count_while_the_leader_is_killed(cluster: Cluster) -> None:
    leader = cluster.wait_leader()
    is_under_way = asyncio.Event()

    async def step(state: Count) -> Count:
        if len(state["steps"]) == STEPS_BEFORE_THE_KILL:
            is_under_way.set()
        return {"steps": [len(state["steps"])]}

    async with AsyncClient(*(node.url for node in cluster.nodes), timeout=50) as client:
        builder = StateGraph(Count).add_node("step", step).add_edge(START, "step")
        graph = builder.add_conditional_edges("step", following).compile(checkpointer=AsyncRaftdSaver(client))

        async def count(thread: str) -> None:
            place: RunnableConfig = {"configurable": {"thread_id": thread}}
            await graph.ainvoke({"steps": []}, place)
            history = [len(state.values["steps"]) async for state in graph.aget_state_history(place)]
            assert history == [*range(STEPS, -1, -1), 0], "the state after each step, and the input"
            assert (await graph.aget_state(place)).values == {"steps": list(range(STEPS))}

        counts = [asyncio.create_task(count(f"thread-{number}")) for number in range(10)]
        await is_under_way.wait()
        leader.kill()
        await asyncio.gather(*counts)
