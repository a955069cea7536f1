"""Calls that stay open: their limit, their authorization, and the cost of ending them."""

import json
import socket
import time
from contextlib import closing
from http.client import HTTPConnection, IncompleteRead

import pytest
from testbed.ports import LOOPBACK
from testbed.support.callers import api
from testbed.support.grpc import WATCH, message, request
from testbed.support.metrics import etcd_watches
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import eventually

REST_WATCH = ("GET", "/v1/watch?prefix=key")
GATEWAY_WATCH = ("POST", "/v3/watch", json.dumps({"create_request": {"key": "a2V5"}}))


@pytest.fixture
def open_stream(cleanup):
    """Sends a request, and returns the response with its body unread. The receive buffer is small and fixed."""

    def send(caller, method, target, body=None):
        connection = cleanup.enter_context(closing(HTTPConnection(LOOPBACK, caller.port, timeout=30)))
        connection.connect()
        connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 17)
        connection.request(method, target, body, caller.access.headers | {"Connection": "close"})
        return cleanup.enter_context(connection.getresponse())

    return send


@pytest.mark.parametrize("rest_watches", [0, 4, 10])
def test_gateway_watches_share_the_limit_of_rest_watches(started_node, open_stream, rest_watches):
    """Watches may take half of the connections."""
    caller = api(started_node("--max-connections=20"))
    accepted = [open_stream(caller, *REST_WATCH) for _ in range(rest_watches)]
    accepted += [open_stream(caller, *GATEWAY_WATCH) for _ in range(10 - rest_watches)]
    assert [watch.status for watch in accepted] == [200] * 10
    for _ in range(15):
        with open_stream(caller, *GATEWAY_WATCH) as rejected:
            assert rejected.status == 429
    with open_stream(caller, *REST_WATCH) as rejected:
        assert rejected.status in (429, 503)
    assert caller.put("key", "value").status == 201
    assert caller.ask("GET", "/readyz").status == 200
    accepted[-1].close()
    eventually("a closed watch to free its slot", lambda: open_stream(caller, *GATEWAY_WATCH).status == 200)


def test_a_backup_is_cut_off_when_its_token_is_revoked(node, open_stream):
    admin, size = require_tokens(node), 24 << 20
    for number in range(size >> 20):
        assert admin.put(f"key{number}", bytes(1 << 20)).status == 201
    revoked = open_stream(new_caller(admin, "archiver", admin=True), "GET", "/v1/backup")
    unaffected = open_stream(admin, "GET", "/v1/backup")
    assert (revoked.status, unaffected.status) == (200, 200)
    received = len(revoked.read(1 << 16))
    assert admin.ask("DELETE", "/v1/tokens/archiver").json()["deleted"] is True
    with pytest.raises((IncompleteRead, ConnectionResetError)):
        while data := revoked.read(1 << 16):
            received += len(data)
            time.sleep(0.005)
    assert received < size
    assert len(unaffected.read()) > size


def idle_processor_seconds(node):
    """The node's CPU time, once it has stopped growing."""

    def is_idle():
        before = node.processor_seconds
        time.sleep(0.1)
        return node.processor_seconds == before

    eventually("the node to be idle", is_idle)
    return node.processor_seconds


def cost_of_ending(node, channel, keys):
    """The CPU time that the node needs when a connection with a watch for each key closes."""
    for start in range(0, len(keys), 1000):
        channel.start(WATCH, b"".join(request(message(key)) for key in keys[start : start + 1000]), ends=False)
        channel.settle()
    eventually("all watches to exist", lambda: channel.settle() or etcd_watches(node) == len(keys))
    before = idle_processor_seconds(node)
    channel.close()
    eventually("all watches to end", lambda: etcd_watches(node) == 0)
    return idle_processor_seconds(node) - before


@pytest.mark.extended
def test_ending_watches_of_one_key_costs_no_more_than_of_distinct_keys(node, connect):
    count = 100_000
    distinct = cost_of_ending(node, connect(node), [b"key%06d" % number for number in range(count)])
    shared = cost_of_ending(node, connect(node), [b"key000000"] * count)
    print(f"CPU time: {distinct:.2f} s for distinct keys, {shared:.2f} s for one key")
    assert shared < 2 * distinct + 0.1
