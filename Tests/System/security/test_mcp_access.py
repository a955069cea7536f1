"""Tokens and the Model Context Protocol."""

from testbed.support.tokens import new_caller

PING = {"jsonrpc": "2.0", "id": 2, "method": "ping"}


def post(client, message, session=None):
    headers = {"Accept": "application/json, text/event-stream"} | ({"Mcp-Session-Id": session} if session else {})
    return client.ask("POST", "/mcp", json=message, headers=headers)


def new_session(client):
    params = {"protocolVersion": "2025-03-26", "capabilities": {}, "clientInfo": {"name": "test", "version": "1"}}
    return post(client, {"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": params}).headers["mcp-session-id"]


def append(number, session):
    params = {"name": "append_session_entry", "arguments": {"session": session, "output_heap": "h", "code": "c"}}
    return {"jsonrpc": "2.0", "id": number, "method": "tools/call", "params": params}


def test_a_session_belongs_to_its_token(admin, stranger):
    """Nats CVE-2026-33246."""
    owner, other = (new_caller(admin, name, write=["sessions/*"]) for name in ["first", "second"])
    session = new_session(owner)
    assert post(owner, PING, session).status == 200
    assert post(other, PING, session).status == 404
    assert other.ask("DELETE", "/mcp", headers={"Mcp-Session-Id": session}).status == 404
    assert post(owner, PING, session).status == 200
    refused = post(stranger, PING, session)
    assert refused.status == 401
    assert refused.headers["www-authenticate"] == 'Bearer realm="raftd"', "no authorization server"
    assert refused.json()["jsonrpc"] == "2.0"


def test_each_call_of_a_batch_is_checked(admin):
    """Consul CVE-2021-38698."""
    client = new_caller(admin, "agent", write=["sessions/mine"])
    answer = post(client, [append(0, "foreign"), append(1, "mine"), append(2, "other")], new_session(client))
    assert answer.status == 200
    assert [each["result"].get("isError", False) for each in answer.json()] == [True, False, True]
    assert admin.ask("GET", "/v1/sessions").json()["sessions"] == ["mine"]
