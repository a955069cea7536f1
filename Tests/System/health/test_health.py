"""What an operator sees of a cluster that is not well."""

import json
import time
from contextlib import closing
from signal import SIGTERM

import pytest
from testbed.support.callers import api
from testbed.support.commands import Command, run
from testbed.support.nodes import roles, start
from testbed.support.waiting import eventually, wait_logged


def raftctl(cluster, words):
    return run(cluster.programs.raftctl, *words.split(), "--endpoints", cluster.endpoints, seconds=180)


def wait_success(cluster, words):
    """The output of a command that succeeds only in a healthy cluster. Slow fsyncs degrade one for a minute."""
    return eventually(f"{words} to succeed", lambda: (done := raftctl(cluster, words)).status == 0 and done).output


def is_soon(condition):
    """Within 3 s on an idle machine. The limit is a number of attempts, which a busy machine slows down as well."""
    return any(condition() or time.sleep(0.1) for _ in range(25))


def test_every_loss_is_named_at_once_and_mended(cluster):
    wait_success(cluster, "health")
    assert wait_success(cluster, "status").startswith("Healthy. Tolerates the loss of 1 node.\n")
    eventually("the summary", lambda: raftctl(cluster, "members").output.endswith(" tolerates the loss of 1 node\n"))

    _, (lost, _) = roles(cluster)
    lost.kill()
    news = f"{lost.node_id} is unreachable. Writes continue"
    assert is_soon(lambda: news in raftctl(cluster, "health").output)
    # With one node down, a stall of either other node causes an election.
    degraded = eventually("the status", lambda: news in (shown := raftctl(cluster, "status")).output and shown)
    assert degraded.status == 1
    assert f"Restart it; if its disk is lost, run raftctl replace {lost.node_id}\n" in degraded.output
    unreachable = f'raftd_peer_reachable{{peer="{lost.node_id}"}} 0'
    eventually("the metric", lambda: unreachable in cluster.wait_leader().get("/metrics").text)
    eventually("the summary", lambda: raftctl(cluster, "members").output.endswith(" is degraded: run raftctl status\n"))
    eventually("the warning", lambda: f"{news}; one more failure will stop them." in cluster.wait_leader().logged)

    def is_critical():
        status, output = raftctl(cluster, "health")
        return status == 2 and output.startswith("CRITICAL") and "has no leader" in output

    leader, (survivor,) = roles(cluster)
    leader.kill()
    assert is_soon(is_critical)
    assert raftctl(cluster, "status").status == 69
    assert "\nraftd_raft_has_leader 0\n" in api(survivor).ask("GET", "/metrics").text
    wait_logged(survivor, " has no leader")

    start(leader, lost)
    assert raftctl(cluster, "health --wait 150s").status == 0
    assert "has no leader" in raftctl(cluster, "events").output


def test_nobody_answers_is_unknown(new_cluster):
    status, output = raftctl(new_cluster(), "health --timeout 1")
    assert status == 3 and output.startswith("UNKNOWN: ")
    status, output = raftctl(new_cluster(), "health --timeout 1 -o json")
    assert status == 3 and json.loads(output)["status"] == "unknown"


def test_wait_fails_with_the_reason(cluster):
    _, (lost, _) = roles(cluster)
    assert raftctl(cluster, "health --wait 150s").status == 0
    # The nodes still have the healthy status in their caches.
    lost.kill()
    # Exit status 3 says only that no node has responded within the second.
    status, output = eventually("a status", lambda: (done := raftctl(cluster, "health --wait 1s")).status != 3 and done)
    assert status in (1, 2) and "did not become healthy within 1s" in output and lost.node_id in output

    for node in cluster.nodes:
        if node is not lost:
            node.kill()
    status, output = raftctl(cluster, "health --wait 1s")
    assert status == 3 and "UNKNOWN: " in output
    assert raftctl(cluster, "health --wait 0").status == 64


@pytest.mark.smoke
def test_wait_retries_until_the_node_has_started_and_written_its_token(new_cluster, tmp_path):
    cluster = new_cluster(count=1)
    (node,) = cluster.nodes
    token = tmp_path / "token"
    token.symlink_to(node.operator_token)
    words = ["health", "--wait", "150s", "--token-file", token, "--endpoints", cluster.endpoints]
    with closing(Command(cluster.programs.raftctl, *words)) as waiting:
        # This takes a second, in which the first command finds neither the node nor the token.
        assert raftctl(cluster, "health --wait 1s").status == 3
        start(node)
        assert waiting.wait(180) == 0 and waiting.output.startswith("Healthy. ")


def test_a_node_that_stops_lets_balancers_notice(started_cluster):
    (node,) = started_cluster("--drain-wait=600000", count=1).nodes
    node.send_signal(SIGTERM)
    eventually("readiness to end", lambda: api(node).ask("GET", "/readyz").status == 503)
    assert api(node).put("key", "value").status == 201
    assert api(node).get("key").text == api(node).get("key", stale=True).text == "value"
    # A second signal ends the wait, in order.
    assert node.stop() == 0


def test_sessions_heaps_and_leases_are_shown(cluster):
    client = api(cluster.nodes[0])
    for entry in [{"output_heap": "h1", "code": "x = 1"}, {"input_heap": "h1", "output_heap": "h2", "code": "x = 2"}]:
        assert client.ask("POST", "/v1/sessions/alpha/entries", json=entry).status == 201
    token = client.ask("PUT", "/v1/leases/job", json={"owner": "w1", "ttl": 600}).json()["token"]

    assert raftctl(cluster, "fork alpha beta --through 0").status == 0
    sessions = raftctl(cluster, "sessions").output
    assert "alpha    2        h2 " in sessions and "alpha through 0" in sessions
    assert "x = 2" in raftctl(cluster, "log alpha --limit 1").output
    assert raftctl(cluster, "log nobody").status == 2
    assert raftctl(cluster, "tag h2 kind=best old=").output == "kind=best\n"
    assert "h2" in raftctl(cluster, "heaps --tag kind=best").output
    assert f"job    w1     {token:d}" in raftctl(cluster, "leases").output
    assert raftctl(cluster, f"release job {token}").status == 0
    assert raftctl(cluster, f"release job {token}").status == 1


def test_a_load_of_reads_and_puts_is_told_apart(started_cluster):
    bench = raftctl(started_cluster(count=1), "bench --count 400 --reads 75 --rate 2000 --connections 4 --output json")
    report = json.loads(bench.output)
    assert (report["reads"]["answered"], report["puts"]["answered"]) == (300, 100)
