"""Replication over links whose rate or round trip is the limit.

The tests count bytes and outcomes, and the first attempt decides. Only an election together with a measured stall of
the machine invalidates its counts. Longer election timeouts would also lengthen the time limits under test."""

import json
import random
import warnings
from collections import Counter
from contextlib import suppress
from functools import partial

import pytest
from testbed.client import NoAnswer, NotSent
from testbed.links import Link
from testbed.recorder import Writers
from testbed.support.nodes import PATIENCE, roles
from testbed.support.waiting import eventually, wait_voters

from .stalls import StallMeter

pytestmark = [pytest.mark.root, pytest.mark.debian("iproute2"), pytest.mark.default_segments]

SLOW = Link(rtt_ms=30, mbit=10)
DEFAULT_STALL_SECONDS = 0.2
PATIENT_STALL_SECONDS = 1.4
"""The shortest stall that can cause an election: the minimum election timeout, less the heartbeat interval."""
MAX_INVALID_ATTEMPTS = 3
MAX_FAILED_QUERIES = 3
HANG_SECONDS = 60
MAX_COPIES = 1.5
"""Per link. The headers of IP and TCP add 4 %."""
JSON = {"Content-Type": "application/json"}


def connect(node):
    return node.client(node.client_port, HANG_SECONDS)


def until_answered(node, method, path, body=None, headers=None):
    """Retries until the node's response is final, as the clients do."""

    def attempt():
        with suppress(NotSent, NoAnswer), connect(node) as client:
            answer = client.request(method, path, body, headers)
            return answer if answer.status < 500 else None

    return eventually(f"{node.node_id} to serve {method} {path}", attempt, HANG_SECONDS)


def append(node, log, text):
    body = json.dumps({"append": [{"data": text}]}).encode()
    answer = until_answered(node, "POST", f"/v1/sessions/{log}", body, JSON | {"Idempotency-Key": log})
    assert answer.status == 200, answer.text


def current_term(cluster):
    return eventually("the leader's status", cluster.wait_leader().status)["term"]


def judge(cluster, attempt, stall_seconds):
    """`attempt` takes its number, asserts safety, and returns a description of the counts that are wrong, or None."""
    for number in range(MAX_INVALID_ATTEMPTS):
        with StallMeter() as stalls:
            term = current_term(cluster)
            if (problem := attempt(number)) is None:
                return
            elections = current_term(cluster) - term
        problem += f", with {elections} elections and a longest stall of {stalls.longest_seconds:.2f} s"
        assert elections > 0 and stalls.longest_seconds >= stall_seconds, problem
        warnings.warn(f"a stall invalidated an attempt: {problem}", stacklevel=2)
    pytest.fail(f"the machine stalled in every attempt; in the last, {problem}")


def test_a_large_message_is_stored_once_and_crosses_each_link_once(network, formed_cluster):
    cluster = formed_cluster(*PATIENCE)
    # It is on the wire for longer than a request's timeout.
    size = 8_000_000

    def attempt(number):
        leader, followers = roles(cluster)
        network.set_all(SLOW)
        before = [network.received_bytes(node.site) for node in followers]
        append(leader, f"chat{number}", random.randbytes(size // 2).hex())
        # Copies that are still queued must be counted too.
        network.set_all(Link())
        cluster.wait_caught_up()
        for node in cluster.nodes:
            assert until_answered(node, "GET", f"/v1/sessions/chat{number}").json()["next_index"] == 1
        copies = (
            max(network.received_bytes(node.site) - was for node, was in zip(followers, before, strict=True)) / size
        )
        return f"it was sent {copies:.1f} times" if copies > MAX_COPIES else None

    judge(cluster, attempt, PATIENT_STALL_SECONDS)


@pytest.mark.ci
def test_a_new_cluster_with_tls_admits_a_distant_member_and_stores_conversations(network, linked_cluster):
    # The handshakes take longer than the default election timeout.
    cluster = linked_cluster(has_tls=True)
    near, _, distant = cluster.nodes
    network.set_all(Link(rtt_ms=2))
    network.set_around(distant.site, Link(rtt_ms=120))
    cluster.start(timeout=HANG_SECONDS)
    append(near, "near", "hello")
    append(distant, "distant", "hello")
    wait_voters(cluster, 3)
    # A stall may fail a query of the member's release, but the distance alone must not.
    assert distant.logged.count("does not report its release") <= MAX_FAILED_QUERIES
    assert until_answered(distant, "GET", "/v1/sessions/near").json()["next_index"] == 1


def test_a_member_behind_a_slow_link_catches_up_with_few_resent_bytes(network, formed_cluster):
    cluster = formed_cluster()
    value, count = random.randbytes(100_000), 100

    def attempt(_):
        leader, (_, distant) = roles(cluster)
        distant.kill()
        network.set_all(Link())
        for _ in range(count):
            until_answered(leader, "PUT", "/v1/kv/key", value)
        network.set_around(distant.site, SLOW)
        before = network.received_bytes(distant.site)

        def copies():
            return (network.received_bytes(distant.site) - before) / (count * len(value))

        distant.start()
        eventually(
            "the member to catch up",
            lambda: copies() > MAX_COPIES or ((answer := distant.ask("/v1/kv/key")) and answer.status == 200),
        )
        network.set_all(Link())
        cluster.wait_caught_up()
        return f"the backlog was sent {copies():.1f} times" if copies() > MAX_COPIES else None

    judge(cluster, attempt, DEFAULT_STALL_SECONDS)


def test_under_overload_a_write_is_acknowledged_or_rejected_and_absent(network, formed_cluster):
    cluster = formed_cluster(*PATIENCE)
    value = random.randbytes(1_000_000)

    def attempt(number):
        leader, _ = roles(cluster)
        network.set_all(SLOW)
        prefix = f"/v1/kv/{number}/"
        with Writers(16, partial(connect, leader), lambda client, name: client.put(prefix + name, value)) as writers:
            eventually("responses", lambda: len(writers.writes) >= 32)
        network.set_all(Link())
        cluster.wait_caught_up()
        for write in writers.writes:
            if write.status in (201, 503):
                found = until_answered(leader, "GET", prefix + write.name)
                assert found.status == (200 if write.is_acknowledged else 404), write
                assert not write.is_acknowledged or found.body == value, write
        statuses = Counter(write.status for write in writers.writes)
        return None if statuses.keys() == {201, 503} else f"the responses were {dict(statuses)}"

    judge(cluster, attempt, PATIENT_STALL_SECONDS)
