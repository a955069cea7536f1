"""GET /v1/changes keeps a copy of keys current."""

from urllib.parse import urlencode

import pytest
from testbed.support.backups import target
from testbed.support.callers import api, refusal
from testbed.support.nodes import start
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import eventually


def changes(caller, **query):
    return caller.ask("GET", f"/v1/changes?{urlencode(query)}")


def catch_up(caller, copy, cursor, **query):
    """Applies the changes to `copy`, and returns the new cursor."""
    for _ in range(1000):
        page = changes(caller, cursor=cursor, **query).json()
        assert len(page["changes"]) <= query.get("limit", 100)
        for change in page["changes"]:
            if change.get("deleted"):
                del copy[change["key"]]
            else:
                copy[change["key"]] = (change["value"], change["revision"])
        cursor = page["cursor"]
        if not page["more"]:
            return cursor
    raise AssertionError("the pages do not end")


def listed(caller, prefix):
    entries = caller.ask("GET", f"/v1/kv?limit=1000&prefix={prefix}").json()["entries"]
    return {each["key"]: (each["value"], each["revision"]) for each in entries}


def test_a_copy_has_every_acknowledged_write_at_any_node(steady_cluster, random):
    callers = [api(node) for node in steady_cluster.nodes]
    keys = [f"{folder}/{number}" for folder in ("a", "ab", "b") for number in range(4)]
    copy, cursor = {}, changes(callers[0], prefix="a/").json()["cursor"]
    for step in range(40):
        writer = random.choice(callers)
        puts = [{"put": {"key": key, "value": str(step)}} for key in random.sample(keys, 6)]
        method, path, body = random.choice(
            [
                ("POST", "/v1/txn", {"then": puts}),
                ("PUT", f"/v1/kv/{random.choice(keys)}", step),
                ("DELETE", f"/v1/kv/{random.choice(keys)}", None),
                ("DELETE", "/v1/kv?prefix=a", None),
                ("POST", "/v3/kv/put", {"key": "YS8w", "value": "ZXRjZA=="}),
            ]
        )
        assert writer.ask(method, path, json=body).status < 300
        if random.random() < 0.5:
            cursor = catch_up(random.choice(callers), copy, cursor, prefix="a/", limit=random.choice([1, 2, 1000]))
            assert copy == listed(writer, "a/")


def test_a_page_examines_a_bounded_number_of_changes_and_shows_expiry(node):
    caller = api(node)
    cursor = changes(caller).json()["cursor"]
    for _ in range(33):
        caller.ask("POST", "/v1/txn", json={"then": [{"put": {"key": f"b/{n}", "value": ""}} for n in range(128)]})
    revision = caller.put("a/key?ttl=1", "value").json()["revision"]
    first = changes(caller, prefix="a/", cursor=cursor).json()
    assert first["changes"] == [] and first["more"]
    eventually("the key to expire", lambda: caller.get("a/key").status == 404)
    for query in ({"cursor": first["cursor"]}, {"from_revision": revision}):
        found = changes(caller, prefix="a/", **query).json()["changes"]
        assert [(each.get("value"), each.get("deleted")) for each in found] == [("value", None), (None, True)]


def test_a_token_gets_only_the_changes_that_it_may_read(node):
    admin = require_tokens(node)
    reader = new_caller(admin, "reader", read=["kv/a/*"])
    cursor = changes(reader).json()["cursor"]
    for key in ("a/key", "b/key"):
        admin.put(key, "value")
    assert [each["key"] for each in changes(reader, cursor=cursor).json()["changes"]] == ["a/key"]
    assert refusal(changes(reader, prefix="b/", cursor=cursor)) == (403, "forbidden")
    assert changes(api(node)).status == 401


def test_a_start_outside_the_history_is_rejected(node, raftctl):
    caller = api(node)
    cursor = changes(caller).json()["cursor"]
    for malformed in ("", "7", "7.0", "cluster:", "cluster:x.0"):
        assert refusal(changes(caller, cursor=malformed)) == (400, "invalid_query")
    assert refusal(changes(caller, from_revision=2**64 - 1)) == (410, "never_reached")
    caller.put("key", "value")
    caller.ask("DELETE", "/v1/kv/key")
    raftctl.connect(node)
    raftctl("purge", "--timeout=90")
    gone = changes(caller, cursor=cursor)
    assert (gone.status, gone.json()["code"]) == (410, "below_floor")
    assert catch_up(caller, {}, changes(caller).json()["cursor"])


@pytest.mark.extended
def test_a_cursor_survives_a_restart_but_not_a_restore(node, spare, raftctl):
    api(node).put("key", "old")
    first = changes(api(node)).json()
    cursor = first["cursor"]
    api(node).put("key", "new")
    assert changes(api(node)).json()["process"] == first["process"]
    node.stop()
    start(node)
    page = changes(api(node), cursor=cursor).json()
    assert [each["value"] for each in page["changes"]] == ["new"] and page["process"] != first["process"]
    raftctl.connect(node)
    raftctl("backup", "backup")
    raftctl("restore", "backup", *target(spare))
    start(spare)
    assert refusal(changes(api(spare), cursor=cursor)) == (410, "other_cluster")
