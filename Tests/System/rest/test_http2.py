"""Every route over HTTP/2, with the rules of HTTP/1.1 for each stream."""

import json
import random
import re
from collections import Counter
from contextlib import closing

import pytest
from testbed.support.callers import api
from testbed.support.commands import output_of
from testbed.support.grpc import OK, PUT, RANGE, request
from testbed.support.http2 import Multiplexer
from testbed.support.secure import Authority
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import eventually

EVENTS = [("accept", "text/event-stream")]
JSON = [("content-type", "application/json")]


@pytest.fixture
def multiplex(cleanup):
    return lambda *arguments, **options: cleanup.enter_context(closing(Multiplexer(*arguments, **options)))


def wait_watches(node, count):
    eventually(f"{count} watches", lambda: b"\nraftd_http_watches %d\n" % count in node.get("/metrics").body)


@pytest.mark.smoke
def test_routes_answer_as_over_http1(node, multiplex):
    client = multiplex(node)
    assert client.fetch("PUT", "/v1/kv/key", [("content-type", "application/grpc")], b"value")[0] == 201
    assert client.fetch("PUT", "/v1/kv/large", [("content-length", "300000")], bytes(300_000))[0] == 201
    for path in ("/v1/kv/key", "/v1/kv/large", "/v1/kv/none", "/v1/kv", "/ui", "/openapi.json", "/v1/backup", "/none"):
        expected, stream = api(node).ask("GET", path), client.open("GET", path)
        assert client.answer(stream) == (expected.status, expected.body), path
        fields = {name.lower(): value for name, value in expected.headers.items()}
        for name in fields.keys() - {"connection", "transfer-encoding", "date"}:
            assert client.heads[stream][name] == fields[name], path
    head = client.open("HEAD", "/v1/kv/large")
    assert (client.answer(head), client.heads[head]["content-length"]) == ((200, b""), "300000")
    assert b"dmFsdWU=" in client.fetch("POST", "/v3/kv/range", body=b'{"key": "a2V5"}')[1]
    fields = [("content-type", "application/json"), ("accept", "application/json, text/event-stream")]
    hello = {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": "test", "version": "1"}}
    call = {"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": hello}
    assert b"serverInfo" in client.fetch("POST", "/mcp", fields, json.dumps(call).encode())[1]
    assert client.ask(RANGE, request(b"key")) == OK


def test_curl_chooses_http2_and_moves_heaps(programs, new_node, tmp_path):
    authority, source, copy = Authority(programs.raftctl, tmp_path), tmp_path / "source", tmp_path / "copy"
    output_of(programs.raftctl, "cert", "issue", "--ca", authority.file, "--name=n", "--names=127.0.0.1", source)
    node = new_node(f"--http-cert={source.rename(tmp_path / 'node.pem')}")
    node.authorities = authority.file
    node.start()
    eventually("the node to be ready", lambda: node.is_ready)
    source.write_bytes(random.Random(1).randbytes(6 << 20))

    def curl(path, *words, **options):
        usual = ["-qsS", "--noproxy", "*", "--cacert", authority.file, "-o", copy, "-w", "%{http_version} %{http_code}"]
        return output_of("curl", *usual, *words, f"https://127.0.0.1:{node.client_port}{path}", **options)

    assert curl("/v1/heaps/known", "-T", source) == "2 201"
    with source.open("rb") as piped:
        assert curl("/v1/heaps/piped", "-T", "-", stdin=piped) == "2 201"
    for heap in ("known", "piped"):
        assert curl(f"/v1/heaps/{heap}") == "2 200" and copy.read_bytes() == source.read_bytes()
    assert curl("/v1/kv/key", "-T", source) == "2 413"
    assert curl("/v1/heaps/known", "-T", source, "-H", "If-None-Match: *") == "2 412"


def test_each_stream_has_its_own_caller_and_origin(node, multiplex):
    admin, client = require_tokens(node), multiplex(node)
    guest = new_caller(admin, "guest", read=["kv/*"])
    first, second = ([("authorization", f"Bearer {caller.access.token}")] for caller in (admin, guest))
    assert [client.fetch("PUT", "/v1/kv/a", fields, b"1")[0] for fields in (first, second, [])] == [201, 403, 401]
    page = [*first, ("origin", "http://localhost")]
    assert client.fetch("GET", "/v1/kv/a", page)[0] == 200
    assert client.fetch("GET", "/v1/kv/a", page, authority="other.example")[0] == 421
    assert client.fetch("GET", "/v1/kv/a", [*first, ("origin", "http://other.example")])[0] == 403
    call = [*page, ("content-type", "application/grpc")]
    assert client.fetch("POST", PUT, call, request(b"a", b"2"))[0] == 404


def test_a_malformed_request_ends_only_its_stream(node, multiplex):
    client = multiplex(node)
    for field in [("a", "b\r\nc: d"), ("transfer-encoding", "chunked"), ("content-length", "1"), ("host", "other")]:
        assert client.fetch("PUT", "/v1/kv/a", [field], b"12")[0] == 400, field
    assert client.fetch("GET", "/v1/kv/a", [("a", "b" * 33_000)])[0] == 431
    assert client.fetch("GET", "/v1/kv/" + "a" * 17_000)[0] == 414
    assert client.fetch("PUT", "/v1/kv/a", body=bytes((1 << 20) + 1))[0] == 413
    assert client.fetch("GET", "/v1/kv/a", [("a", "b" * 30_000)])[0] == 404


def test_watches_end_with_their_stream_and_when_the_node_stops(node_clock, node, multiplex):
    client = multiplex(node)
    cancelled, kept = (client.open("GET", "/v1/watch?prefix=a", EVENTS) for _ in range(2))
    client.settle()
    wait_watches(node, 2)
    client.cancel(cancelled)
    wait_watches(node, 1)
    upload = client.open("PUT", "/v1/heaps/heap", [("expect", "100-continue")], ends=False)
    client.wait(lambda: client.heads[upload].get(":status") == "100")
    assert client.fetch("PUT", "/v1/kv/apple", body=b"1")[0] == 201
    client.wait(lambda: b"apple" in client.bodies[kept])
    with node_clock.slowed():
        node.ask_to_stop()
        client.wait(lambda: client.http2.is_told_to_go)
        client.send(upload, b"contents")
        assert (client.answer(kept)[0], client.answer(upload)[0]) == (200, 201)
        client.close()
    assert node.wait_stopped() == 0


def test_a_watch_delivers_events_and_resumes_after_its_last_event_id(node, multiplex):
    client = multiplex(node)
    watch = client.open("GET", "/v1/watch?prefix=fruit/&from_revision=1", EVENTS)
    assert client.fetch("PUT", "/v1/kv/fruit/apple", body=b"1")[0] == 201
    client.wait(lambda: re.search(rb"(?s)fruit/apple.*\n\n", client.bodies[watch]))
    assert client.heads[watch]["content-type"].startswith("text/event-stream")
    last = re.findall(r"(?m)^id: ?(.+)", client.bodies[watch].decode())[-1]
    client.cancel(watch)
    assert client.fetch("PUT", "/v1/kv/fruit/pear", body=b"2")[0] == 201
    resumed = client.open("GET", "/v1/watch?prefix=fruit/", [*EVENTS, ("last-event-id", last)])
    client.wait(lambda: b"fruit/pear" in client.bodies[resumed])
    assert b"fruit/apple" not in client.bodies[resumed]


@pytest.mark.smoke
def test_an_mcp_stream_and_its_calls_share_a_connection(node, multiplex):
    client, session = multiplex(node), []

    def post(method, params, **number):
        fields = [*JSON, ("accept", "application/json, text/event-stream"), *session]
        stream = client.open("POST", "/mcp", fields, ends=False)
        client.send(stream, json.dumps({"jsonrpc": "2.0", "method": method, "params": params} | number).encode())
        status, body = client.answer(stream)
        assert status == (200 if number else 202) and b'"error"' not in body, body
        return client.heads[stream]

    hello = {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": "test", "version": "1"}}
    session.append(("mcp-session-id", post("initialize", hello, id=1)["mcp-session-id"]))
    post("notifications/initialized", {})
    events = client.open("GET", "/mcp", [*EVENTS, *session])
    client.wait(lambda: events in client.heads)
    assert client.heads[events][":status"] == "200"
    post("resources/subscribe", {"uri": "session:///log"}, id=2)
    entry = {"session": "log", "output_heap": "heap", "code": "1"}
    post("tools/call", {"name": "append_session_entry", "arguments": entry}, id=3)
    client.wait(lambda: b"notifications/resources/updated" in client.bodies[events])
    assert client.fetch("DELETE", "/mcp", session)[0] in (200, 204)
    assert client.answer(events)[0] == 200


def test_waits_for_a_lease_do_not_block_their_connection(node, multiplex):
    client, lease = multiplex(node), "/v1/leases/task"

    def acquire(owner):
        stream = client.open("PUT", lease, JSON, ends=False)
        client.send(stream, json.dumps({"owner": owner, "ttl": 60, "wait": 60}).encode())
        return stream

    def revision():
        return json.loads(client.fetch("GET", "/v1/kv?limit=1")[1])["revision"]

    token = json.loads(client.answer(acquire("first"))[1])["token"]
    before = revision()
    cancelled = acquire("cancelled")
    eventually("the second to have asked", lambda: revision() > before)
    client.cancel(cancelled)
    waiting = acquire("next")
    observer = client.open("GET", f"{lease}?after={token}&wait=60")
    client.settle()
    assert not {waiting, observer} & client.heads.keys()
    assert client.fetch("DELETE", f"{lease}?token={token}")[0] == 200
    granted = json.loads(client.answer(waiting)[1])
    holder = json.loads(client.fetch("GET", lease)[1])
    assert (holder["owner"], holder["token"]) == ("next", granted["token"]), granted
    status, seen = client.answer(observer)
    assert status == 404 or (status, json.loads(seen)["token"]) == (200, granted["token"])


def test_requests_count_against_the_limit_of_connections(started_node, multiplex):
    node = started_node("--max-connections=100")
    api(node).put("key", bytes(60_000))
    hoarder, other = multiplex(node, window=0), multiplex(node)
    streams = [hoarder.open("GET", "/v1/kv/key") for _ in range(300)]
    hoarder.wait(lambda: len(hoarder.heads) == len(streams))
    assert other.fetch("GET", "/v1/kv/key")[0] == 200
    hoarder.set_window(1 << 20)
    assert Counter(hoarder.answer(stream)[0] for stream in streams) == {200: 100, 503: 200}
    assert hoarder.fetch("GET", "/v1/kv/key")[0] == 200


def test_calls_that_grpc_does_not_allow(node, multiplex):
    client, put = multiplex(node), request(b"key", b"value")
    assert client.ask("/etcdserverpb.KV/Unknown", ends=False)[0] == 12
    assert client.ask(PUT, put, grpc_timeout="0n")[0] == 4
    assert client.fetch("POST", PUT, [("content-type", "application/json")], put)[0] == 415
    assert client.fetch("GET", PUT, [("content-type", "application/grpc")], put)[0] == 405
    compressed = client.start(PUT, b"\1" + put[1:])
    assert (client.status(compressed)[0], client.heads[compressed]["grpc-accept-encoding"]) == (12, "identity")
    assert api(node).get("key").status == 404
    assert client.ask("/grpc.health.v1.Health/Check", request(b"foo")) == (5, "unknown service")
    assert client.ask("/grpc.health.v1.Health/Check", request()) == OK
