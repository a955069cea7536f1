"""Requests that got a right result from release 0.9."""

import hashlib
from base64 import b64encode
from functools import partial

import pytest
from testbed.support.callers import api

pytestmark = pytest.mark.extended
HELLO = {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": "test", "version": "1"}}


def message(method, parameters):
    return {"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}


def acquire(node, name):
    return api(node).ask("PUT", f"/v1/leases/{name}", json={"owner": "me", "ttl": 600}).json()["token"]


def call_tool(node, headers, name, **arguments):
    """As an SDK does, it sends the same headers with every message."""
    hello = api(node).ask("POST", "/mcp", headers=headers, json=message("initialize", HELLO))
    assert hello.status == 200, hello.text
    headers = headers | {"Mcp-Session-Id": hello.headers["mcp-session-id"]}
    body = message("tools/call", {"name": name, "arguments": arguments})
    return api(node).ask("POST", "/mcp", headers=headers, json=body).json()["result"]


@pytest.mark.parametrize(
    ("target", "body"),
    [
        ("/v1/kv/item", '{"id": "item"}'),
        ("/v1/kv/item", "key=item"),
        ("/v1/kv/item", '{"reason": "erasure request 17"}'),
        ("/v1/kv?prefix=it%65m", "prefix=item"),
        ("/v1/sessions/item", '{"session_id": "item"}'),
    ],
)
def test_a_delete_takes_a_body_that_does_not_narrow_it(node, target, body):
    ask = api(node).ask
    ask("PUT", "/v1/kv/item", "value")
    ask("POST", "/v1/sessions/item", json={"append": [{"data": 1}]})
    response = ask("DELETE", target, body, {"Content-Type": "application/json"})
    assert response.status == 200 and response.json()["deleted"], response.text


def test_a_release_takes_its_grant_or_its_lease_as_the_body(node):
    ask = api(node).ask
    for source in ("grant", "lease"):
        grant = ask("PUT", "/v1/leases/job", json={"owner": "me", "ttl": 600, "value": "note"}).json()
        body = grant if source == "grant" else ask("GET", "/v1/leases/job?remaining=true").json()
        other = ask("DELETE", f"/v1/leases/job?token={grant['token']}", json=body | {"token": grant["token"] + 1})
        assert other.status == 400
        assert ask("DELETE", f"/v1/leases/job?token={grant['token']}", json=body).json()["deleted"]


@pytest.mark.parametrize(
    ("method", "target", "body"),
    [
        ("DELETE", "/v1/sessions/item/entries?before=1", None),
        ("POST", "/v1/sessions/item/fork", {"to": "copy"}),
        ("DELETE", "/v1/sessions/item/stage?id=first", None),
        ("DELETE", "/v1/heaps/item/tags", None),
        ("DELETE", "/v1/kv?prefix=item", None),
        ("DELETE", "/v1/sessions?prefix=item", None),
    ],
)
def test_a_write_that_never_creates_its_subject_takes_the_condition_that_it_exists(node, method, target, body):
    ask = api(node).ask
    ask("POST", "/v1/sessions/item", json={"append": [{"data": 1}]})
    assert ask(method, target, headers={"If-Match": '"1"'}, json=body).status == 400
    assert ask(method, target, headers={"If-Match": "*"}, json=body).status == 200


@pytest.mark.parametrize("header", ["If-Match", "If-None-Match"])
def test_a_transaction_takes_a_condition_only_if_it_reads(node, header):
    ask = partial(api(node).ask, "POST", "/v1/txn", headers={header: '"1"'})
    read = {"get": {"key": "a"}}
    assert ask(json={"then": [read], "else": [read]}).json()["succeeded"]
    for branch in ("then", "else"):
        response = ask(json={branch: [read, {"put": {"key": "b", "value": ""}}]})
        assert response.status == 400 and header in response.body.decode()
    assert api(node).get("b").status == 404


def test_a_compose_takes_the_digest_of_its_result(node):
    ask = api(node).ask
    ask("PUT", "/v1/heaps/part", "abc")
    digest = f"sha-256=:{b64encode(hashlib.sha256(b'abcabc').digest()).decode()}:"
    for header, status in [("Content-Digest", 400), ("Repr-Digest", 201)]:
        response = ask("POST", "/v1/heaps/whole/compose", headers={header: digest}, json={"parts": ["part"] * 2})
        assert response.status == status, response.text


def test_a_fork_takes_the_condition_that_its_target_is_absent(node):
    ask = api(node).ask
    outcomes = []
    for name in ("first", "second"):
        ask("POST", f"/v1/sessions/{name}", json={"append": [{"data": name}]})
        response = ask("POST", f"/v1/sessions/{name}/fork", headers={"If-None-Match": "*"}, json={"to": "copy"})
        outcomes.append(response.json().get("outcome"))
    assert outcomes == ["forked", "target_exists"]
    assert [entry["data"] for entry in ask("GET", "/v1/sessions/copy/entries").json()["entries"]] == ["first"]


def test_a_holder_takes_the_condition_that_its_lease_exists(node):
    ask = partial(api(node).ask, headers={"If-Match": "*"})
    token = acquire(node, "job")
    for is_held in (True, False):
        assert ask("POST", "/v1/leases/job/renew", json={"token": token}).status == (200 if is_held else 412)
        assert ask("DELETE", f"/v1/leases/job?token={token}").json()["deleted"] == is_held


@pytest.mark.parametrize("header", ["If-Lease", "End-Lease", "If-Match", "If-None-Match"])
@pytest.mark.parametrize("key_bytes", [1, 30_000])
def test_an_etcd_transaction_takes_a_condition_only_if_it_reads(node, header, key_bytes):
    value = f"job;{acquire(node, 'job')}" if "Lease" in header else "*"
    ask = partial(api(node).ask, "POST", "/v3/kv/txn", headers={header: value})
    read = {"request_range": {"key": b64encode(b"a" * key_bytes).decode()}}
    write = {"request_put": {"key": "YQ=="}}
    assert ask(json={"success": [read], "failure": [{"request_txn": {"success": [read]}}]}).json()["succeeded"]
    for branch in ("success", "failure"):
        for operation in (write, {"request_txn": {branch: [write]}}):
            response = ask(json={branch: [read, operation]})
            assert response.status == 400 and header in response.body.decode()
    assert api(node).get("a").status == 404


def test_a_purge_takes_a_note(node):
    assert api(node).ask("POST", "/v1/purge", json={"reason": "erasure request 17"}).status == 200


DIGEST = hashlib.sha256(b"hello").digest()


@pytest.mark.parametrize("spelling", [f":{b64encode(DIGEST).decode().rstrip('=')}:", DIGEST.hex()], ids=["bare", "hex"])
def test_a_correct_digest_in_another_spelling_is_accepted(node, spelling):
    """RFC 8941, section 4.2.7: a parser should not fail for missing padding."""
    assert api(node).put("key", "hello", {"Content-Digest": f"sha-256={spelling}"}).status == 201


def test_an_empty_value_takes_the_range_of_an_empty_file(node):
    assert api(node).put("key", "", {"Content-Range": "bytes */0"}).status == 201


@pytest.mark.parametrize("lease", ["", "${RAFTCTL_LEASE}"])
def test_an_mcp_client_reads_although_its_lease_variable_is_unset(node, lease):
    api(node).put("key", "value")
    assert not call_tool(node, {"If-Lease": lease}, "get_key", key="key").get("isError")
    assert call_tool(node, {"If-Lease": lease}, "put_key", key="key", value="unguarded")["isError"]
    assert api(node).get("key").text == "value"
