"""Which node is asked next."""

from math import inf
from random import Random

import pytest
from raftd._core.nodes import LONGEST_PAUSE_SECONDS, Nodes

URLS = ("one", "two", "three")


def test_it_stays_with_a_node_that_answers(random: Random) -> None:
    nodes = Nodes(URLS, random)
    for _ in URLS:
        nodes.failed(nodes.next(), now=1.0)
    good = nodes.next()
    nodes.failed(good, now=2.0)
    nodes.succeeded(good)
    assert nodes.next() is good


def test_each_node_is_asked_before_one_is_asked_again(random: Random) -> None:
    nodes = Nodes(URLS, random)
    asked = []
    for _ in URLS:
        asked.append(nodes.next().url)
        nodes.failed(nodes.next(), now=1.0)
    assert sorted(asked) == sorted(URLS)
    assert nodes.next().ready_at > 1.0


def test_pauses_grow_up_to_a_limit(random: Random) -> None:
    nodes = Nodes(("one",), random)
    pauses = []
    for _ in range(2000):
        nodes.failed(nodes.next(), now=1.0)
        pauses.append(nodes.next().ready_at - 1.0)
    assert pauses[0] < pauses[2] < pauses[4]
    assert LONGEST_PAUSE_SECONDS <= min(pauses[10:]) < max(pauses) <= 1.5 * LONGEST_PAUSE_SECONDS


def test_a_node_decides_how_long_it_is_left_alone(random: Random) -> None:
    nodes = Nodes(("one",), random)
    nodes.failed(nodes.next(), now=1.0, retry_after=60.0)
    assert nodes.next().ready_at >= 61.0


def test_clients_begin_with_different_nodes(random: Random) -> None:
    assert {Nodes(URLS, random).next().url for _ in range(100)} == set(URLS)


def ranked(random: Random, *round_trips: float) -> Nodes:
    nodes = Nodes(URLS, random)
    nodes.rank(dict(zip(URLS, round_trips, strict=True)), measured_from=0.0)
    return nodes


def test_clients_spread_over_the_nodes_within_5_ms_of_the_nearest(random: Random) -> None:
    assert {ranked(random, 0.030, 0.034, 0.036).next().url for _ in range(100)} == {"one", "two"}


def test_failover_goes_by_distance_and_ends_at_a_node_that_was_not_ready(random: Random) -> None:
    nodes = ranked(random, inf, 0.080, 0.001)
    for url in reversed(URLS):
        assert nodes.next().url == url
        nodes.failed(nodes.next(), now=1.0)


@pytest.mark.parametrize("round_trip", [0.001, inf])
def test_it_stays_with_its_node_among_equal_ones(random: Random, round_trip: float) -> None:
    nodes = Nodes(URLS, random)
    nodes.failed(nodes.next(), now=1.0)
    current = nodes.next()
    nodes.rank(dict.fromkeys(URLS, round_trip), measured_from=60.0)
    assert nodes.next() is current


def test_it_returns_to_a_near_node_that_is_ready_after_its_pause(random: Random) -> None:
    nodes = ranked(random, 0.001, 0.040, 0.080)
    nodes.failed(nodes.next(), now=1.0, retry_after=10.0)
    for time, round_trip, expected in [(5.0, 0.001, "two"), (60.0, inf, "two"), (120.0, 0.001, "one")]:
        nodes.rank({"one": round_trip, "two": 0.040, "three": 0.080}, measured_from=time)
        assert nodes.next().url == expected
