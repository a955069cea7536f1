"""The limits and names that operators of etcd set, on members that disagree about them."""

import json
from base64 import b64encode

from testbed.support.callers import api
from testbed.support.etcd import call
from testbed.support.metrics import metric
from testbed.support.nodes import STEADY, start
from testbed.support.waiting import eventually


def put_all(node, keys):
    puts = [{"request_put": {"key": b64encode(key).decode()}} for key in keys]
    return call(api(node), "kv/txn", success=puts)


def count(node):
    found = call(api(node), "kv/range", key=b"\0", range_end=b"\0", count_only=True)
    return int(json.loads(found.body).get("count", 0))


def test_members_with_different_flags_agree(new_cluster):
    cluster = new_cluster(*STEADY)
    generous, strict, third = cluster.nodes
    generous.arguments += ["--max-txn-ops=10000", "--advertise-client-urls=HTTPS://a.example/, http://[::1]:2379"]
    strict.arguments += ["--max-history-size=64MiB"]
    start(*cluster.nodes)
    cluster.wait_ready(timeout=60)

    assert b"too many operations" in put_all(strict, [b"%d" % at for at in range(129)]).body
    for batch in range(3):
        assert put_all(generous, [b"k/%d/%d" % (batch, at) for at in range(10_000)]).status == 200
    assert [count(node) for node in cluster.nodes] == [30_000] * 3
    eventually("the smallest limit to apply", lambda: metric(third, "history_limit_bytes") == 64 << 20)

    def urls():
        members = json.loads(call(api(third), "cluster/member/list").body)["members"]
        return next(member["clientURLs"] for member in members if member["name"] == generous.node_id)

    eventually("all URLs to be published", lambda: urls() == ["https://a.example:443", "http://[::1]:2379"])
    assert third.status(timeout=60)["client_addrs"][generous.node_id] == "https://a.example:443"

    generous.kill()
    generous.arguments.remove("--max-txn-ops=10000")
    start(generous)
    cluster.wait_ready()
    assert count(generous) == 30_000

    deleted = json.loads(call(api(strict), "kv/deleterange", key=b"k/", range_end=b"k0").body)
    assert (deleted["deleted"], deleted["header"]["revision"]) == ("30000", "5")
    assert [count(node) for node in cluster.nodes] == [0] * 3
    assert (metric(strict, "history_changes"), metric(strict, "history_oldest_revision")) == (60_000, 1)
    assert call(api(strict), "kv/compaction", revision=5).status == 200
    assert (metric(strict, "history_changes"), metric(strict, "history_oldest_revision")) == (30_000, 5)


def test_the_first_write_of_a_node_may_have_a_long_key_which_rest_lists(node):
    keys = [("é" * 2047 + last).encode() for last in ("aa", "bb")]
    assert put_all(node, keys).status == 200
    first = json.loads(api(node).ask("GET", "/v1/kv?limit=1").body)
    after = "".join(f"%{byte:02X}" for byte in first["next"].encode())
    second = json.loads(api(node).ask("GET", f"/v1/kv?start_after={after}").body)
    assert [entry["key"].encode() for entry in first["entries"] + second["entries"]] == keys
    assert api(node).ask("PUT", "/v1/kv/" + "x" * 1025).status == 400
    assert json.loads(api(node).ask("DELETE", "/v1/kv?prefix=").body)["deleted"] == 2


def test_probes_report_alarms(node):
    assert call(api(node), "maintenance/alarm", action="ACTIVATE", alarm="NOSPACE", memberID=1).status == 200
    paths = ["/health", "/health?serializable=true", "/health?exclude=NOSPACE", "/readyz/linearizable_read"]
    assert [node.get(path).status for path in paths] == [503, 503, 200, 200]
    assert json.loads(call(api(node), "maintenance/status").body)["errors"] == ["memberID:1 alarm:NOSPACE "]
