"""The requests and bytes of one turn, and the cache that saves some."""

from raftd import Client
from raftd.langgraph import RaftdSaver
from testbed.proxy import HTTPProxy

from .memory import MemoryClient
from .threads import chain, config, latest, on, put


def test_a_turn_beside_a_large_value(node):
    with HTTPProxy(node.client_port) as traffic, Client(traffic.url, timeout=50) as client:
        graph = chain(RaftdSaver(client), "reply")
        thread = on("traffic") | {"max_concurrency": 1}
        graph.invoke({"document": "x" * 100_000}, thread, durability="sync")
        traffic.take()
        assert graph.invoke({"log": ["question"]}, thread, durability="sync")["document"] == "x" * 100_000
        requests, sent, received = traffic.take()
    assert requests == 7 and sent <= 10_000 and received <= 3000


def test_the_cache_hides_no_change():
    client = MemoryClient()
    saver, other = RaftdSaver(client), RaftdSaver(client)
    first = put(saver, config(), "1", value := bytearray(b"a" * 1000))
    value.clear()
    assert latest(saver, config()) == b"a" * 1000
    put(other, first, "2", b"b" * 1000)
    assert (latest(saver, config()), latest(saver, first)) == (b"b" * 1000, b"a" * 1000)
    other.delete_thread("thread")
    assert latest(saver, config()) is None
