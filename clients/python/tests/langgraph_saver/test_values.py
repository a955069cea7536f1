"""A value is stored once while it does not change."""

import pytest
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.checkpoint.serde.encrypted import EncryptedSerializer
from langgraph.errors import EmptyInputError
from langgraph.types import Command
from raftd import Client
from raftd.langgraph import RaftdSaver, RaftdStore

from .memory import MemoryClient
from .releases import on_keys
from .threads import DeltaLog, Log, ask, chain, config, ids, on, versioned

LARGE = "x" * 100_000


def test_an_unchanged_value_is_neither_written_nor_read_again():
    client = MemoryClient()
    chain(RaftdSaver(client), *"abc").invoke({"document": LARGE}, on())
    client.bytes_written = 0
    for _ in range(3):
        chain(RaftdSaver(client), *"abc").invoke({"log": []}, on())
    assert client.bytes_written < len(LARGE)
    client.bytes_read = 0
    history = RaftdSaver(client).list(on(), limit=15)
    assert [saved.checkpoint["channel_values"]["document"] for saved in history] == [LARGE] * 15
    assert client.bytes_read < 2 * len(LARGE)


def test_a_filter_reads_no_value_of_a_thread_on_keys():
    chain(on_keys(client := MemoryClient()), *"abc").invoke({"document": LARGE}, on())
    client.bytes_read = 0
    assert ids(RaftdSaver(client).list(on(), filter={"source": "update"})) == []
    assert client.bytes_read < len(LARGE)


def test_pruning_keeps_the_values_in_use_and_no_others(writer_of):
    saver = RaftdSaver(client := MemoryClient())
    graph = chain(writer_of(client), *"abc")
    for letter in "xyz":
        graph.invoke({"document": letter * len(LARGE)}, on())
    saver.prune(["thread"])
    assert graph.get_state(on()).values["document"] == "z" * len(LARGE)
    base64 = 4 / 3 if isinstance(graph.checkpointer, RaftdSaver) else 1
    assert client.size < 1.1 * base64 * len(LARGE)


def test_branches_share_no_version_and_no_new_value():
    saver = RaftdSaver(MemoryClient(), exclusive=False)
    assert saver.get_next_version(None) != saver.get_next_version(None)
    root = saver.put(config(), versioned("root", value=(1, LARGE)), {}, {"value": 1})
    branches = {id: saver.put(root, versioned(id, value=(2, id + LARGE)), {}, {}) for id in "ab"}
    for id, place in branches.items():
        assert saver.get(place)["channel_values"] == {"value": id + LARGE}


def test_state_writes_and_metadata_may_be_larger_than_a_value(urls, random):
    large = random.randbytes(1_200_000)
    channels = {f"channel{number}": (1, random.randbytes(300)) for number in range(200)}
    checkpoint = versioned("1", value=(1, large), **channels)
    with Client(*urls, timeout=50) as client:
        saver = RaftdSaver(client, part_size=1 << 20)
        place = saver.put(config(), checkpoint, {"note": large}, {})
        saver.put_writes(place, [("value", large)], "task")
        saver.copy_thread("thread", "copy")
        saver.delete_thread("thread")
        [saved] = saver.list(config("copy"), filter={"note": large})
        assert (saved.checkpoint, saved.pending_writes) == (checkpoint, [("task", "value", large)])
        saver.delete_thread("copy")
        assert [entry.key for entry in client.list()] == ["langgraph/layout"]


def test_nothing_gets_past_the_serializer():
    class Backwards:
        def encrypt(self, plain):
            return "backwards", plain[::-1]

        def decrypt(self, name, hidden):
            return hidden[::-1]

    client, serde = MemoryClient(), EncryptedSerializer(Backwards())
    graph = chain(RaftdSaver(client, serde=serde), "secret")
    graph.invoke({"document": "secret" * 100}, on() | {"metadata": {"user": "secret"}})
    RaftdStore(client, serde=serde).put(("notes",), "1", {"text": "secret"})
    assert len(list(graph.get_state_history(on(), filter={"user": "secret"}))) == 3
    assert not any(b"secret" in entry.value for entry in client.entries.values())


@pytest.mark.parametrize("state", [Log, DeltaLog])
@pytest.mark.parametrize("exclusive", [False, True])
def test_random_runs_and_branches_end_as_with_langgraphs_own_saver(state, exclusive, random):
    savers = [RaftdSaver(MemoryClient(), exclusive=exclusive), InMemorySaver()]
    graphs = [chain(saver, "a" * 200, ask, "b", state=state) for saver in savers]
    for number in range(20):
        histories = [list(graph.get_state_history(on(), limit=8)) for graph in graphs]
        ours, theirs = ([(each.values, each.next) for each in history] for history in histories)
        assert ours == theirs
        back = random.randrange(len(ours)) if ours and random.random() < 0.4 else None
        action = random.choice(["input", "resume", "replay", "update", "copy"]) if ours else "input"
        update = random.choice([{"log": [str(number)]}, {"document": str(number) * 500}])
        durability = random.choice(["sync", "async", "exit"])
        rejected = []
        for graph, history in zip(graphs, histories, strict=True):
            place = on() if back is None else history[back].config
            if action == "update":
                graph.update_state(place, update, as_node="node0")
            elif action == "copy":
                graph.update_state(place, None, as_node="__copy__")
            else:
                input = {"input": update, "resume": Command(resume="yes"), "replay": None}[action]
                try:
                    graph.invoke(input, place, durability=durability)
                except EmptyInputError:
                    # LangGraph cannot replay some checkpoints, with any saver.
                    rejected.append(graph)
        assert rejected in ([], graphs)
