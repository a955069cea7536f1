"""The names of raftd.langgraph, and the permissions that it needs."""

import pytest
import raftd.langgraph
from langgraph_saver.threads import config, needs_deltas, put
from raftd import Client
from raftd.langgraph import RaftdSaver, RaftdStore
from secured import Closed
from test_names import check_docstrings, check_former_module


@needs_deltas  # Older base classes lack the docstrings that newer methods inherit.
def test_every_public_name_is_explained() -> None:
    check_docstrings(raftd.langgraph, fallback=RaftdSaver)


@pytest.mark.parametrize("name", ["langgraph.saver", "langgraph.async_saver"])
def test_former_modules_can_still_be_imported(name: str) -> None:
    check_former_module(name, raftd.langgraph)


def test_langgraph_needs_only_its_own_prefix(closed: Closed) -> None:
    token = closed.token("create", "graphs", "--write=kv/langgraph/*,sessions/langgraph/*")
    with Client(*closed.urls, token=token, authority=closed.authority, timeout=50) as client:
        saver, store = RaftdSaver(client, part_size=1000), RaftdStore(client)
        put(saver, config(), "1", "in parts" * 1000)
        saver.delete_thread("thread")
        store.put(("notes",), "a", {})
        assert store.list_namespaces() == [("notes",)]
