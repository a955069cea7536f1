"""The ancestors that a DeltaChannel is rebuilt from are read by pages."""

import pytest
from langgraph.checkpoint.base import BaseCheckpointSaver
from raftd.langgraph import RaftdSaver

from .memory import MemoryClient
from .releases import on_keys
from .threads import config, versioned

LOCATING = 2
"""The requests that show a thread to be on keys."""
DELTA = {"counters_since_delta_snapshot": {"log": (1, 1)}}


def append(saver, parent, id, tasks=1, is_snapshot=False, namespace=""):
    checkpoint = (
        versioned(id, log=(id, [id] * 100)) if is_snapshot else versioned(id) | {"channel_versions": {"log": id}}
    )
    place = saver.put(config(namespace=namespace, checkpoint=parent), checkpoint, DELTA, {})
    for task in range(tasks):
        saver.put_writes(place, [("log", f"{id}/{task}"), ("other", 0)], f"task{task:03}")
    return id


def history(saver, id=None):
    return saver.get_delta_channel_history(config=config(checkpoint=id), channels=["log"])["log"]


def one_by_one(saver, id):
    """LangGraph's own walk, with `get_tuple`."""
    return BaseCheckpointSaver.get_delta_channel_history(saver, config=config(checkpoint=id), channels=["log"])["log"]


@pytest.mark.parametrize("skew", [0, 5000], ids=["one clock", "two clocks"])
def test_requests_grow_with_pages_and_not_with_checkpoints(skew):
    saver, writer = RaftdSaver(client := MemoryClient()), on_keys(client)
    tip = None
    for number in range(300):
        tip = append(writer, tip, f"{number + skew * (number % 2):04}")
    client.calls = 0
    assert len(history(saver)["writes"]) == 299
    assert client.calls <= 14 + LOCATING
    client.calls = 0
    saver.prune(["thread"])
    assert client.calls <= 24 + 2 * LOCATING and len(history(saver)["writes"]) == 299


def test_a_snapshot_nearby_spares_the_rest_of_the_thread(writer_of, tiny_segments):
    saver, writer = RaftdSaver(client := MemoryClient()), writer_of(client)
    tip = None
    for number in range(300):
        tip = append(writer, tip, f"{number:04}", is_snapshot=number == 295)
    client.bytes_read = 0
    assert history(saver)["seed"] == ["0295"] * 100
    assert client.bytes_read < client.size / 4


@pytest.mark.parametrize("page_size", [1, 7, 1000])
def test_forks_and_any_order_of_ids_give_the_same_history_as_single_reads(page_size, random, writer_of, tiny_segments):
    saver, writer = RaftdSaver(client := MemoryClient(page_size=page_size)), writer_of(client)
    written = []
    for id in map(str, random.sample(range(200), 25)):
        parent = random.choice(written[-3:]) if written else None
        written.append(append(writer, parent, id, random.choice([0, 1, 3]), is_snapshot=random.random() < 0.1))
        append(writer, parent, id, namespace="other")
    for id in written[::3]:
        assert history(saver, id) == one_by_one(saver, id)


def test_a_checkpoint_with_more_writes_than_a_page_is_read_completely(client, old_client):
    saver = RaftdSaver(client)
    tip = None
    for id, tasks in [("1", 2), ("10", 70), ("2", 1)]:
        tip = append(on_keys(old_client), tip, id, tasks)
    assert len(history(saver)["writes"]) == 72
    assert [history(saver, id) for id in ("10", "2")] == [one_by_one(saver, id) for id in ("10", "2")]
