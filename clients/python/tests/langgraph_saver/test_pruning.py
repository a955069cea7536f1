"""A pruned thread still has its state."""

from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.graph import START, StateGraph
from raftd.langgraph import RaftdSaver

from .memory import MemoryClient
from .threads import DeltaLog

PLACE: RunnableConfig = {"configurable": {"thread_id": "thread"}}


def answer(state: DeltaLog) -> dict[str, Any]:
    return {"log": [f"answer {len(state['log'])}"]}


def test_a_delta_channel_can_be_rebuilt(writer_of, tiny_segments):
    saver = RaftdSaver(client := MemoryClient())
    graph = StateGraph(DeltaLog).add_node("answer", answer).add_edge(START, "answer").compile(writer_of(client))
    log: list[str] = []
    counts = set()
    for number in range(10):
        graph.invoke({"log": [f"question {number}"]}, PLACE)
        log += [f"question {number}", f"answer {len(log) + 1}"]
        saver.prune(["thread"])
        assert graph.get_state(PLACE).values == {"log": log}
        counts.add(len(list(saver.list(PLACE))))
    assert min(counts) == 1 and max(counts) > 1, "the latest checkpoint with the value itself, and one without"
