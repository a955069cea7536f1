"""raftctl top lists the busiest clients."""

import json
from dataclasses import replace

import pytest
from testbed.support.callers import api
from testbed.support.nodes import roles
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import eventually

from .relay import Relay


def client(token, address, requests, errors=0, seconds=0.0, **routes):
    routes = routes or {"keys": requests}
    return dict(token=token, address=address, requests=requests, errors=errors, seconds=seconds, routes=routes)


BUSY = [
    client("app", None, 1200, 3, 4.2, leases=1, sessions=99, keys=1100),
    client(None, "10.0.0.7", 600, 0, 0.6, heaps=60, jobs=120, tags=30, watch=390),
    client(None, None, 90, 2, 0.5),
    client("cron", None, 2, 1, 0.5, keys=1, tags=1),
]


@pytest.fixture
def serve(raftctl, node, cleanup):
    """Connects raftctl to a node that reports these clients."""

    def connect(clients, member="n1", responded=True, status=200):
        document = {"window": 60, "members": [{"node_id": member, "responded": responded}], "clients": clients}

        def respond(_method, target, body, forward):
            assert target == "/v1/cluster/clients"
            return replace(forward(body), status=status, body=json.dumps(document).encode())

        raftctl.environment["RAFTCTL_ENDPOINTS"] = Relay(cleanup, node, respond).url
        return document

    return connect


def rows(result):
    return [" ".join(line.split()) for line in result.data.decode().splitlines()]


def test_the_table_has_rates_mean_times_and_the_main_routes(raftctl, serve):
    serve(BUSY)
    result = raftctl("top")
    assert result.errors == ""
    assert rows(result) == [
        "CLIENT REQUESTS/S ERRORS MEAN TIME ROUTES",
        "token app 20.0 3 3.5 ms keys 92 %, sessions 8 %, leases <1 %",
        "10.0.0.7 10.0 0 1.0 ms watch 65 %, jobs 20 %, heaps 10 %",
        "token cron <0.1 1 250.0 ms keys 50 %, tags 50 %",
        "(others) 1.5 2 5.6 ms keys 100 %",
        "",
        "over the last 60 s",
    ]
    serve([])
    assert rows(raftctl("top")) == ["no requests in the last 60 s"]


def test_a_limit_adds_the_rest_to_the_others(raftctl, serve):
    document = serve(BUSY)
    script = raftctl("top", "--limit=2", "-o", "json")
    assert script.json() == document | {"clients": [*BUSY[:2], client(None, None, 92, 3, 1.0, keys=91, tags=1)]}
    assert script.errors == "" and "not shown: 1 more client" in raftctl("top", "--limit=2").errors
    for limit in (0, 101):
        assert "--limit must be 1 to 100" in raftctl("top", f"--limit={limit}", status=64).errors


def test_text_from_the_cluster_is_shown_as_text(raftctl, serve):
    name = "a\x1b[2J\nb"
    serve([client(name, None, 2, **{name: 2}), client(None, name, 1)], member=name, responded=False)
    result = raftctl("top")
    shown = result.data.decode() + result.errors
    assert "\x1b" not in shown and shown.count(r"a\u{1b}[2J\nb") == 4


def test_an_older_node_is_named_as_the_cause(raftctl, serve):
    serve([], status=404)
    assert "upgrade raftd" in raftctl("top", status=1).errors


def test_clients_are_counted_over_all_members_and_without_a_leader(raftctl, cluster):
    leader, followers = roles(cluster)
    administrator = require_tokens(leader)
    app = new_caller(administrator, "app", write=["kv/*"]).access
    monitor = new_caller(administrator, "monitor", read=["metrics"]).access
    cluster.wait_caught_up()
    for node in cluster.nodes:
        assert api(node, app.token).put(node.node_id, "value").status == 201
    raftctl.connect(leader)
    assert "denied permission" in raftctl("top", status=77, RAFTCTL_TOKEN=app.token).errors
    raftctl.environment["RAFTCTL_TOKEN"] = monitor.token

    def puts():
        return sum(each["routes"].get("keys", 0) for each in raftctl.json("top")["clients"] if each["token"] == "app")

    eventually("the requests at all members", lambda: puts() == 3)
    for node in followers:
        node.kill()
    eventually("the leader to step down", lambda: api(leader, monitor.token).ask("GET", "/readyz").status != 200)
    warning = f"{', '.join(node.node_id for node in followers)} did not respond"
    eventually("the warning", lambda: warning in raftctl("top").errors)
    assert any(row.startswith("token app ") for row in rows(raftctl("top")))
