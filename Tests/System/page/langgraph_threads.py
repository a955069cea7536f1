"""Usage, in Tests: python -m System.page.langgraph_threads URL (keys | logs | mixed | migrated)

Writes threads with the real saver. Except for `logs`, that must be one up to release 0.11, which can write keys.
"""

import sys
from typing import Any

from langchain_core.messages import AIMessage, HumanMessage, ToolMessage
from langgraph.graph import START, MessagesState, StateGraph
from raftd import Client
from raftd.langgraph import RaftdSaver

from .transcripts import ARGUMENTS, FORMATTED, QUESTION


class State(MessagesState):
    numbers: list[object]


def answer(_: State) -> dict[str, object]:
    call = AIMessage("", tool_calls=[{"name": "get_weather", "args": ARGUMENTS, "id": "call_1"}])
    numbers = [-1, -200, 70_000, 0.5, 2**63 + 1, True, None]
    return {"messages": [call, ToolMessage("rain", tool_call_id="call_1"), AIMessage(FORMATTED)], "numbers": numbers}


with Client(sys.argv[1]) as client:
    for thread, texts in {"José/trip:1": [QUESTION], "large": ["word " * 250_000, *["needle"] * 56]}.items():
        is_log = sys.argv[2] == "logs" or (sys.argv[2] == "mixed" and thread != "large")
        options: dict[str, Any] = {} if is_log else {"layout": "keys"}
        saver = RaftdSaver(client, **options)
        graph = StateGraph(State).add_node(answer).add_edge(START, "answer").compile(checkpointer=saver)
        graph.invoke({"messages": [HumanMessage(text) for text in texts]}, {"configurable": {"thread_id": thread}})
    if sys.argv[2] == "migrated":
        saver.migrate()
