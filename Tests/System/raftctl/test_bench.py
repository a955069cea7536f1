"""raftctl bench: where its load goes, and which keys it leaves."""

import json
import signal
import subprocess

import pytest
from testbed.ports import free_ports
from testbed.support.callers import api
from testbed.support.commands import output_of, run
from testbed.support.nodes import pause
from testbed.support.waiting import eventually


@pytest.fixture
def bench(programs):
    """Returns the command for a node."""
    return lambda node, *words: [programs.raftctl, "bench", "--endpoints", node.url, "--timeout=60", *words]


def stored(node):
    return {entry["key"]: entry["value"] for entry in api(node).ask("GET", "/v1/kv?limit=1000").json()["entries"]}


def test_a_run_reports_its_keys_and_cleanup_deletes_only_those(bench, started_node, random):
    node = started_node("--max-value-size=1KiB")
    others = {f"bench/{random.randrange(300):08}": random.choice(["mine", "", "0" * 24]) for _ in range(10)}
    others |= dict.fromkeys(["bench/results", "bench/7", "bench/+0000007", "bench/00000007/x"], "0" * 20 + "....")
    for key, value in others.items():
        assert api(node).put(key, value).status == 201

    for _ in range(3):
        report = output_of(*bench(node, "--count", random.randint(2, 300), "--keys", random.randint(2, 300)))
        now = stored(node)
        left = sorted(now.keys() - others.keys())
        assert others.items() <= now.items()
        assert f"{len(left)} left, {left[0]} to {left[-1]}" in report
        if random.random() < 0.5:
            assert output_of(*bench(node, "--cleanup", "--count=0")) == f"{len(left)} keys deleted\n"
            assert stored(node) == others
    report = json.loads(output_of(*bench(node, "--cleanup", "--count=300", "--output=json", "--timeline")))
    assert (report["keys_left"], report["keys_deleted"], report["checked"]) == (0, 300, ["node1"])
    assert sum(report["timeline"]) == 300
    assert stored(node) == others


def test_the_backlog_counts_the_requests_that_are_due_and_have_not_succeeded(bench, node):
    flags = ["--rate=1000000", "--duration=1", "--connections=2", "--timeline", "--cleanup", "--output=json"]
    report = json.loads(subprocess.check_output(bench(node, *flags)))
    successes = [100_000 * number - backlog for number, backlog in enumerate(report["backlog"], 1)]
    assert len(successes) == 10 and successes == sorted(successes)
    # One request on each connection ends after the last sample.
    assert 0 <= report["acknowledged"] - successes[-1] <= 2


def test_the_mixed_workload_has_four_reads_for_each_put(bench, node):
    report = json.loads(subprocess.check_output(bench(node, "--workload=mixed", "--count=101", "--output=json")))
    assert [report[kind]["answered"] for kind in ("puts", "reads", "operations")] == [21, 80, 101]


def test_cleanup_follows_a_signal(bench, node, spawn):
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        command = spawn("env", "--default-signal", *bench(node, "--cleanup", "--rate=200", "--duration=10m"))
        eventually("the first keys", lambda: stored(node))
        command.process.send_signal(number)
        assert command.wait() == -number
        assert "none left" in command.output and "every acknowledged write" not in command.output
        assert stored(node) == {}


@pytest.mark.parametrize("earlier", [1, 200])
def test_a_run_that_fills_the_cluster_fails_and_frees_it(bench, started_node, earlier):
    node = started_node("--max-state-size=4MiB")
    output_of(*bench(node, "--count", earlier))
    status, output = run(*bench(node, "--duration=10m", "--connections=4", "--value-size=100000"))
    assert status == 1 and "the cluster is full" in output
    left = stored(node)
    assert {len(value) for value in left.values()} == ({256} if earlier == 200 else set())
    assert f"{len(left) or 'none'} left" in output
    eventually("free space", lambda: api(node).put("document", "x" * 500_000).status == 201)


def test_a_run_without_a_successful_put_fails(bench, started_node):
    status, output = run(*bench(started_node("--max-value-size=1KiB"), "--count=6", "--reads=50", "--value-size=2000"))
    assert status == 1 and "no put succeeded" in output


@pytest.mark.extended
def test_a_run_of_a_given_count_ends_when_the_cluster_hangs(bench, node, spawn):
    command = spawn(*bench(node, "--count=1000000", "--rate=100", "--skip-check", "--output=json"))
    eventually("the first keys", lambda: stored(node))
    pause(node)
    assert command.wait(90) == 1
    assert "no request succeeded for 30 s" in command.output and '"stopped":"failing"' in command.output


def test_a_dead_endpoint_is_not_a_member_to_check(bench, node):
    (port,) = free_ports(1)
    assert "every acknowledged write is on node1" in output_of(
        *bench(node, "--count=5", f"--endpoints=127.0.0.1:{port}")
    )


@pytest.mark.extended
def test_members_that_share_an_address_get_load_there(bench, new_cluster):
    cluster = new_cluster()
    first = cluster.nodes[0]
    for node in cluster.nodes:
        node.arguments += ["--advertise-client-urls", first.url]
    cluster.start(timeout=60)
    command = bench(first, "--count=30", "--connections=6", "--skip-check", "--output=json")
    assert sorted(json.loads(subprocess.check_output(command))["loaded"]) == ["node1", "node2", "node3"]


def requests_served(node):
    lines = node.get("/metrics").text.splitlines()
    return sum(int(line.split()[-1]) for line in lines if line.startswith("raftd_http_responses_total"))


def test_a_low_rate_reaches_every_node(bench, cluster):
    before = [requests_served(node) for node in cluster.nodes]
    command = bench(cluster.nodes[0], "--count=90", "--connections=90", "--rate=60", "--output=json")
    assert sorted(json.loads(subprocess.check_output(command))["loaded"]) == ["node1", "node2", "node3"]
    assert all(requests_served(node) - count >= 30 for node, count in zip(cluster.nodes, before, strict=True))
