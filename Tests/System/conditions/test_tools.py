"""Every MCP tool that writes, with every condition that a tool or a route knows."""

import json
from contextlib import closing
from http.client import HTTPConnection

import pytest

from .world import World, encoded, send

HELLO = {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": "test", "version": "1"}}


def message(method, parameters):
    return encoded({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters})


@pytest.fixture
def call(node):
    session = send(node.client_port, "POST", "/mcp", message("initialize", HELLO), [])[2]["Mcp-Session-Id"]

    def call(method, parameters, headers=()):
        headers = [("Mcp-Session-Id", session), *headers]
        response = json.loads(send(node.client_port, "POST", "/mcp", message(method, parameters), headers)[1])
        return response.get("result", {"isError": True})

    return call


@pytest.fixture
def tools(call):
    return [tool for tool in call("tools/list", {})["tools"] if not tool["annotations"]["readOnlyHint"]]


def conditions(tool, world):
    """Pairs of a false and a true condition. A capitalized name is a header."""
    kind = "kv" if "key" in tool["name"] else "sessions" if "session" in tool["name"] else "heaps"
    current = world.revisions[kind]
    yield {"expected_revision": 999_999_999}, {"expected_revision": current}
    yield {"expected_revision": 0}, {"expected_revision": str(current)}
    yield {"expected_index": 99}, {"expected_index": 2}
    yield {"expected_head": "other"}, {"idempotency_key": world.name}
    yield {"if_lease": world.lost}, {"if_lease": world.held, "end_lease": "False"}
    yield {"if_lease": world.held, "end_lease": "perhaps"}, {"if_lease": world.held, "end_lease": "True"}
    yield {"If-Match": '"999999999"'}, {"If-Match": f'"{current}"'}
    yield {"If-None-Match": "*"}, {"If-Match": "*"}
    yield {"If-Lease": world.lost}, {"If-Lease": world.held}
    yield {"If-Lease": "${UNSET}"}, {"if_lease": world.held}
    yield {"End-Lease": world.lost}, {"End-Lease": world.held}
    yield {"If-Lease": world.lost, "if_lease": world.held}, {"If-Lease": world.held, "if_lease": world.held}


def succeeds(call, tool, world, condition):
    arguments = world.arguments(tool["inputSchema"]) | {k: v for k, v in condition.items() if k.islower()}
    if tool["name"] == "acquire_lease":
        arguments["name"] += "-new"
    headers = [(name, value) for name, value in condition.items() if not name.islower()]
    return not call("tools/call", {"name": tool["name"], "arguments": arguments}, headers).get("isError")


def test_a_false_condition_changes_nothing(node, call, tools):
    wrong, pairs = [], 0
    for tool in tools:
        world = World(node)
        before = world.state()
        cases = [false for false, _ in conditions(tool, world)]
        declared = {name for name in tool["inputSchema"]["properties"] if name.startswith(("expected_", "if_"))}
        assert declared <= {name for case in cases for name in case}, "add the new condition to this test"
        pairs += len(cases)
        wrong += [(tool["name"], case) for case in cases if succeeds(call, tool, world, case)]
        wrong += [(tool["name"], "changed")] * (world.state() != before)
    print(f"{pairs} pairs of {len(tools)} tools")
    assert pairs > 100 and wrong == []


@pytest.mark.extended
def test_with_a_true_condition_a_write_happens_or_is_rejected(node, call, tools):
    for tool in tools:
        assert succeeds(call, tool, World(node), {}), tool["name"]
        for number, _ in enumerate(conditions(tool, World(node))):
            world = World(node)
            before = world.state()
            condition = list(conditions(tool, world))[number][1]
            is_known = {name.lower().replace("-", "_") for name in condition} <= set(tool["inputSchema"]["properties"])
            ends = "End-Lease" in condition or condition.get("end_lease") == "True"
            assert succeeds(call, tool, world, condition) == is_known, (tool["name"], condition)
            assert (world.state() != before) == is_known and world.holds_lease() != (is_known and ends)


def test_the_lease_of_an_sse_stream_guards_messages_to_any_node(new_cluster):
    cluster = new_cluster()
    for node in cluster.nodes:
        node.arguments = [word.replace("--http-port", "--sse-port") for word in node.arguments]
    cluster.start()
    holder, other, _ = cluster.nodes
    world = World(holder)
    put = message("tools/call", {"name": "put_key", "arguments": {"key": world.name, "value": "new"}})
    for lease, another, value in [(world.lost, world.held, "old"), (world.held, world.lost, "new")]:
        with closing(HTTPConnection("127.0.0.1", holder.client_port, timeout=90)) as connection:
            connection.request("GET", "/sse", headers={"If-Lease": lease})
            events = (line[5:].strip().decode() for line in connection.getresponse() if line.startswith(b"data:"))
            endpoint = next(events)
            for body in (message("initialize", HELLO), put):
                assert send(other.client_port, "POST", endpoint, body, [("If-Lease", lease)])[0] == 202
                next(events)
            for header in (another, "malformed"):
                assert send(other.client_port, "POST", endpoint, put, [("If-Lease", header)])[0] == 400
        assert holder.get(f"/v1/kv/{world.name}").text == value
