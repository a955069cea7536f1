"""Errors show text from the cluster as text."""

import json
from urllib.parse import quote

import pytest
from testbed.support.callers import api


@pytest.mark.parametrize("control", ["\x1b[2J", "\n", "\r", "\x07", "\x9b", "\u2028"], ids=ascii)
def test_an_error_has_no_control_character_of_another_client(raftctl, node, control):
    name = f"a{control}forged"
    record = json.dumps({"stored in a heap: upgrade the raftd client to 0.10": "0" * 32}, separators=(",", ":"))
    assert api(node).ask("PUT", "/v1/leases/nightly", json={"owner": name, "ttl": 600}).status == 200
    assert api(node).put(f"langgraph/store/{quote(name)}", record).status == 201
    raftctl.connect(node)
    for words in (["lock", "nightly", "--wait", "0", "--", "true"], ["export", "all.jsonl"]):
        errors = raftctl(*words, status=None).errors
        assert "forged" in errors and f"{control}forged" not in errors, errors
