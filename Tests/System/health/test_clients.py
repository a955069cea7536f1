"""Who loads the cluster: the metrics by token, the busiest clients, and slow requests."""

import re
from collections import Counter
from signal import SIGCONT
from threading import Timer

from testbed.support.callers import api, refusal
from testbed.support.etcd import call
from testbed.support.grpc import request
from testbed.support.nodes import pause, roles
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import eventually, wait_logged

ROUTE = "/v1/cluster/clients"
MCP = {"jsonrpc": "2.0", "id": 1, "method": "initialize"}
MCP["params"] = {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": "a", "version": "1"}}
REQUESTS = {
    "keys": lambda caller: caller.put("key", "value"),
    "sessions": lambda caller: caller.ask("GET", "/v1/sessions/absent"),
    "heaps": lambda caller: caller.ask("PUT", "/v1/heaps/heap", "contents"),
    "leases": lambda caller: caller.ask("GET", "/v1/leases"),
    "queues": lambda caller: caller.ask("GET", "/v1/queues"),
    "mcp": lambda caller: caller.ask(
        "POST", "/mcp", json=MCP, headers={"Accept": "application/json, text/event-stream"}
    ),
    "etcd": lambda caller: call(caller, "kv/range", key=b"key"),
    "other": lambda caller: caller.ask("GET", "/nowhere"),
}


def series(text, name):
    """By the values of the labels."""
    lines = re.findall(rf"(?m)^raftd_client_{name}{{(.*)}} (\S+)$", text)
    return {tuple(re.findall(r'"(.*?)"', labels)): float(value) for labels, value in lines}


def test_requests_are_summed_by_address_over_all_members(cluster, random):
    addresses, sent = [f"127.0.0.{number}" for number in (7, 8, 9)], Counter()
    for _ in range(60):
        address, route = random.choice(addresses), random.choice(list(REQUESTS))
        assert REQUESTS[route](api(random.choice(cluster.nodes), source=address)).status in (200, 201, 404)
        sent[address, route] += 1
    report = cluster.nodes[0].get(ROUTE).json()
    assert report["members"] == [{"node_id": node.node_id, "responded": True} for node in cluster.nodes]
    clients = [client for client in report["clients"] if client["address"] in addresses]
    assert {(each["address"], route): count for each in clients for route, count in each["routes"].items()} == sent
    assert all(each["errors"] == 0 and each["token"] is None and each["seconds"] > 0 for each in clients)
    counts = [client["requests"] for client in report["clients"]]
    assert counts == sorted(counts, reverse=True)

    cluster.nodes[2].kill()
    assert [each["responded"] for each in cluster.nodes[0].get(ROUTE).json()["members"]] == [True, True, False]


def test_the_metrics_count_requests_and_errors_by_token(member, connect):
    admin = require_tokens(member)
    reader = new_caller(admin, "reader", read=["kv/*"])
    assert [reader.get("absent").status, reader.put("key", "value").status] == [404, 403]
    assert [api(member).get("key").status, api(member).put("key", "value").status] == [401, 401]
    channel = connect(member, reader.access.token)
    assert channel.ask("/etcdserverpb.KV/Range", request(b"key"))[0] == 0
    assert channel.ask("/etcdserverpb.KV/Put", request(b"key"))[0] == 7
    text = admin.ask("GET", "/metrics").text
    requests, errors = series(text, "requests_total"), series(text, "errors_total")
    assert [requests["reader", "keys"], requests["reader", "etcd"], requests["", "keys"]] == [2, 2, 2]
    assert {labels: count for labels, count in errors.items() if count and labels[1] != "monitoring"} == {
        ("reader", "keys", "4xx"): 1,
        ("reader", "etcd", "4xx"): 1,
        ("", "keys", "4xx"): 2,
    }
    (listed,) = (each for each in admin.ask("GET", ROUTE).json()["clients"] if each["token"] == "reader")
    assert (listed["address"], listed["requests"], listed["errors"]) == (None, 4, 2)
    assert refusal(reader.ask("GET", ROUTE)) == (403, "forbidden")
    assert series(admin.ask("GET", "/metrics").text, "errors_total")["reader", "monitoring", "4xx"] == 1


def test_a_watch_that_its_client_ends_is_no_error(node, spawn):
    watch = spawn(*api(node).curl("/v3/watch"), "--json", '{"create_request": {"key": "YQ=="}}')
    watch.wait_for("created")
    watch.close()
    eventually("its end", lambda: ("", "etcd") in series(node.get("/metrics").text, "requests_total"))
    assert series(node.get("/metrics").text, "errors_total")["", "etcd", "5xx"] == 0


def test_a_long_poll_is_not_slow(node):
    assert api(node).ask("POST", "/v1/queues/empty/claim", json={"worker": "a", "wait": 2}).json()["jobs"] == []
    text = node.get("/metrics").text
    assert (series(text, "requests_total")["", "queues"], series(text, "request_seconds_total")["", "queues"]) == (1, 0)
    assert "slow request" not in node.logged


def test_a_slow_request_is_logged_without_its_key(steady_cluster):
    leader, followers = roles(steady_cluster)
    eventually("a write", lambda: api(leader).put("key", "value").status < 300)
    pause(*followers)
    resume = Timer(2, lambda: [node.send_signal(SIGCONT) for node in followers])
    resume.start()
    api(leader, source="127.0.0.9").put("secret-key", "secret-value")
    resume.join()
    wait_logged(leader, "slow request: PUT /v1/kv/{key...} by somebody from 127.0.0.9 took ")
    assert "secret" not in leader.logged
