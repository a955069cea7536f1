"""Every checkpoint is found at its place."""

from itertools import product

import pytest
from raftd.langgraph import RaftdSaver

from .memory import MemoryClient
from .threads import config, latest, put

ODD_NAMES = ["", ".", "..", "/", "a", "a/", "a/b", "a%2Fb", "a|b:c", "ü", "\0", "~", "\ud800"]


def test_any_text_names_a_thread_and_a_namespace(writer_of):
    saver = RaftdSaver(client := MemoryClient())
    places = list(product(ODD_NAMES, ODD_NAMES))
    for number, place in enumerate(places):
        put(writer_of(client), config(*place), "1", number)
    for number, (thread, namespace) in enumerate(places):
        assert latest(saver, config(thread, namespace)) == number
        [saved] = saver.list(config(thread, namespace))
        assert saved.config["configurable"] == config(thread, namespace, "1")["configurable"]
    assert len(list(saver.list(None))) == len(places)


def test_a_name_that_is_too_long_is_refused() -> None:
    with pytest.raises(ValueError, match="choose a shorter thread_id"):
        put(RaftdSaver(MemoryClient()), config("x" * 1000), "1")
