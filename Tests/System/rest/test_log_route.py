"""GET /v1/log, from which continuous backup reads."""

from signal import SIGCONT, SIGSTOP

import pytest
from testbed.client import NoAnswer
from testbed.support.backups import wait_stopped


@pytest.mark.extended
def test_a_leader_without_a_majority_serves_no_uncommitted_entry(started_cluster):
    cluster = started_cluster()
    leader = cluster.wait_leader()
    followers = [node for node in cluster.nodes if node is not leader]
    with leader.client(leader.client_port, 30) as client:
        assert client.request("PUT", "/v1/kv/committed", b"value").status == 201
    assert b"committed" in leader.get("/v1/log?from=1").body

    try:
        for node in followers:
            node.send_signal(SIGSTOP)
            wait_stopped(node)
        with pytest.raises(NoAnswer), leader.client(leader.client_port, 0.1) as client:
            client.request("PUT", "/v1/kv/pending", b"value")
        assert leader.get("/v1/log?from=1").status == 503
    finally:
        for node in followers:
            node.send_signal(SIGCONT)
