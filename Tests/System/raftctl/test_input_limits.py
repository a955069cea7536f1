"""Input at and beyond the limits."""

import json
import os

import pytest
from testbed.ports import free_ports
from testbed.support.callers import api, refusal
from testbed.support.commands import output_of, run


@pytest.mark.parametrize(
    "line",
    [
        "put key",
        "txn",
        "txn huge",
        "session write log",
        "session write log huge",
        "cert show huge",
        "cert issue --ca huge --name node node.pem",
        "status --ca huge",
        "status --token-file huge",
    ],
)
def test_a_huge_input_is_rejected_before_its_end(programs, tmp_path, line):
    file = tmp_path / "huge"
    file.touch(0o600)
    os.truncate(file, 2 << 30)
    environment = os.environ | {"RAFTCTL_ENDPOINTS": f"127.0.0.1:{free_ports(1)[0]}"}
    with file.open("rb", buffering=0) as source:
        status, output = run(programs.raftctl, *line.split(), stdin=source, cwd=tmp_path, env=environment)
        assert source.tell() < 256 << 20
    assert status == 1 and "is too large: the limit is" in output, output


@pytest.mark.extended
def test_the_largest_value_is_accepted(programs, started_node, tmp_path):
    node = started_node("--max-value-size=32MiB", "--segment-size=64MiB")
    value = bytes(32 << 20)
    (tmp_path / "value").write_bytes(value)
    with (tmp_path / "value").open("rb") as source:
        output_of(programs.raftctl, "put", "key", "--endpoints", node.url, "--timeout=60", stdin=source)
    assert api(node).get("key").body == value


def test_a_lock_may_wait_for_any_time(programs, node):
    for wait in "999999d", f"{2**64 // 10**9}s", f"{2**64 - 1}ms":
        output_of(programs.raftctl, "lock", "job", "--wait", wait, "--endpoints", node.url, "--", "true")


def test_a_token_has_at_most_128_scopes(node):
    def create(count, write):
        body = {"name": "anonymous", "read": [f"kv/{number}" for number in range(count)], "write": write}
        return api(node, node.operator_token.read_text().strip()).ask("POST", "/v1/tokens", json=body)

    for count, write in (129, []), (128, ["kv/a"]), (125, ["*"]):
        assert refusal(create(count, write)) == (400, "invalid_rule")
    assert create(124, ["*"]).status == 201


def test_an_imported_time_needs_no_colon_in_its_offset(programs, node, tmp_path):
    records = [
        {"type": "session", "session": "log"},
        {"type": "entry", "data": 1, "timestamp": "2026-01-02T03:04:05+0130"},
    ]
    (tmp_path / "records").write_text("\n".join(map(json.dumps, records)))
    output_of(programs.raftctl, "import", tmp_path / "records", "--endpoints", node.url)
    assert "2026-01-02T01:34:05.000Z" in output_of(programs.raftctl, "log", "log", "-ojson", "--endpoints", node.url)
