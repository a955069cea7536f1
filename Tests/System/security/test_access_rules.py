"""What a token may reach, and what lies beside it."""

import pytest
from testbed.support.callers import refusal
from testbed.support.tokens import Token, new_caller


@pytest.mark.smoke
def test_a_rule_is_exact(admin):
    """Consul CVE-2019-12291, CVE-2020-7955 and CVE-2024-10006."""
    assert admin.put("secret", "hidden").status == 201
    one = new_caller(admin, "one", write=["kv/app"])
    assert one.put("app", "x").status == 201
    for key in ["apple", "app/x", "App", "ap", "app%20"]:
        assert one.put(key, "x").status == 403, key
    below = new_caller(admin, "all", write=["kv/app/*"])
    assert below.put("app/x", "x").status == 201
    assert below.put("app%2Fx", "x").status == 200, "the same key"
    for key in ["app", "apple", "App/x", "/app/x", "%2Fapp/x", "./app/x", "../app/x", "secret"]:
        assert below.put(key, "x").status == 403, key
    # Dots are letters of a key like others.
    assert below.put("app/../secret", "x").status == 201
    assert below.put("app/%2e%2e/secret", "y").status == 200
    assert admin.get("secret").text == "hidden"


@pytest.mark.smoke
def test_a_transaction_needs_a_rule_for_every_key_in_it(admin):
    """etcd CVE-2026-33343."""
    assert admin.put("secret", "hidden").status == 201
    client = new_caller(admin, "app", write=["kv/app/*"])
    own = {"put": {"key": "app/x", "value": "1"}}
    for foreign in [
        {"compare": [{"key": "secret", "exists": True}], "then": [own]},
        {"compare": [{"key": "secret", "value": "hidden"}], "else": [own]},
        {"then": [own, {"get": {"key": "secret"}}]},
        {"then": [own, {"put": {"key": "secret", "value": "1"}}]},
        {"then": [own], "else": [{"delete": {"key": "secret"}}]},
    ]:
        assert refusal(client.ask("POST", "/v1/txn", json=foreign)) == (403, "forbidden"), foreign
    assert admin.get("app/x").status == 404
    assert admin.get("secret").text == "hidden"
    assert client.ask("POST", "/v1/txn", json={"then": [own]}).status == 200


def test_a_condition_tells_nothing_of_a_foreign_key(admin):
    """etcd CVE-2026-44283."""
    tag = admin.put("secret", "hidden").headers["etag"]
    client = new_caller(admin, "app", read=["kv/public"], write=["kv/app/*"])
    for key in ["secret", "absent"]:
        for condition in [{"If-Match": tag}, {"If-Match": '"1"'}, {"If-None-Match": "*"}]:
            # DELETE knows no If-None-Match, and says so to everybody.
            for method in ["GET", "PUT", "DELETE"] if "If-Match" in condition else ["GET", "PUT"]:
                answer = client.ask(method, f"/v1/kv/{key}", "x" if method == "PUT" else None, condition)
                assert refusal(answer) == (403, "forbidden") and "etag" not in answer.headers, (method, key, condition)
    assert client.put("public", "x").status == 403, "reading is not writing"


def test_a_watch_shows_only_what_its_token_may_read(admin, spawn):
    """etcd CVE-2026-73499."""
    first = admin.put("one", "first").json()["revision"]
    client = new_caller(admin, "watcher", read=["kv/one"])
    for key in ["on", "one-more", "one/more", "other", "two"]:
        admin.put(key, "hidden")
    queries = ["", "prefix=&", "prefix=o&", "prefix=one&"]
    streams = [spawn(*client.curl(f"/v1/watch?{query}from_revision={first}")) for query in queries]
    admin.put("one", "last")
    for stream in streams:
        stream.wait_for("last")
        assert "first" in stream.output and "hidden" not in stream.output
    for prefix in ["one-", "one/more", "two"]:
        assert client.ask("GET", f"/v1/watch?prefix={prefix}").status == 403, prefix


def test_lists_do_not_name_what_is_foreign(admin):
    """etcd CVE-2023-32082."""
    for name in ["foreign-a", "mine", "mine-too", "zz-foreign"]:
        assert admin.put(name, "x").status == 201
        assert admin.ask("POST", f"/v1/sessions/{name}/entries", json={"output_heap": "h", "code": "c"}).status == 201
        assert admin.ask("PUT", f"/v1/heaps/{name}/tags", json={"color": "red"}).status == 200
    client = new_caller(admin, "reader", read=["kv/mine*", "sessions/mine*", "heaps/mine*"])
    for path in ["/v1/kv?", "/v1/sessions?", "/v1/heaps?tag=color%3Dred&"]:
        for query in ["", "limit=1", "start_after=a", "start_after=mine-too"]:
            answer = client.ask("GET", path + query)
            assert answer.status == 200 and "foreign" not in answer.text, path + query
        assert "mine-too" in client.ask("GET", path).text


def test_who_may_write_everything_is_no_administrator(admin):
    """Nats CVE-2026-33222 and CVE-2025-30215."""
    client = new_caller(admin, "writer", write=["*"])
    assert client.put("x", "x").status == 201
    for target in ["/v1/backup", "/v1/tokens", "/metrics"]:
        assert client.ask("GET", target).status == 403, target
    for target in ["/v1/tokens/administrator", "/v1/tokens?confirm=open"]:
        assert client.ask("DELETE", target).status == 403, target
    assert Token().create("more", client, admin=True).status == 403
    monitor = new_caller(admin, "monitor", read=["metrics"])
    assert monitor.ask("GET", "/metrics").status == 200
    assert monitor.ask("GET", "/raft/status").status == 200
    assert monitor.get("x").status == 403


def test_an_idempotency_key_belongs_to_its_token(admin):
    header = {"Idempotency-Key": "key-1"}
    one, other = (new_caller(admin, name, write=["kv/*"]) for name in ["first", "second"])
    first = one.put("x", "value", header)
    assert first.status == 201
    assert one.put("x", "value", header).body == first.body
    second = other.put("x", "value", header)
    assert second.status == 200 and second.body != first.body
