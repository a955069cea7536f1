"""A graph that waits for an answer outlives its program, and the node that it talked to."""

from typing import Any, TypedDict

from langgraph.graph import END, START, StateGraph
from langgraph.types import Command, interrupt
from raftd import Client
from raftd.langgraph import RaftdSaver
from testbed.cluster import Cluster


class Order(TypedDict):
    log: list[str]


def test_a_graph_goes_on_at_another_node(cluster: Cluster) -> None:
    first, second, _ = cluster.nodes
    waiting = run(first.url, {"log": []})
    assert waiting["log"] == ["packed"]
    assert [question.value for question in waiting["__interrupt__"]] == ["Send it?"]
    first.kill()
    assert run(second.url, Command(resume="yes"))["log"] == ["packed", "answered yes", "sent"]


def run(url: str, input: Any) -> dict[str, Any]:
    """The graph in a program that has just been started, and knows one node."""
    graph = StateGraph(Order)
    graph.add_node("pack", pack)
    graph.add_node("ask", ask)
    graph.add_node("send", send)
    graph.add_edge(START, "pack")
    graph.add_edge("pack", "ask")
    graph.add_edge("ask", "send")
    graph.add_edge("send", END)
    with Client(url) as client:
        return graph.compile(checkpointer=RaftdSaver(client)).invoke(input, {"configurable": {"thread_id": "order"}})


def pack(state: Order) -> Order:
    return {"log": [*state["log"], "packed"]}


def ask(state: Order) -> Order:
    answer = interrupt("Send it?")
    return {"log": [*state["log"], f"answered {answer}"]}


def send(state: Order) -> Order:
    return {"log": [*state["log"], "sent"]}
