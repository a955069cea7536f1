"""The requests and bytes of one turn, and the cache of values that saves some."""

import pytest
from raftd import Client
from raftd.langgraph import RaftdSaver
from testbed.proxy import HTTPProxy

from .memory import MemoryClient
from .threads import chain, config, latest, on, put


@pytest.fixture
def no_value_cache():
    """Overrides the fixture that turns the cache off."""


@pytest.mark.parametrize(("exclusive", "expected_requests"), [(False, 8), (True, 9)])
def test_a_turn_beside_a_large_value(node, exclusive, expected_requests):
    with HTTPProxy(node.client_port) as traffic, Client(traffic.url, timeout=50) as client:
        graph = chain(RaftdSaver(client, exclusive=exclusive), "reply")
        # Concurrent first writes of an exclusive run would race, and one would be retried.
        thread = on(f"traffic-{exclusive}") | {"max_concurrency": 1}
        graph.invoke({"document": "x" * 100_000}, thread, durability="sync")
        traffic.take()
        assert graph.invoke({"log": ["question"]}, thread, durability="sync")["document"] == "x" * 100_000
        requests, sent, received = traffic.take()
    assert requests == expected_requests and sent <= 10_000 and received <= 3000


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
