"""Threads to test with."""

from hashlib import shake_128
from operator import add
from secrets import token_bytes
from typing import Annotated, Any, TypedDict

from langchain_core.runnables import RunnableConfig
from langgraph import channels
from langgraph.checkpoint.base import empty_checkpoint
from langgraph.checkpoint.serde.encrypted import EncryptedSerializer
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.types import interrupt
from raftd.langgraph import RaftdSaver


def concatenated(log, writes):
    return log + [line for lines in writes for line in lines]


class Log(TypedDict, total=False):
    log: Annotated[list[str], add]
    document: str


class DeltaLog(TypedDict, total=False):
    log: Annotated[list[str], channels.DeltaChannel(concatenated, snapshot_frequency=4)]
    document: str


def chain(saver, *nodes, state=Log):
    """A graph of nodes in a row. A text stands for a node that logs it."""
    actions = [(lambda _, line=node: {"log": [line]}) if isinstance(node, str) else node for node in nodes]
    graph = StateGraph(state).add_sequence([(f"node{number}", action) for number, action in enumerate(actions)])
    return graph.add_edge(START, "node0").compile(checkpointer=saver)


def ask(state):
    return {"log": [interrupt("Go on?")]}


def on(thread="thread"):
    """The config of a run."""
    return {"configurable": {"thread_id": thread}}


def ids(checkpoints):
    return [saved.checkpoint["id"] for saved in checkpoints]


def versioned(id, **values):
    """A checkpoint whose channels are given as version and value."""
    return {
        **empty_checkpoint(),
        "id": id,
        "channel_versions": {channel: version for channel, (version, _) in values.items()},
        "channel_values": {channel: value for channel, (_, value) in values.items()},
    }


def config(thread: str = "thread", namespace: str = "", checkpoint: str | None = None) -> RunnableConfig:
    return {"configurable": {"thread_id": thread, "checkpoint_ns": namespace, "checkpoint_id": checkpoint}}


def put(saver: RaftdSaver, place: RunnableConfig, id: str, value: Any = None, run: str = "run") -> RunnableConfig:
    """A checkpoint with one channel, `value`."""
    checkpoint = {**empty_checkpoint(), "id": id, "channel_values": {"value": value}}
    return saver.put(place, checkpoint, {"source": "loop", "run_id": run}, {})  # type: ignore[arg-type]


def latest(saver: RaftdSaver, place: RunnableConfig) -> Any:
    """The value in the latest checkpoint."""
    saved = saver.get_tuple(place)
    return None if saved is None else saved.checkpoint["channel_values"]["value"]


def chat(saver, reply=lambda: "noted"):
    builder = StateGraph(MessagesState).add_node("reply", lambda _: {"messages": [("ai", reply())]})
    return builder.add_edge(START, "reply").compile(checkpointer=saver)


class Cipher:
    """Like a real one, it gives other bytes each time."""

    def encrypt(self, plain):
        nonce = token_bytes(8)
        return "xor", nonce + self.decrypt("xor", nonce + plain)

    def decrypt(self, name, hidden):
        nonce, data = hidden[:8], hidden[8:]
        return (int.from_bytes(data) ^ int.from_bytes(shake_128(nonce).digest(len(data)))).to_bytes(len(data))


ENCRYPTED = EncryptedSerializer(Cipher())
