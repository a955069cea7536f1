"""scripts/loadtest reports what it has measured, and leaves nothing behind."""

import json
import os
import re
from contextlib import suppress
from pathlib import Path
from signal import SIGHUP, SIGINT, SIGTERM

import pytest
from load_test.failover import Kill
from load_test.steps import seconds
from testbed import manual
from testbed.ports import free_ports
from testbed.programs import REPOSITORY
from testbed.support.callers import api
from testbed.support.commands import output_of, run
from testbed.support.nodes import STEADY, roles
from testbed.support.secure import secure_cluster
from testbed.support.waiting import eventually

SCRIPT = REPOSITORY / "scripts/loadtest"
SHORT = ["--from=100", "--steps=1", "--duration=1", "--connections=6"]
NODES = ["node1", "node2", "node3"]
UNITS = {"puts": "puts/s", "mixed": "requests/s", "sessions": "turns/s"}


@pytest.fixture(autouse=True)
def folder(programs, tmp_path, monkeypatch):
    """The script's working directory."""
    folder = tmp_path / "run"
    folder.mkdir()
    monkeypatch.chdir(folder)
    monkeypatch.setenv("RAFTD_BIN_DIR", str(programs.raftd.parent))
    monkeypatch.setenv("RAFTD_ELECTION_TIMEOUT_MIN", "3000")
    monkeypatch.setenv("RAFTD_ELECTION_TIMEOUT_MAX", "3500")
    return folder


def load(*flags):
    return run(SCRIPT, *SHORT, *flags, seconds=300)


def written():
    """The results and the report."""
    (file,) = Path().glob("loadtest-*.json")
    return json.loads(file.read_text()), file.with_suffix(".html").read_text()


def charts(report):
    return re.findall(r'<svg [^>]*aria-label="([\w ]+)"', report)


def keys(node, token=None):
    """Also the names of session logs and tagged heaps."""
    found = [entry["key"] for entry in api(node, token).ask("GET", "/v1/kv").json()["entries"]]
    found += api(node, token).ask("GET", "/v1/sessions").json()["sessions"]
    return found + [item["heap"] for item in api(node, token).ask("GET", "/v1/heaps").json()["results"]]


def data_folder(output):
    return Path(re.search(r"three nodes in (\S+)\. ", output)[1])


def assert_own_nodes_are_gone(output):
    assert not data_folder(output).exists()
    for command in Path("/proc").glob("[0-9]*/cmdline"):
        with suppress(OSError):
            assert bytes(data_folder(output)) not in command.read_bytes()


def test_a_running_cluster_is_verified_and_keeps_only_its_own_keys(member):
    api(member).put("bench/00000001", "mine")
    status, output = load("--endpoints", member.cluster_address, "--steps=2")
    assert status == 0, output
    results, report = written()
    assert [step["rate"] for step in results["steps"]] == [100, 200]
    assert 0 < results["verified_writes"] <= sum(step["keys_deleted"] for step in results["steps"])
    assert f"Verified all {results['verified_writes']} acknowledged writes on node1" in output
    assert charts(report) == ["Throughput", "Latency", "Writes over time", "Latency over time"]
    assert not re.search(r"<script|src=|href=|url\(", report)
    assert keys(member) == ["bench/00000001"] and api(member).get("bench/00000001").text == "mine"


@pytest.mark.parametrize(("workload", "write"), [("mixed", "puts"), ("sessions", "appends")])
def test_another_workload_has_reads_and_its_own_unit(member, workload, write):
    status, output = load("--endpoints", member.cluster_address, f"--workload={workload}", "--max-p99=0.001")
    assert status == 0, output
    results, report = written()
    (step,) = results["steps"]
    assert results["workload"] == workload and results["verified_writes"] == step[write]["answered"] > 0
    assert step["reads"]["answered"] > 0 and f"offered load, {UNITS[workload]}" in report
    assert results["objective_per_second"] is None and "No step met the objective, a p99 of 0.001 ms" in output
    assert keys(member) == []


@pytest.mark.extended
def test_own_nodes_saturate_and_ignore_the_cluster_of_the_shell(member, monkeypatch):
    monkeypatch.setenv("RAFTD_JOIN", member.cluster_address)
    monkeypatch.setenv("RAFTCTL_ENDPOINTS", member.cluster_address)
    monkeypatch.setenv("RAFTCTL_CA", "absent.pem")
    status, output = load("--from=500000", "--steps=3", "--connections=3")
    assert status == 0, output
    results, _ = written()
    assert [(sorted(step["loaded"]), sorted(step["checked"])) for step in results["steps"]] == 3 * [(NODES, NODES)]
    assert [step["rate"] for step in results["steps"]][1:] == [500_000, 1_000_000]
    assert results["saturation_per_second"] == max(step["puts"]["per_second"] for step in results["steps"])
    assert results["sustained_per_second"] in (None, results["steps"][0]["rate"]) and "Saturates at" in output
    assert results["steps"][0]["rate"] < 500_000 and "Raise --steps" in output
    assert member.status()["peers"] == []
    assert_own_nodes_are_gone(output)


@pytest.mark.extended
@pytest.mark.parametrize("workload", UNITS)
def test_a_killed_leader_shows_as_a_gap(workload):
    status, output = load("--kill-leader", "--duration=5", f"--workload={workload}")
    assert status == 0, output
    results, report = written()
    failover = results["failover"]
    assert sorted([failover["killed"], *failover["loaded"]]) == sorted(failover["checked"]) == NODES
    assert failover["leader_changes"] >= 1 and failover["missing"] == 0
    assert charts(report)[-1] == "Failover" and f"longest gap: {failover['longest_gap_ms']:,.0f} ms" in report
    start, length = failover["kill_gap_at_ms"], failover["kill_gap_ms"]
    assert 0 < length <= failover["longest_gap_ms"]
    assert failover["killed_at_ms"] < start + length and start < failover["restarted_at_ms"]
    # Both processes use the same clock: a third of the puts were due before the kill.
    assert 1600 < failover["killed_at_ms"] < 1000 * failover["seconds"]
    assert f"Failover: {length:,.0f} ms" in output and f"failover: {length:,.0f} ms" in report
    assert f">{failover['killed']} killed<" in report and ">restarted<" in report
    assert_own_nodes_are_gone(output)


@pytest.mark.extended
@pytest.mark.parametrize("flags", ["--workload=puts", "--workload=mixed", "--workload=sessions --kill-leader"])
def test_a_resize_costs_no_request_and_is_verified_on_the_new_members(flags):
    status, output = load("--join-leave", "--duration=3", *flags.split())
    assert status == 0, output
    results, report = written()
    resize = results["resize"]
    changes = resize["changes"]
    kinds = [(change["action"], change["was_leader"]) for change in changes]
    assert kinds == [("join", False), ("join", False), ("leave", False), ("leave", True)]
    joined, removed = ({change["node"] for change in pair} for pair in (changes[:2], changes[2:]))
    assert joined == {"node4", "node5"} and set(resize["checked"]) == {*NODES, *joined} - removed
    assert {reason.split()[0] for reason in resize["skipped"]} == removed and "node4" in resize["loaded"]
    assert resize["errors"] == {} and resize["missing"] == 0 and "Failed requests: 0. Retries" in output
    assert sum(part["retried"] for part in [resize["baseline"], *changes]) == sum(resize["retries"].values())
    assert max(part["longest_gap_ms"] for part in [resize["baseline"], *changes]) == resize["longest_gap_ms"]
    for change in changes:
        name = f"{change['action']} {change['node']}{' (leader)' * change['was_leader']}"
        cells = [f"{change['duration_ms']:.0f}", f"{change['longest_gap_ms']:.0f}", f"{change['p99_ms']:.1f}"]
        assert " ".join([name, *cells]) in " ".join(output.split())
        assert f">{name}</td><td>{'</td><td>'.join(cells)}<" in report
        assert 0 < change["requested_at_ms"] < change["requested_at_ms"] + change["duration_ms"]
        assert change["requested_at_ms"] + change["duration_ms"] < 1000 * resize["seconds"]
    assert "Resize" in charts(report) and ">node4 joins<" in report and ">leader leaves<" in report

    steps = [*results["steps"], resize, *filter(None, [results["failover"]])]
    assert len(steps) == 2 + ("--kill-leader" in flags) and not any("intervals" in step for step in steps)
    assert results["verified_writes"] == sum(step["acknowledged"] for step in steps)
    assert f"on node1, node2, node3, then on {', '.join(sorted(resize['checked']))}, and" in output
    assert_own_nodes_are_gone(output)


def wrapped(programs, tmp_path, monkeypatch, name, commands):
    """Makes the script run these commands of bash before the binary `name`."""
    folder = tmp_path / "bin"
    folder.mkdir()
    for binary in (programs.raftd, programs.raftctl):
        (folder / binary.name).write_text(f'#!/bin/bash\n{commands * (binary.name == name)}\nexec "{binary}" "$@"\n')
        (folder / binary.name).chmod(0o755)
    monkeypatch.setenv("RAFTD_BIN_DIR", str(folder))


@pytest.mark.extended
def test_a_rejected_change_fails_the_test(programs, tmp_path, monkeypatch):
    wrapped(programs, tmp_path, monkeypatch, "raftd", 'set -- "${@/--node-id=node5/--node-id=other}"')
    status, output = load("--join-leave")
    assert status == 1 and "POST /raft/join of node5 failed: 409" in output and "Verified" not in output, output
    results, _ = written()
    assert results["resize"] is None and results["failed_step"]["missing"] == 0
    assert_own_nodes_are_gone(output)


def test_longer_gaps_before_and_after_are_not_the_failover(random):
    for _ in range(200):
        # In milliseconds. Committed puts are acknowledged shortly after the kill at 1,000.
        start, length = 1000 + random.randint(-3, 3), random.randint(10, 400)
        restart = start + length + random.randint(-5, 50)
        before, after = random.randint(0, 490), restart + random.randint(6, 3000)
        gaps = [(before, before + 500), (start - 5, start), (start, start + length), (after, after + 500)]
        kill = Kill.locate("node1", 10**9, restart * 10**6, [[10**6 * at for at in gap] for gap in gaps])
        assert (kill.kill_gap_at_ms, kill.kill_gap_ms) == (start, length)


@pytest.mark.extended
def test_removed_nodes_are_skipped_and_urls_may_end_in_a_slash(steady_cluster):
    leader, (first, second) = roles(steady_cluster)
    assert leader.administer("/raft/leave", {"node_id": first.node_id}).status == 200
    eventually("the removal", lambda: first.status()["removed"])
    # Only the first removed node still lists this one.
    assert leader.administer("/raft/leave", {"node_id": second.node_id}).status == 200
    second.stop()
    status, output = load("--endpoints", f"{first.url}/,http://{leader.cluster_address}/")
    assert status == 0, output
    assert written()[0]["steps"][0]["checked"] == [leader.node_id]


@pytest.mark.extended
@pytest.mark.parametrize("signal", [SIGINT, SIGTERM, SIGHUP])
@pytest.mark.parametrize("workload", ["puts", "sessions"])
def test_a_signal_leaves_no_keys(member, spawn, signal, workload):
    flags = [*SHORT, f"--workload={workload}", "--duration=600", "--endpoints", member.cluster_address]
    script = spawn("env", "--default-signal", SCRIPT, *flags)
    eventually("the load to begin", lambda: keys(member))
    os.killpg(script.process.pid, signal)
    assert script.wait() == 128 + signal, script.output
    assert keys(member) == []
    assert written()[0]["problems"] == [f"Interrupted at 100 {UNITS[workload]}."] and "Verified" not in script.output


@pytest.mark.extended
@pytest.mark.parametrize("moment", ["pass --endpoints", "Killing the leader", "Growing"])
def test_control_c_leaves_no_process_and_no_data(spawn, moment):
    script = spawn(SCRIPT, *SHORT, "--join-leave" if moment == "Growing" else "--kill-leader", "--duration=5")
    script.wait_for(moment)
    os.killpg(script.process.pid, SIGINT)
    assert script.wait() == 130, script.output
    assert_own_nodes_are_gone(script.output)


@pytest.mark.extended
def test_a_full_cluster_fails_the_test_and_accepts_writes_again(started_cluster):
    (node,) = started_cluster("--max-state-size=16MiB", *STEADY, count=1).nodes
    status, output = load("--endpoints", node.cluster_address, "--value-size=500000", "--duration=200")
    assert status == 1 and "became full" in output and "Saturates" not in output, output
    assert "became full" in written()[1]
    assert keys(node) == []
    eventually("free space", lambda: api(node).put("document", "x" * 600_000).status == 201)


@pytest.mark.extended
def test_an_unverified_node_fails_the_test(steady_cluster):
    leader, (down, _) = roles(steady_cluster)
    down.kill()
    status, output = load("--endpoints", leader.cluster_address)
    assert status == 1 and "Verified" not in output, output
    results, report = written()
    assert re.search(f"Not verified: [^<]*{down.node_id}", report)
    assert results["verified_writes"] == 0 and keys(leader) == []


@pytest.mark.extended
@pytest.mark.parametrize("workload", UNITS)
def test_a_secured_cluster_needs_the_variables_of_raftctl(programs, tmp_path, monkeypatch, workload):
    with secure_cluster(programs, tmp_path) as secure:
        monkeypatch.setenv("RAFTCTL_CA", str(secure.authority.file))
        status, output = load("--endpoints", secure.cluster.endpoints, f"--workload={workload}")
        assert status != 0 and "token" in output, output
        monkeypatch.setenv("RAFTCTL_TOKEN", secure.token)
        status, output = load("--endpoints", secure.cluster.endpoints, f"--workload={workload}")
        assert status == 0 and "on node1, node2, node3" in output, output
        assert secure.token not in f"{output}{written()}"
        assert keys(secure.cluster.wait_leader(), secure.token) == []


@pytest.mark.extended
def test_the_flags_that_raftctl_advises_exist(programs, tmp_path):
    with secure_cluster(programs, tmp_path) as secure:
        token = tmp_path / "the token"
        token.touch(0o600)
        token.write_text(secure.token)
        flags = ["--endpoints", f"https://{secure.cluster.nodes[0].cluster_address}", "--timeout=3s"]
        for flag, value in [("--ca", secure.authority.file), ("--token-file", token)]:
            status, output = load(*flags)
            assert status != 0 and f"with {flag}" in output, output
            flags += [flag, value]
        status, output = load(*flags, "--timeout=1m")
        assert status == 0 and "on node1, node2, node3" in output, output


def test_the_spellings_of_raftctl_work(member):
    status, output = load(
        "--e", member.cluster_address, "--duration=1s1ms", "--insecure", "--connections=2", "--steps=1"
    )
    assert status == 0, output
    assert (written()[0]["duration"], written()[0]["connections"]) == (2, 2)
    assert [seconds(text) for text in ("7", "7s", "2m", "1h30m", "1d", "1000ms")] == [7, 7, 120, 5400, 86_400, 1]


@pytest.mark.extended
def test_an_unreachable_cluster_gets_no_report(folder):
    address = f"127.0.0.1:{free_ports(1)[0]}"
    status, output = load("--endpoints", address)
    assert status == 69 and list(folder.iterdir()) == [], output


@pytest.mark.extended
@pytest.mark.parametrize(
    "flags",
    [
        "--from=0",
        "--from=6000000 --duration=2",
        "--steps=0",
        "--duration=0",
        "--duration=soon",
        "--duration=1.5s",
        "--duration=1m30",
        "--duration=2d",
        "--timeout=2h",
        "--token-file=token",
        "--ca=ca.pem",
        "--insecure",
        "--connections=-1",
        "--value-size=23",
        "--workload=heaps",
        "--reads=100",
        "--reads=50 --workload=sessions",
        "--sessions=5",
        "--max-p99=0",
        "--max-p99=nan",
        "--endpoints=",
        "--kill-leader --endpoints=127.0.0.1:0",
        "--join-leave --endpoints=127.0.0.1:0",
        "--output-dir=/dev/null/results",
    ],
)
def test_bad_arguments_are_named(folder, flags):
    status, output = load(*flags.split())
    assert status == 64 and re.match(r"[\w-]+", flags)[0] in output.splitlines()[-1], output
    assert list(folder.iterdir()) == []


@pytest.mark.extended
def test_the_guide_deletes_its_keys(programs, member, monkeypatch):
    monkeypatch.setenv("PATH", str(programs.raftctl.parent), prepend=os.pathsep)
    monkeypatch.setenv("RAFTCTL_ENDPOINTS", member.cluster_address)
    workload, cleanup = (each for each in manual.blocks("docs/operations/load-testing.md") if "raftctl bench" in each)
    for command in (cleanup, workload):
        output_of("bash", "-c", command)
        assert keys(member) == []
