"""Clients of gRPC that hold what they can: others are served nevertheless."""

from collections import Counter

import pytest
from testbed.support.callers import api
from testbed.support.grpc import KEEP_ALIVE, OK, PUT, RANGE, TOO_MANY, WATCH, message, request
from testbed.support.waiting import eventually


def assert_served(channel):
    """A watch, and a request of many frames."""
    watch = channel.start(WATCH, request(message(b"key")))
    channel.wait(lambda: channel.bodies[watch] or watch in channel.statuses)
    assert channel.ask(PUT, request(b"key", bytes(1 << 20))) == OK
    assert watch not in channel.statuses


def refusals(channel):
    channel.settle()
    return Counter(channel.statuses.values())


def test_streams_of_strangers_do_not_crowd_out_callers(node_clock, node, admin, connect):
    """A put without a body frees its slot after 30 s, so the clock is slowed."""
    strangers, refused = [], Counter()
    with node_clock.slowed():
        for paths in [[WATCH] * 500] * 19 + [[WATCH, PUT] * 250] * 2:
            strangers.append(stranger := connect(node))
            for path in paths:
                stranger.start(path, ends=False)
            refused += refusals(stranger)
        assert refused == {TOO_MANY: 500}
        assert_served(connect(node, admin.access.token))
    strangers[0].close()
    eventually("room", lambda: strangers[-1].ask(WATCH, request())[1] == "etcdserver: user name is empty")


def test_halves_of_strangers_do_not_crowd_out_callers(node_clock, node, admin, connect):
    stranger = connect(node)
    with node_clock.slowed():
        for _ in range(300):
            stranger.start(PUT, request(b"key", bytes(100_000))[:60_000], ends=False)
        assert refusals(stranger) == {TOO_MANY: 300 - (16 << 20) // 60_000}
        assert_served(connect(node, admin.access.token))


@pytest.mark.extended
def test_halves_of_requests_are_bounded_and_end(node, connect):
    hoarder, other = connect(node), connect(node)
    idle = other.start(KEEP_ALIVE, ends=False)
    calls = [hoarder.start(PUT, request(b"key", bytes(1 << 20))[: 1 << 20], ends=False) for _ in range(260)]
    calls.append(hoarder.start(PUT, ends=False))
    late = (4, "the rest of the request did not arrive: send it again")
    assert Counter(map(hoarder.status, calls)) == {late: 256, TOO_MANY: 5}
    assert_served(other)
    assert idle not in other.statuses


@pytest.mark.extended
def test_answers_that_nobody_takes_are_bounded(node, connect):
    api(node).put("key", bytes(60_000))
    hoarder, other = connect(node, window=0), connect(node)
    before = node.resident_bytes
    calls = [hoarder.start(RANGE, request(b"key")) for _ in range(5000)]
    hoarder.settle()
    assert other.ask(RANGE, request(b"key")) == OK
    assert node.resident_bytes - before < 100 << 20, "the responses have 300 MB"
    hoarder.set_window(1 << 20)
    assert {hoarder.status(call) for call in calls} == {OK}
    assert_served(other)
