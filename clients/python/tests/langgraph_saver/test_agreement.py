"""Random graphs and runs have the same histories in logs as in LangGraph's SqliteSaver."""

import sqlite3
from contextlib import closing
from random import Random

import pytest
from langgraph.checkpoint.sqlite import SqliteSaver
from langgraph.errors import EmptyInputError, InvalidUpdateError
from langgraph.graph import START, StateGraph
from langgraph.types import Command, Send, interrupt
from raftd.langgraph import RaftdSaver

from .memory import MemoryClient
from .threads import ENCRYPTED, DeltaLog, Log, on

ACTIONS = 8


def random_graph(random, state, depth=0):
    """A row of nodes that log, edit, ask, fan out, or are subgraphs."""
    builder = StateGraph(state)
    previous = START
    for number in range(random.randint(1, 3)):
        name = f"node{number}"
        line = random.randbytes(random.choice([2, 200, 600])).hex()
        kind = random.choice(["log", "edit", "ask", "send", *["subgraph"] * (depth < 2)])
        nodes = {
            "log": lambda _, line=line: {"log": [line]},
            "edit": lambda values, line=line: {"document": line + values.get("document", "")[300:]},
            "ask": lambda _, line=line: {"log": [interrupt(line)]},
            "send": lambda values, line=line: {"log": [values["document"] + line]},
        }
        builder.add_node(name, nodes.get(kind) or random_graph(random, Log, depth + 1).compile())
        if kind == "send":
            builder.add_conditional_edges(previous, lambda _, to=name: [Send(to, {"document": x}) for x in "xyz"])
        else:
            builder.add_edge(previous, name)
        previous = name
    return builder


def described(graph):
    """The history of the root without its random ids, and the values of all checkpoints of subgraphs."""
    history = list(graph.get_state_history(on()))
    positions = {each.config["configurable"]["checkpoint_id"]: position for position, each in enumerate(history)}
    root = [
        (
            each.values,
            each.next,
            (each.metadata["step"], each.metadata.get("source")),
            each.parent_config and positions.get(each.parent_config["configurable"]["checkpoint_id"]),
            [(task.name, task.result, [asked.value for asked in task.interrupts]) for task in each.tasks],
        )
        for each in history
    ]
    nested = [each for each in graph.checkpointer.list(on()) if each.config["configurable"]["checkpoint_ns"]]
    values = [(each.metadata["step"], each.checkpoint["channel_values"]) for each in nested]
    return history, (root, sorted(repr((step, each.get("log"), each.get("document"))) for step, each in values))


@pytest.mark.parametrize("graphs", [4, pytest.param(200, marks=pytest.mark.nightly(job="frameworks"))])
def test_histories_are_those_of_sqlite(graphs, random, tiny_segments):
    for seed in random.sample(range(10**6), graphs):
        print("graph", seed)
        with closing(sqlite3.connect(":memory:", check_same_thread=False)) as connection:
            compare(Random(seed), SqliteSaver(connection))


def compare(random, reference):
    builder = random_graph(random, random.choice([Log, DeltaLog]))
    client = MemoryClient(page_size=random.choice([3, 1000]))
    options = {"serde": random.choice([None, ENCRYPTED]), "part_size": random.choice([700, 1 << 19])}
    # Two workers, each with its own cache.
    workers = [builder.compile(checkpointer=RaftdSaver(client, **options)) for _ in range(2)]
    theirs = builder.compile(checkpointer=reference)
    histories = [[], []]
    for number in range(ACTIONS):
        back = random.randrange(len(histories[0])) if histories[0] and random.random() < 0.3 else None
        action = random.choice(["input", "resume", "resume", "replay", "update"]) if histories[0] else "input"
        update = random.choice([{"log": [str(number)]}, {"document": random.randbytes(700).hex()}])
        durability = random.choice(["sync", "async", "exit"])
        outcomes = []
        for graph, history in zip([random.choice(workers), theirs], histories, strict=True):
            place = on() if back is None else history[back].config
            try:
                if action == "update":
                    graph.update_state(place, update, as_node="node0")
                else:
                    input = {"input": update, "resume": Command(resume="yes"), "replay": None}[action]
                    graph.invoke(input, place, durability=durability)
                outcomes.append(None)
            except (EmptyInputError, InvalidUpdateError, RuntimeError) as error:
                # LangGraph rejects some of these actions, with any saver.
                outcomes.append(type(error))
        histories, (ours, expected) = zip(described(random.choice(workers)), described(theirs), strict=True)
        assert (outcomes[0], ours) == (outcomes[1], expected)
