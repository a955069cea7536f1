"""A deletion from a thread on keys may end between any two transactions."""

from collections.abc import Callable
from itertools import count

import pytest
from raftd import KeyValue
from raftd.langgraph import RaftdSaver

from .memory import Cut, MemoryClient
from .releases import on_keys
from .threads import config, latest, put

pytestmark = pytest.mark.usefixtures("no_pauses", "large_values")

LARGE = "x" * 1000
PART_SIZE = 300


@pytest.fixture(scope="module")
def entries(large_values: None) -> dict[str, KeyValue]:
    """A thread of three large checkpoints. One has more writes than a transaction can delete."""
    saver = on_keys(client := MemoryClient(), part_size=PART_SIZE)
    place = config()
    for id, tasks in [("1", 1), ("2", 130), ("3", 1)]:
        place = put(saver, place, id, LARGE + id)
        for task in range(tasks):
            saver.put_writes(place, [("value", task)], f"task{task}")
    return dict(client.entries)


@pytest.mark.parametrize(
    "operation",
    [
        lambda saver: saver.delete_thread("thread"),
        lambda saver: saver.delete_for_runs(["run"]),
        lambda saver: saver.prune(["thread"]),
        lambda saver: saver.prune(["thread"], strategy="delete"),
    ],
)
@pytest.mark.parametrize("part_size", [PART_SIZE, 1 << 19])
def test_what_was_cut_can_be_repeated(
    entries: dict[str, KeyValue], part_size: int, operation: Callable[[RaftdSaver], None]
) -> None:
    operation(RaftdSaver(whole := MemoryClient(entries)))
    before = list(RaftdSaver(MemoryClient(entries)).list(config()))
    for changes in count():
        client = MemoryClient(entries)
        client.changes_left = changes
        try:
            operation(RaftdSaver(client, part_size=part_size))
            break
        except Cut:
            client.changes_left = None
            assert all(saved in before for saved in RaftdSaver(client).list(config())), "what is left is whole"
            assert latest(RaftdSaver(client), config()) in (None, LARGE + "3")
            operation(RaftdSaver(client))
            assert values(client) == values(whole)
    assert changes >= 3


def values(client: MemoryClient) -> dict[str, bytes]:
    return {key: entry.value for key, entry in client.entries.items()}


def test_writes_of_a_task_are_one_value() -> None:
    """More than one transaction may hold."""
    saver = RaftdSaver(MemoryClient())
    place = put(saver, config(), "1")
    saver.put_writes(place, [("value", number) for number in range(1000)], "task")
    saved = saver.get_tuple(place)
    assert saved is not None and saved.pending_writes == [("task", "value", number) for number in range(1000)]


def test_pruning_takes_what_a_dead_writer_has_left():
    saver = on_keys(client := MemoryClient(), part_size=PART_SIZE)
    first = put(saver, config(), "1", "old")
    before = values(client)
    client.changes_left = 3
    with pytest.raises(Cut):
        put(saver, first, "2", LARGE)
    client.changes_left = None
    client.entries = {key: entry for key, entry in client.entries.items() if "/uploads/" not in key}  # their TTL
    assert values(client) != before
    RaftdSaver(client).prune(["thread"])
    assert values(client) == before


def test_a_deleted_thread_leaves_no_key(entries):
    RaftdSaver(client := MemoryClient(entries)).delete_thread("thread")
    assert not client.entries
    RaftdSaver(client := MemoryClient(entries)).delete_for_runs(["run"])
    assert not client.entries
