"""The name of a token's file makes no difference to raftctl."""

import json
import subprocess

import pytest
from testbed.support.nodes import roles


def members_with_status(programs, secure, file):
    at = ["--endpoints", secure.cluster.nodes[0].cluster_address, "--ca", secure.authority.file]
    done = subprocess.run([programs.raftctl, "status", "-o", "json", "--token-file", file, *at], stdout=subprocess.PIPE)
    return sum(node["status"] is not None for node in json.loads(done.stdout)["nodes"])


@pytest.mark.parametrize("name", ["token", "operator-token", "cluster-node1/operator-token"])
def test_an_administrators_token_reaches_every_member(programs, secure, tmp_path, name):
    file = tmp_path / name
    file.parent.mkdir(exist_ok=True)
    file.touch(0o600)
    file.write_text(secure.token)
    assert members_with_status(programs, secure, file) == 3


def test_an_operator_token_stays_at_its_node_through_a_link(programs, secure, tmp_path):
    leader, (own, _) = roles(secure.cluster)
    (tmp_path / "secret").symlink_to(own.operator_token)
    at = ["--endpoints", own.cluster_address, "--ca", secure.authority.file]
    subprocess.run([programs.raftctl, "put", "key", "value", "--token-file", tmp_path / "secret", *at], check=True)
    assert "audit: refused" not in leader.logged
