"""Threads of release 0.3.

released.json has the keys that its client wrote, with a `part_size` of 600: for `chain(saver, "a", ask, "b")` up to the
question, in the thread `Log` and in the thread `DeltaLog`, and for a copy of each.
"""

import json
from base64 import b64decode
from pathlib import Path

import pytest
from langgraph.types import Command
from raftd import KeyValue
from raftd.langgraph import RaftdSaver

from .memory import MemoryClient
from .threads import DeltaLog, Log, ask, chain, on

ENTRIES = {
    key: KeyValue(key, b64decode(value), revision)
    for key, revision, value in json.loads(Path(__file__).with_name("released.json").read_text())
}
DOCUMENT = "x" * 300


@pytest.mark.parametrize("state", [Log, DeltaLog])
@pytest.mark.parametrize("suffix", ["", "-copy", "-new-copy"])
@pytest.mark.parametrize("exclusive", [False, True])
def test_they_go_on(state, suffix, exclusive):
    saver, thread = RaftdSaver(client := MemoryClient(ENTRIES), exclusive=exclusive), state.__name__ + suffix
    saver.copy_thread(state.__name__, state.__name__ + "-new-copy")
    graph = chain(saver, "a", ask, "b", state=state)
    waiting = graph.get_state(on(thread))
    assert waiting.values == {"log": ["a"], "document": DOCUMENT} and waiting.interrupts
    graph.invoke(Command(resume="yes"), on(thread) | {"metadata": {"run_id": "new"}})
    assert [each.metadata["step"] for each in graph.get_state_history(on(thread))] == [3, 2, 1, 0, -1]
    saver.delete_for_runs(["new"])
    assert graph.get_state(on(thread)).config == waiting.config
    graph.invoke(None, on(thread))
    saver.prune([thread])
    assert graph.get_state(on(thread)).values == {"log": ["a", "yes", "b"], "document": DOCUMENT}
    saver.prune({saved.config["configurable"]["thread_id"] for saved in saver.list(None)}, strategy="delete")
    assert not client.entries
