"""Three nodes that elect, replicate and forward."""

from contextlib import closing
from signal import SIGCONT

import pytest
from testbed.support.callers import api, peer, refusal
from testbed.support.commands import output_of, run
from testbed.support.nodes import pause, put_without_majority, roles, start
from testbed.support.streams import Reader
from testbed.support.waiting import eventually, wait_logged, wait_status, wait_voters


@pytest.mark.smoke
def test_any_node_takes_any_request(cluster):
    for number, node in enumerate(cluster.nodes):
        assert api(node).put(f"key{number}", f"through {node.node_id}").status == 201
    for node in cluster.nodes:
        for number, writer in enumerate(cluster.nodes):
            assert api(node).get(f"key{number}").text == f"through {writer.node_id}"
    cluster.wait_caught_up()

    def with_one_leader():
        statuses = [node.get("/raft/status").json() for node in cluster.nodes]
        return [status["role"] for status in statuses].count("Leader") == 1 and statuses

    statuses = eventually("exactly one leader", with_one_leader)
    assert len({status["cluster_id"] for status in statuses}) == 1
    assert all(len(status["peers"]) == 2 for status in statuses)
    for node in cluster.nodes:
        assert api(node).get("key0", stale=True).text == "through node1"


def test_nameless_peers_learn_each_other(started_cluster):
    cluster = started_cluster(is_nameless=True)
    api(cluster.nodes[0]).put("key", "value")
    for node in cluster.nodes:
        wait_status(node, "to know all names", lambda s: sorted(s["peer_addrs"]) == ["node1", "node2", "node3"])
    cluster.wait_leader().kill()
    assert api(cluster.running[0]).get("key").text == "value"


@pytest.mark.smoke
def test_a_killed_leader_loses_nothing(cluster):
    old = cluster.wait_leader()
    for number in range(100):
        assert api(old).put(f"key{number}", f"value {number}").status == 201
    old.kill()
    survivor = api(cluster.running[0])
    assert survivor.put("after", "the kill").status == 201
    for number in range(100):
        assert survivor.get(f"key{number}").text == f"value {number}"

    start(old)
    cluster.wait_ready()
    cluster.wait_caught_up()
    assert api(old).get("after", stale=True).text == "the kill"
    assert api(old).get("key99", stale=True).text == "value 99"


def test_a_wiped_node_is_told_the_cure(cluster):
    api(cluster.nodes[0]).put("key", "value")
    leader, (wiped, _) = roles(cluster)
    wiped.kill()
    wiped.wipe()
    wiped.start()
    cure = f"raftctl replace {wiped.node_id}"
    wait_logged(wiped, cure)
    assert f"knows {wiped.node_id} with another data directory: this one was wiped or replaced" in wiped.logged
    ready = api(wiped).ask("GET", "/readyz")
    assert ready.status == 503 and cure in ready.text
    assert peer(leader).change("replace", node_id=wiped.node_id).status == 200
    cluster.wait_ready()
    wait_voters(cluster, 3)
    assert api(wiped).get("key").text == "value"
    assert peer(leader).change("replace", node_id=wiped.node_id).status == 409


@pytest.mark.smoke
def test_without_a_quorum_writes_say_so(node_clock, cluster):
    api(cluster.nodes[0]).put("key", "old")
    leader, others, answer = put_without_majority(cluster, node_clock, "key", "unknown")
    client = api(leader)
    # It still thinks that it leads: what it appends now may yet be committed.
    assert refusal(answer) == (504, "outcome_unknown")

    with node_clock.at_speed(10):
        wait_status(leader, "to step down", lambda s: s["role"] != "Leader")
        refused = client.put("key", "refused")
        assert refused.status == 503 and "retry-after" in refused.headers
        for other in others:
            assert other.node_id in refused.text
        assert client.get("key").status == 503
    assert client.get("key", stale=True).text == "old"
    assert client.ask("GET", "/readyz").status == 503
    assert client.ask("GET", "/livez").status == 200

    for other in others:
        other.send_signal(SIGCONT)
    cluster.wait_ready()
    assert client.put("key", "new").status == 200
    assert api(others[0]).get("key").text == "new"


@pytest.mark.smoke
@pytest.mark.parametrize("role", ["leader", "follower"])
def test_a_node_that_is_cut_off_serves_only_stale_reads(node_clock, cluster, cleanup, role):
    leader, (follower, _) = roles(cluster)
    node = leader if role == "leader" else follower
    assert api(node).put("key", "old").status == 201
    # No timer has told the node of its isolation when the read arrives.
    with node_clock.slowed():
        assert api(node).get("key").text == "old"
        pause(*(other for other in cluster.nodes if other is not node))
        fresh = cleanup.enter_context(closing(Reader(api(node), "/v1/kv/key")))
        assert api(node).get("key", stale=True).text == "old"
    with node_clock.at_speed(10):
        assert fresh.response.status == 503


def test_sigterm_ends_with_zero(cluster):
    api(cluster.nodes[0]).put("key", "value")
    for node in cluster.nodes:
        assert node.stop() == 0
    cluster.start()
    assert api(cluster.nodes[2]).get("key").text == "value"


def test_raftctl_shows_every_member(cluster, programs):
    at = ["--endpoints", cluster.nodes[1].cluster_address]
    table = eventually("health", lambda: (shown := run(programs.raftctl, "status", *at)).status == 0 and shown.output)
    bench = output_of(programs.raftctl, "bench", *at, "--count", 500, "--connections", 8)
    verdict = [line for line in bench.splitlines() if "every acknowledged write is on " in line][-1]
    for node in cluster.nodes:
        assert f"\n{node.node_id} " in table
        assert node.node_id in verdict
