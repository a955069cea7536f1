"""Where a secret must not be found."""

import re

from testbed.support.callers import api
from testbed.support.commands import output_of, run
from testbed.support.nodes import start
from testbed.support.tokens import Token, operator_token, require_tokens


def test_no_token_is_logged_shown_or_stored(started_node):
    """etcd CVE-2021-28235 and CVE-2020-15115, Consul #791 and #2334, Vault #665."""
    node = started_node("--log-level", "trace")
    admin, operator = require_tokens(node), operator_token(node)
    good, bad, rotated = Token(), Token(), Token()
    assert good.create("app", admin, write=["kv/*"]).status == 201
    for text in [good.text, bad.text, operator, good.text + "0"]:
        for target in ["/v1/kv/x", f"/v1/kv/x?access_token={text}", "/nowhere", "/v1/backup", "/mcp"]:
            api(node, text).ask("GET", target)
            api(node, text).ask("PUT", target, "value")
    assert admin.ask("POST", "/v1/tokens/app/rotate", json={"id": rotated.id, "sha256": rotated.digest}).status == 200
    assert api(node, rotated.text).get("x").status == 200

    paths = ["/metrics", "/raft/status", "/v1/tokens", "/v1/backup", "/openapi.json"]
    shown = {path: admin.ask("GET", path).text for path in paths}
    assert node.stop() == 0
    shown["the log"] = node.logged
    # The last 32 digits are the secret; those before may be shown.
    secrets = [text[-32:] for text in (good.text, bad.text, rotated.text, operator, admin.access.token)]
    assert [place for place, text in shown.items() if any(secret in text for secret in secrets)] == []
    assert run("grep", "-rlaF", "--exclude=operator-token", "\n".join(secrets), node.data) == (1, "")


def test_only_its_owner_reads_the_token_in_the_data_directory(node, tmp_path):
    """etcd CVE-2020-15113."""
    before = operator_token(node)
    assert node.operator_token.lstat().st_mode & 0o777 == 0o600
    assert node.stop() == 0
    # A link that waits there is not followed.
    trap = tmp_path / "trap"
    trap.touch()
    node.operator_token.unlink()
    node.operator_token.symlink_to(trap)
    start(node)
    assert operator_token(node) != before
    assert trap.read_bytes() == b""


def test_no_flag_takes_a_secret_or_a_cipher(programs):
    """Nats CVE-2026-33247: all users of a machine see its command lines. etcd GHSA-5x4g-q5rc-36jp: weak ciphers."""
    usage = output_of(programs.raftd, "--help")
    assert "--cluster-ca" in usage
    flags = re.findall(r"--[a-z-]*(?:token|secret|password|cipher)[a-z-]*(?: <)?", usage)
    assert set(flags) == {"--require-tokens"}, "only this switch, which takes no value, may have such a name"
