"""/v1/kv as clients see it, on a standalone node."""

import socket

import pytest
from testbed.support.callers import api, refusal
from testbed.support.nodes import start


def bytes_after_head(node, target):
    """http.client does not look at what follows the answer to HEAD."""
    with socket.create_connection(("127.0.0.1", node.client_port), 30) as raw:
        raw.sendall(f"HEAD {target} HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n".encode())
        head, rest = raw.makefile("rb").read().split(b"\r\n\r\n", 1)
    assert head.startswith(b"HTTP/1.1 200 ")
    return rest


@pytest.mark.smoke
def test_writes_and_reads(node):
    client = api(node)
    created = client.put("a/b", "one")
    assert created.status == 201
    assert created.headers["etag"] == f'"{created.json()["revision"]:d}"'
    replaced = client.put("a%2Fb", "two")
    assert replaced.status == 200

    read = client.get("a/b")
    assert (read.status, read.text) == (200, "two")
    assert read.headers["etag"] == replaced.headers["etag"]
    assert read.headers["content-type"] == "application/octet-stream"
    assert read.headers["x-content-type-options"] == "nosniff"

    head = client.ask("HEAD", "/v1/kv/a/b")
    assert (head.status, head.headers["content-length"]) == (200, "3")
    assert bytes_after_head(node, "/v1/kv/a/b") == b""

    assert client.ask("DELETE", "/v1/kv/a/b").json()["deleted"] is True
    assert client.ask("DELETE", "/v1/kv/a/b").json()["deleted"] is False
    assert client.get("a/b").status == 404


@pytest.mark.smoke
def test_conditions_compare_revisions(node):
    client = api(node)
    tag = client.put("key", "one").headers["etag"]
    assert client.ask("GET", "/v1/kv/key", headers={"If-None-Match": tag}).status == 304
    exists = client.put("key", "x", {"If-None-Match": "*"})
    assert refusal(exists) == (412, "precondition_failed")
    assert exists.headers["etag"] == tag
    assert client.put("new", "x", {"If-None-Match": "*"}).status == 201

    changed = client.put("key", "two", {"If-Match": tag})
    assert changed.status == 200
    stale = client.put("key", "three", {"If-Match": tag})
    assert (stale.status, stale.headers["etag"]) == (412, changed.headers["etag"])
    assert client.ask("DELETE", "/v1/kv/key", headers={"If-Match": tag}).status == 412
    assert client.put("absent", "x", {"If-Match": "*"}).status == 412
    assert client.get("key").text == "two"


def test_lists_are_sorted_and_paged(node):
    client = api(node)
    for key in ["p/3", "p/1", "q/1", "p/2"]:
        client.put(key, f"value of {key}")
    first = client.ask("GET", "/v1/kv?prefix=p/&limit=2").json()
    assert [entry["key"] for entry in first["entries"]] == ["p/1", "p/2"]
    last = client.ask("GET", f"/v1/kv?prefix=p/&limit=2&start_after={first['next'].replace('/', '%2F')}").json()
    assert [(entry["key"], entry["value"]) for entry in last["entries"]] == [("p/3", "value of p/3")]
    assert last["next"] is None


def test_refusals_are_json_with_a_code(started_node):
    client = api(started_node("--max-value-size", "1KiB"))
    for method, target, headers, status in [
        ("GET", "/v1/kv/absent", {}, 404),
        ("GET", "/nowhere", {}, 404),
        ("POST", "/v1/kv/key", {}, 405),
        ("PUT", "/v1/kv", {}, 405),
        ("PUT", "/raft/status", {}, 405),
        ("GET", "/v1/kv/%zz", {}, 400),
        ("GET", "/v1/kv/", {}, 400),
        ("GET", "/v1/kv/" + "k" * 1025, {}, 400),
        ("GET", "/v1/kv?limit=0", {}, 400),
        ("GET", "/v1/kv/key?consistency=some", {}, 400),
        ("PUT", "/v1/kv/key", {"If-Match": "unquoted"}, 400),
        ("PUT", "/v1/kv/key", {"If-Match": '"1"'}, 412),
    ]:
        answer = client.ask(method, target, None if method == "GET" else "x", headers)
        assert refusal(answer)[0] == status, (method, target)
        assert answer.headers["content-type"] == "application/json", (method, target)
        assert ("allow" in answer.headers) == (status == 405), (method, target)
    assert client.put("key", "v" * 1024).status == 201
    assert refusal(client.put("key", "v" * 1025))[0] == 413
    assert len(client.get("key").body) == 1024


def test_what_was_written_survives_restarts(node):
    client = api(node)
    for number in range(50):
        client.put(f"key{number}", f"value {number}")
    assert node.stop() == 0
    start(node)
    assert client.get("key49").text == "value 49"
    client.put("key50", "value 50")
    node.kill()
    start(node)
    for number in range(51):
        assert client.get(f"key{number}").text == f"value {number}"
