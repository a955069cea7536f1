"""What an operator sees of a cluster that is not well."""

import json
import time
from signal import SIGTERM

from support.callers import api
from support.commands import run
from support.nodes import roles, start
from support.waiting import eventually, wait_logged


def raftctl(cluster, words):
    return run(cluster.programs.raftctl, *words.split(), "--endpoints", cluster.endpoints)


def is_soon(condition):
    """Within 3 s on an idle machine. The limit is a number of attempts, which a busy machine slows down as well."""
    return any(condition() or time.sleep(0.1) for _ in range(25))


def test_every_loss_is_named_at_once_and_mended(cluster):
    assert raftctl(cluster, "health").status == 0
    healthy = raftctl(cluster, "status")
    assert healthy.status == 0 and healthy.output.startswith("Healthy. Tolerates the loss of 1 node.\n")

    leader, (lost, survivor) = roles(cluster)
    lost.kill()
    news = f"{lost.node_id} is unreachable. Writes continue"
    assert is_soon(lambda: news in raftctl(cluster, "health").output)
    degraded = raftctl(cluster, "status")
    assert degraded.status == 1
    assert f"Restart it; if its disk is lost, run raftctl replace {lost.node_id}\n" in degraded.output
    assert f'raftd_peer_reachable{{peer="{lost.node_id}"}} 0' in api(leader).ask("GET", "/metrics").text
    wait_logged(leader, f"{news}; one more failure will stop them.")

    def is_critical():
        status, output = raftctl(cluster, "health")
        return status == 2 and output.startswith("CRITICAL") and "has no leader" in output

    leader.kill()
    assert is_soon(is_critical)
    assert raftctl(cluster, "status").status == 69
    assert "\nraftd_raft_has_leader 0\n" in api(survivor).ask("GET", "/metrics").text
    wait_logged(survivor, " has no leader")

    start(leader, lost)
    eventually("the cluster to be well again", lambda: raftctl(cluster, "health").status == 0)
    assert "has no leader" in raftctl(cluster, "events").output


def test_nobody_answers_is_unknown(new_cluster):
    status, output = raftctl(new_cluster(), "health --timeout 1")
    assert status == 3 and output.startswith("UNKNOWN: ")


def test_a_node_that_stops_lets_balancers_notice(started_cluster):
    (node,) = started_cluster("--drain-wait=600000", count=1).nodes
    node.send_signal(SIGTERM)
    eventually("readiness to end", lambda: api(node).ask("GET", "/readyz").status == 503)
    assert api(node).put("key", "value").status == 201
    # A second signal ends the wait, in order.
    assert node.stop() == 0


def test_sessions_heaps_and_leases_are_shown(cluster):
    client = api(cluster.nodes[0])
    for entry in [{"output_heap": "h1", "code": "x = 1"}, {"input_heap": "h1", "output_heap": "h2", "code": "x = 2"}]:
        assert client.ask("POST", "/v1/sessions/alpha/entries", json=entry).status == 201
    token = client.ask("PUT", "/v1/leases/job", json={"owner": "w1", "ttl": 60}).json()["token"]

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
