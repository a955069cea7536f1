"""The short form of ReplicaTests.AdminOutcomeTests, on real sockets: admins who give up, half-close or wait."""

import json
import signal
import socket
import ssl
import struct
import time
from contextlib import contextmanager

import pytest
from testbed.proxy import Fault, Proxy
from testbed.support.callers import peer, refusal
from testbed.support.commands import output_of, run
from testbed.support.nodes import STEADY
from testbed.support.secure import secure_cluster
from testbed.support.waiting import wait_logged, wait_status, wait_voters
from testbed.timings import HANG_SECONDS

PAUSE_SECONDS = 4
"""A node notices a pause that lasts a second longer than its election timeout."""


@contextmanager
def hung(node):
    node.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        node.send_signal(signal.SIGCONT)


def connect(node, port=None):
    connection = socket.create_connection((node.site.host, port or node.cluster_port), timeout=HANG_SECONDS)
    if node.authorities is None:
        return connection
    return ssl.create_default_context(cafile=node.authorities).wrap_socket(connection, server_hostname=node.site.host)


def post(connection, path, document, token=None):
    body = json.dumps(document)
    head = [
        f"POST {path} HTTP/1.1",
        "Host: localhost",
        "Content-Type: application/json",
        f"Content-Length: {len(body)}",
    ]
    head += [f"Authorization: Bearer {token}"] if token else []
    connection.sendall("\r\n".join([*head, "", body]).encode())


def roles(cluster):
    leader = cluster.wait_leader(cluster.nodes[:3])
    return leader, *(node for node in cluster.nodes[:3] if node is not leader)


def assert_unchanged(cluster, entry, before, token=None):
    """A transfer to the leader changes nothing, and passes through the queues behind every earlier request."""
    assert peer(entry, token).change("transfer", to=before["leader_id"]).status == 200
    after = cluster.wait_leader(cluster.nodes[:3]).status()
    assert (after["member_ids"], after["term"]) == (before["member_ids"], before["term"])


def test_a_node_that_resumes_starts_no_change_for_a_client_that_has_gone(new_cluster):
    cluster = new_cluster(*STEADY, count=4, founders=3)
    cluster.start(timeout=60)
    cluster.wait_upgraded()
    leader, follower, other = roles(cluster)
    newcomer, before = cluster.nodes[3], leader.status()
    requests = {
        "/raft/leave": {"node_id": other.node_id},
        "/raft/join": {"node_id": newcomer.node_id, "addr": newcomer.cluster_address},
        "/raft/transfer": {"to": other.node_id},
        "/v3/cluster/member/remove": {"ID": before["member_ids"][other.node_id]},
    }
    for entry in (leader, follower):
        for path, document in requests.items():
            with hung(entry), connect(entry, entry.client_port if "v3" in path else None) as connection:
                post(connection, path, document)
            assert_unchanged(cluster, entry, before)
    assert f"leave {other.node_id}" not in leader.logged + follower.logged

    # The follower has forwarded the request when its client gives up.
    with hung(leader):
        with connect(follower) as connection:
            post(connection, "/raft/leave", requests["/raft/leave"])
            wait_logged(follower, f"leave {other.node_id}")
            # A reset, unlike an end of the input, needs no probe.
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        # The second response follows the turn that has sent the withdrawal.
        assert follower.status() and follower.status()
    assert_unchanged(cluster, follower, before)


def test_a_client_with_tls_and_a_token_that_has_gone_starts_no_change(programs, tmp_path):
    with secure_cluster(programs, tmp_path) as secure:
        leader, follower, other = roles(secure.cluster)
        before = leader.status()
        with connect(follower) as connection, hung(follower):
            post(connection, "/raft/leave", {"node_id": other.node_id}, secure.token)
            connection.close()
        assert_unchanged(secure.cluster, follower, before, secure.token)
        token_file = tmp_path / "token"
        token_file.write_text(secure.token)
        token_file.chmod(0o600)
        access = ["--ca", secure.authority.file, "--token-file", token_file]
        output_of(programs.raftctl, "leave", other.node_id, "--endpoints", follower.cluster_address, *access)
        assert other.node_id not in secure.cluster.wait_leader([leader, follower]).status()["member_ids"]


@pytest.mark.parametrize("is_hung", [False, True])
def test_a_client_that_half_closes_gets_an_ordinary_response(cluster, is_hung):
    leader, follower, other = roles(cluster)
    with connect(follower) as connection:
        # Without the leader, the request is still open when the end of the input arrives.
        with hung(follower if is_hung else leader):
            post(connection, "/raft/leave", {"node_id": other.node_id})
            if not is_hung:
                wait_logged(follower, f"leave {other.node_id}")
            connection.shutdown(socket.SHUT_WR)
            first = b"" if is_hung else connection.recv(1)
        response = first + connection.makefile("rb").read()
    assert response.startswith(b"HTTP/1.1 200 OK\r\n") and response.endswith(b'\r\n\r\n{"ok":true}'), response
    wait_status(follower, "to know of the leave", lambda status: other.node_id not in status["member_ids"])


@pytest.mark.extended
def test_a_late_leave_spares_a_member_that_was_rebuilt(started_cluster):
    cluster = started_cluster(count=5)
    leader = cluster.wait_leader()
    entry, rebuilt, *_ = (node for node in cluster.nodes if node is not leader)
    old_id = leader.status()["member_ids"][rebuilt.node_id]
    with connect(entry) as connection:
        with hung(entry):
            post(connection, "/raft/leave", {"node_id": rebuilt.node_id})
            assert peer(leader).change("leave", node_id=rebuilt.node_id, member_id=old_id).status == 200
            rebuilt.kill()
            rebuilt.wipe()
            rebuilt.start("--join", leader.cluster_address)
            cluster.wait_ready([rebuilt], timeout=60)
            time.sleep(PAUSE_SECONDS)
        assert connection.recv(12, socket.MSG_WAITALL) in (b"HTTP/1.1 409", b"HTTP/1.1 503", b"HTTP/1.1 504")
    wait_voters(cluster, 5)
    assert refusal(peer(entry).change("leave", node_id=rebuilt.node_id, member_id=old_id)) == (409, "conflict")
    assert leader.status()["member_ids"][rebuilt.node_id] > old_id


@pytest.mark.extended
def test_raftctl_reports_an_unknown_outcome_while_a_request_is_unanswered(programs, cluster):
    leader, entry, other = roles(cluster)
    before = leader.status()
    endpoints = f"{entry.cluster_address},{leader.cluster_address}"
    with hung(entry):
        status, output = run(programs.raftctl, "leave", other.node_id, "--endpoints", endpoints)
    assert status == 75 and "no majority would be left" in output, output
    assert_unchanged(cluster, entry, before)


def test_raftctl_removes_a_member_over_a_slow_link(programs, cluster):
    """Each connection needs longer than a node gets for its status in a search."""
    leader, _, other = roles(cluster)
    with Proxy(leader.cluster_port, lambda: Fault(lambda: time.sleep(1.2), direction="response")) as slow:
        output_of(programs.raftctl, "leave", other.node_id, "--endpoints", slow.address, "--timeout", 20)
    assert other.node_id not in leader.status()["peer_addrs"]
