"""The short form of ReplicaTests.AdminOutcomeTests, on real sockets: admins who give up, half-close or wait."""

import json
import re
import signal
import socket
import ssl
import time
from contextlib import ExitStack, contextmanager
from http.client import HTTPResponse

import pytest
from testbed.proxy import Fault, Proxy
from testbed.support.callers import peer, refusal
from testbed.support.commands import output_of, run
from testbed.support.nodes import STEADY, pause
from testbed.support.secure import secure_cluster
from testbed.support.waiting import eventually, wait_logged, wait_voters
from testbed.timings import HANG_SECONDS

STALL_SECONDS = 1
"""A node that resumes after this time rejects the changes that it finds waiting."""


@contextmanager
def hung(node):
    pause(node)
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


def response(connection):
    """The status and the body."""
    with HTTPResponse(connection) as received:
        received.begin()
        return received.status, received.read().decode()


def roles(cluster):
    leader = cluster.wait_leader(cluster.nodes[:3])
    return leader, *(node for node in cluster.nodes[:3] if node is not leader)


def assert_unchanged(cluster, entry, before, token=None):
    """A transfer to the leader changes nothing, and passes through the queues behind every earlier request."""
    eventually("a transfer", lambda: peer(entry, token).change("transfer", to=before["leader_id"]).status == 200)
    after = cluster.wait_leader(cluster.nodes[:3]).status()
    assert (after["member_ids"], after["term"]) == (before["member_ids"], before["term"])


def changes(new_cluster):
    """Three voters, a fourth node that may join, and a request for each route that changes them."""
    cluster = new_cluster(*STEADY, count=4, founders=3)
    cluster.start(timeout=60)
    leader, _, other = roles(cluster)
    newcomer, before = cluster.nodes[3], leader.status()
    return cluster, {
        "/raft/leave": {"node_id": other.node_id},
        "/raft/join": {"node_id": newcomer.node_id, "addr": newcomer.cluster_address},
        "/raft/transfer": {"to": other.node_id},
        "/v3/cluster/member/remove": {"ID": before["member_ids"][other.node_id]},
    }


def test_a_node_that_resumes_starts_no_change_for_a_client_that_has_gone(new_cluster):
    cluster, requests = changes(new_cluster)
    leader, follower, other = roles(cluster)
    before = leader.status()
    for entry in (leader, follower):
        for path, document in requests.items():
            with hung(entry), connect(entry, entry.client_port if "v3" in path else None) as connection:
                post(connection, path, document)
            assert_unchanged(cluster, entry, before)
    assert set(re.findall(rf"leave {other.node_id}\b.*?: (\w+)", leader.logged + follower.logged)) <= {"rejected"}

    # The follower has forwarded the request when its client gives up.
    with hung(leader):
        with connect(follower) as connection:
            post(connection, "/raft/leave", requests["/raft/leave"])
            wait_logged(follower, f"leave {other.node_id}: requested")
            connection.shutdown(socket.SHUT_WR)
            assert response(connection)[0] == 504
        # This response follows the turn that has sent the withdrawal.
        assert follower.status()
    assert_unchanged(cluster, follower, before)


def test_a_node_that_resumes_from_a_stall_rejects_the_changes_that_it_finds_waiting(new_cluster):
    """The connections stay open, as behind a relay that hides a disconnect."""
    cluster, requests = changes(new_cluster)
    leader, follower, _ = roles(cluster)
    before = leader.status()
    for entry, stalled in [(follower, follower), (leader, leader), (follower, leader)]:
        with ExitStack() as stack:
            ports = {path: entry.client_port if "v3" in path else None for path in requests}
            # Half of them are accepted before the stall.
            waiting = [(path, stack.enter_context(connect(entry, port))) for path, port in ports.items()]
            assert entry.status()
            with hung(stalled):
                waiting += [(path, stack.enter_context(connect(entry, port))) for path, port in ports.items()]
                for path, connection in waiting:
                    post(connection, path, requests[path])
                time.sleep(STALL_SECONDS)
            for path, connection in waiting:
                status, body = response(connection)
                assert status == 503 and f"{stalled.node_id} has just resumed from a stall" in body, (path, body)
        assert_unchanged(cluster, entry, before)


def test_raftctl_and_a_joining_node_retry_after_a_stall(programs, new_cluster, spawn):
    cluster = new_cluster(*STEADY, count=3, founders=1)
    first, second, third = cluster.nodes
    cluster.start([first, second], timeout=60)
    with hung(first):
        command = spawn(
            programs.raftctl,
            "join",
            second.node_id,
            second.cluster_address,
            "--endpoints",
            first.cluster_address,
            "--timeout",
            60,
        )
        third.start("--join", first.cluster_address)
        time.sleep(2 * STALL_SECONDS)
    assert command.process.wait(HANG_SECONDS) == 0
    wait_voters(cluster, 3)


def test_a_late_request_with_tls_and_a_token_starts_no_change(programs, tmp_path):
    with secure_cluster(programs, tmp_path) as secure:
        leader, follower, other = roles(secure.cluster)
        before = leader.status()
        with connect(follower) as connection, hung(follower):
            post(connection, "/raft/leave", {"node_id": other.node_id}, secure.token)
            connection.close()
        assert_unchanged(secure.cluster, follower, before, secure.token)
        with connect(follower) as connection:
            with hung(follower):
                post(connection, "/raft/leave", {"node_id": other.node_id}, secure.token)
                time.sleep(STALL_SECONDS)
            assert response(connection)[0] == 503
        assert_unchanged(secure.cluster, follower, before, secure.token)
        token_file = tmp_path / "token"
        token_file.write_text(secure.token)
        token_file.chmod(0o600)
        access = ["--ca", secure.authority.file, "--token-file", token_file]
        output_of(programs.raftctl, "leave", other.node_id, "--endpoints", follower.cluster_address, *access)
        assert other.node_id not in secure.cluster.wait_leader([leader, follower]).status()["member_ids"]


def test_a_half_close_counts_as_a_disconnect(steady_cluster):
    leader, follower, other = roles(steady_cluster)
    before = leader.status()
    with connect(follower) as connection:
        with hung(follower):
            post(connection, "/raft/leave", {"node_id": other.node_id})
            connection.shutdown(socket.SHUT_WR)
        assert response(connection)[0] == 503
    assert_unchanged(steady_cluster, follower, before)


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
            time.sleep(STALL_SECONDS)
        assert response(connection)[0] == 503
    wait_voters(cluster, 5)
    late = {"node_id": rebuilt.node_id, "member_id": old_id}
    eventually("a conflict", lambda: refusal(peer(entry).change("leave", **late)) == (409, "conflict"))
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
