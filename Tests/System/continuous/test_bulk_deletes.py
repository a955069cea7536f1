"""The audit line of a delete by prefix or range, and its dry run."""

import re

from testbed.support.continuous import Data
from testbed.support.etcd import call
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import wait_logged


def call_tool(caller, name, **arguments):
    def post(method, params, **headers):
        message = {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}
        return caller.ask(
            "POST", "/mcp", json=message, headers=headers | {"Accept": "application/json, text/event-stream"}
        )

    client = {"protocolVersion": "2025-03-26", "capabilities": {}, "clientInfo": {"name": "test", "version": "1"}}
    session = post("initialize", client).headers["mcp-session-id"]
    return post("tools/call", {"name": name, "arguments": arguments}, **{"Mcp-Session-Id": session})


def test_every_api_logs_the_token_count_and_revision_but_no_name(node):
    janitor = new_caller(require_tokens(node), "janitor", write=["sessions/*", "kv/*"])
    data = Data(node, janitor.access.token)
    for group, count in [("rest", 2), ("mcp", 3), ("etcd", 4), ("txn", 5), ("one", 1)]:
        for number in range(count):
            data.write(f"secret-{group}-{number}", "text")
            data.put(f"secret-{group}-{number}")

    for path in ("sessions/secret-one-0", "kv/secret-one-0", "sessions?prefix=secret-none", "kv?prefix=secret-none"):
        data.send("DELETE", path)
    logs, keys = data.delete("sessions?prefix=secret-rest"), data.delete("kv?prefix=secret-rest")
    call_tool(janitor, "delete_sessions", prefix="secret-mcp")
    tool = data.send("GET", "kv?limit=1")["revision"]
    ranged = call(janitor, "kv/deleterange", key=b"secret-etcd", range_end=b"secret-f").json()["header"]["revision"]
    # In Base64, from secret-txn to secret-u.
    operation = {"request_delete_range": {"key": "c2VjcmV0LXR4bg==", "range_end": "c2VjcmV0LXU="}}
    nested = call(janitor, "kv/txn", success=[operation]).json()["header"]["revision"]

    wait_logged(node, "delete 5 keys")
    assert re.findall(r"audit: janitor from 127\.0\.0\.1: (.*)", node.logged) == [
        f"delete 2 session logs by prefix at revision {logs}",
        f"delete 2 keys by prefix at revision {keys}",
        f"delete 3 session logs by prefix at revision {tool}",
        f"delete 4 keys by range at etcd revision {ranged}",
        f"delete 5 keys by range at etcd revision {nested}",
    ]
    assert "secret" not in node.logged


def test_a_dry_run_lists_the_names_and_deletes_nothing(raftctl, data):
    for name in ("a1", "a2", "b"):
        data.write(name, "text")
        data.put(name)
    before = raftctl.contents()
    for command, noun in [(["delete"], "keys"), (["session", "delete"], "session logs")]:
        assert raftctl(*command, "--prefix", "a", "--dry-run").text == f"a1\na2\nwould delete 2 {noun}\n"
        assert raftctl.json(*command, "--prefix", "a", "--dry-run") == {
            "would_delete": 2,
            "names": ["a1", "a2"],
            "dry_run": True,
        }
        assert "needs --prefix" in raftctl(*command, "a1", "--dry-run", status=64).errors
    assert raftctl.contents() == before
