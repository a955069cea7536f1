"""etcd's API through deploy/nginx.conf."""

import json
import socket
from base64 import b64encode
from contextlib import closing
from dataclasses import replace
from http.client import HTTPConnection

import pytest
from testbed.nginx import Nginx
from testbed.ports import LOOPBACK, free_ports
from testbed.support.callers import Caller, api
from testbed.support.commands import output_of
from testbed.support.etcd import call, etcdctl
from testbed.support.grpc import KEEP_ALIVE, LOCK, OK, PUT, RANGE, WATCH, message, request
from testbed.support.waiting import eventually

pytestmark = pytest.mark.debian("etcd-client", "nginx")
CAMPAIGN, OBSERVE = "/v3electionpb.Election/Campaign", "/v3electionpb.Election/Observe"


@pytest.fixture
def proxy(node, tmp_path, cleanup):
    """Starts an nginx whose first upstream servers are these ports, and whose others are the node."""

    def make(*ports, **options):
        nodes = [replace(node, client_port=port) for port in ports] + [node] * 3
        return cleanup.enter_context(Nginx(tmp_path, nodes[:3], is_untimed=True, **options))

    return make


@pytest.fixture
def channel_to(node, connect):
    return lambda nginx: connect(replace(node, client_port=nginx.grpc_port))


@pytest.fixture
def post(cleanup):
    """Sends a request, and returns its connection without reading the response."""

    def send(nginx, path, **fields):
        connection = cleanup.enter_context(closing(HTTPConnection(LOOPBACK, nginx.port, timeout=90)))
        connection.request("POST", path, json.dumps(fields, default=lambda data: b64encode(data).decode()))
        return connection

    return send


@pytest.fixture
def hung(cleanup):
    """A listener that completes connections and never responds."""
    listener = cleanup.enter_context(socket.create_server((LOOPBACK, 0)))
    listener.settimeout(30)
    return listener


def grant(node, leases):
    for lease in leases:
        assert call(api(node), "lease/grant", ID=lease, TTL=600).status == 200


def count_keys(node, prefix):
    return int(call(api(node), "kv/range", key=prefix + b"/", range_end=prefix + b"0").json().get("count", 0))


def test_etcdctl_and_large_messages_pass(node, proxy, channel_to, tmp_path):
    nginx, value = proxy(), b"v" * 1_000_000
    command = etcdctl(replace(node, client_port=nginx.grpc_port))
    (tmp_path / "value").write_bytes(value)
    with open(tmp_path / "value") as file:
        output_of(*command, "put", "key", stdin=file)
    assert output_of(*command, "get", "key", "--print-value-only").strip().encode() == value
    assert "alone" in output_of(*command, "lock", "door", "echo", "alone")
    output_of(*command, "snapshot", "save", tmp_path / "backup")
    channel = channel_to(nginx)
    assert channel.ask(PUT, (3 << 20).to_bytes(5), ends=False)[0] == 8

    # The messages of one stream add up to more than any limit on a request.
    watch = channel.start(WATCH, ends=False)
    unknown_field = b"\xa2\x06" + message(value)[1:]
    create = request(message(b"key") + unknown_field)
    for part in (create[start : start + 16_000] for _ in range(18) for start in range(0, len(create), 16_000)):
        channel.wait(lambda: channel.http2.local_flow_control_window(watch) >= 16_000)
        channel.send(watch, part, ends=False)
    assert channel.ask(PUT, request(b"key", b"changed")) == OK
    channel.wait(lambda: b"changed" in channel.bodies[watch])


def test_idle_calls_outlast_the_timeouts_and_mark_no_node_as_down(node, proxy, channel_to, post):
    nginx = proxy(timeout_seconds=6)
    channel = channel_to(nginx)
    grant(node, range(1, 8))
    assert channel.ask(LOCK, request(b"door", 1)) == OK
    watch = channel.start(WATCH, request(message(b"key")), ends=False)
    keep_alive = channel.start(KEEP_ALIVE, request(1), ends=False)
    observer = channel.start(OBSERVE, request(b"vote"))
    calls, streams, waits = [], [], []
    for lease, method in enumerate([LOCK, CAMPAIGN], 2):
        calls.append(channel.start(method, request(b"door", lease)))
        eventually("a contender of gRPC", lambda count=lease: count_keys(node, b"door") == count)
    paths = [f"/{version}/{name}" for version in ("v3", "v3beta") for name in ("lock/lock", "election/campaign")]
    for lease, path in enumerate(paths, 4):
        waits.append(post(nginx, path, name=b"door", lease=lease))
        eventually("a contender of the gateway", lambda count=lease: count_keys(node, b"door") == count)
    for version in ("v3", "v3beta"):
        streams.append(post(nginx, f"/{version}/watch", create_request={"key": b"key"}).getresponse())
        assert json.loads(streams[-1].readline())["result"]["created"]
    observers = [post(nginx, f"/{version}/election/observe", name=b"vote") for version in ("v3", "v3beta")]

    # The timeouts have passed when nginx gives up on a request that starts now and lacks its body.
    with socket.create_connection((LOOPBACK, nginx.port), 90) as incomplete:
        incomplete.sendall(b"POST /v3/kv/put HTTP/1.1\r\nHost: raftd\r\nContent-Length: 1\r\n\r\n")
        assert incomplete.recv(1) == b""

    assert call(Caller(nginx.port), "kv/put", key=b"key", value=b"late").status == 200
    assert all(json.loads(stream.readline())["result"]["events"] for stream in streams)
    channel.wait(lambda: b"late" in channel.bodies[watch] and channel.bodies[keep_alive])
    channel.bodies[keep_alive] = b""
    channel.send(keep_alive, request(1), ends=False)
    channel.wait(lambda: channel.bodies[keep_alive])
    assert channel.ask(CAMPAIGN, request(b"vote", 7, b"winner")) == OK
    channel.wait(lambda: b"winner" in channel.bodies[observer])
    assert all("kv" in json.loads(each.getresponse().readline())["result"] for each in observers)
    call(api(node), "lease/revoke", ID=1)
    for lease, waiting in enumerate(calls, 2):
        assert channel.status(waiting) == OK
        call(api(node), "lease/revoke", ID=lease)
    for lease, wait in enumerate(waits, 4):
        assert wait.getresponse().status == 200
        call(api(node), "lease/revoke", ID=lease)
    assert "upstream" not in (nginx.folder / "nginx.log").read_text()


def test_many_waiting_calls_do_not_block_their_connection_and_end_when_cancelled(node, proxy, channel_to):
    channel = channel_to(proxy())
    grant(node, (1, 2))
    assert channel.ask(LOCK, request(b"door", 1)) == OK
    watches = [channel.start(WATCH, request(message(b"key")), ends=False) for _ in range(150)]
    channel.wait(lambda: all(channel.bodies[watch] for watch in watches))
    waiting = channel.start(LOCK, request(b"door", 2))
    eventually("the contender", lambda: count_keys(node, b"door") == 2)
    channel.cancel(waiting)
    eventually("the contender to leave", lambda: count_keys(node, b"door") == 1)


def test_calls_fail_over_from_a_dead_node(proxy, channel_to):
    channel = channel_to(proxy(*free_ports(2)))
    assert [channel.ask(PUT, request(b"key", b"value")) for _ in range(3)] == [OK] * 3


def test_streams_fail_over_from_a_hung_node_and_a_dead_one(node, hung, channel_to, post, tmp_path):
    nodes = [replace(node, client_port=port) for port in (hung.getsockname()[1], *free_ports(1))] + [node]
    # Two of them, so that each stream is the first request.
    with Nginx(tmp_path / "gateway", nodes) as gateway, Nginx(tmp_path / "grpc", nodes) as grpc:
        stream = post(gateway, "/v3/watch", create_request={"key": b"key"})
        channel = channel_to(grpc)
        watch = channel.start(WATCH, request(message(b"key")), ends=False)
        assert json.loads(stream.getresponse().readline())["result"]["created"]
        channel.wait(lambda: channel.bodies[watch])


def test_streams_get_502_when_all_nodes_are_dead(proxy, channel_to, post):
    nginx = proxy(*free_ports(3))
    assert post(nginx, "/v3/watch", create_request={"key": b"key"}).getresponse().status == 502
    channel_to(nginx).start(WATCH, request(message(b"key")))
    eventually("both requests in the log", lambda: len(nginx.requests()) == 2)
    assert [status for status, _ in nginx.requests()] == [502, 502]


@pytest.mark.parametrize("breaks", [True, False], ids=["connection breaks", "node hangs"])
def test_a_write_that_was_sent_is_not_retried(node, proxy, channel_to, hung, breaks):
    nginx = proxy(hung.getsockname()[1], timeout_seconds=60 if breaks else 6)
    channel = channel_to(nginx)
    channel.start(PUT, request(b"key", b"value"))
    with hung.accept()[0] as connection:
        assert connection.recv(3) == b"PRI"
        if breaks:
            connection.close()
        (logged,) = eventually("the request in the log", nginx.requests)
    assert logged == (502 if breaks else 504, 1)
    assert api(node).get("key").status == 404
    assert channel.ask(RANGE, request(b"key")) == OK
