"""The names of raftd.langgraph, and the permissions that it needs."""

import raftd.langgraph
from langgraph_saver.threads import config, put
from raftd import Client
from raftd.langgraph import RaftdSaver, RaftdStore
from secured import Closed
from test_names import check_docstrings


def test_every_public_name_is_explained() -> None:
    check_docstrings(raftd.langgraph, fallback=RaftdSaver)


def test_langgraph_needs_only_its_own_prefix(closed: Closed) -> None:
    token = closed.token("create", "graphs", "--write=kv/langgraph/*,sessions/langgraph/*")
    with Client(*closed.urls, token=token, authority=closed.authority, timeout=50) as client:
        saver, store = RaftdSaver(client, part_size=1000), RaftdStore(client)
        put(saver, config(), "1", "in parts" * 1000)
        saver.delete_thread("thread")
        store.put(("notes",), "a", {})
        assert store.list_namespaces() == [("notes",)]
