"""The load test on one of three machines, whose nodes serve clients only on loopback."""

import json
import signal

import pytest
from testbed.members import expect
from testbed.programs import REPOSITORY
from testbed.support.callers import peer
from testbed.support.commands import output_of
from testbed.support.nodes import STEADY, start
from testbed.support.waiting import eventually

pytestmark = [pytest.mark.root, pytest.mark.extended, pytest.mark.debian("iproute2")]


def status(node):
    return peer(node).ask("GET", "/raft/status").json()


@pytest.mark.parametrize(("workload", "has_one_port"), [("puts", True), ("sessions", False)])
def test_the_local_node_is_loaded_and_the_others_are_verified_by_hash(
    programs, linked_cluster, tmp_path, monkeypatch, workload, has_one_port
):
    nodes = linked_cluster(*STEADY).nodes
    for number, node in enumerate(nodes):
        node.arguments.remove(f"--http-host={node.site.host}")
        node.arguments.remove(f"--cluster-host={node.site.host}")
        if not has_one_port:
            node.arguments.remove(f"--http-port={node.client_port}")
            node.arguments.append(f"--http-port={node.client_port + number}")
    start(*nodes)

    eventually("all client addresses", lambda: all(len(status(node)["client_addrs"]) == 3 for node in nodes))
    here = next(node for node in nodes if status(node)["role"] == "Follower")
    others = [node.node_id for node in nodes if node is not here]
    monkeypatch.setenv("RAFTD_BIN_DIR", str(programs.raftctl.parent))
    flags = [f"--endpoints=127.0.0.1:{here.cluster_port}", f"--workload={workload}", f"--output-dir={tmp_path}"]
    flags += ["--from=50", "--steps=2", "--duration=1", "--connections=6"]
    output = output_of(*here.site.launcher, REPOSITORY / "scripts/loadtest", *flags, seconds=300)

    (file,) = tmp_path.glob("loadtest-*.json")
    results = json.loads(file.read_text())
    assert len(results["steps"]) == 2 and results["verified_writes"] > 0 and "warning" not in output
    for step in results["steps"]:
        assert (step["loaded"], step["checked_by_hash"]) == ([here.node_id], others)
        assert step["checked"] == ["node1", "node2", "node3"]
    finding = f"Sent the load to {here.node_id}. Verified {', '.join(others)} by comparing state hashes"
    assert finding in output and finding in file.with_suffix(".html").read_text()


def test_the_check_follows_a_join_and_a_leave_of_other_machines(programs, linked_cluster, spawn):
    here, leaving, joining = nodes = linked_cluster(*STEADY, founders=2).nodes
    for node in nodes:
        node.arguments.remove(f"--http-host={node.site.host}")
    start(*nodes)
    eventually("both client addresses", lambda: len(status(here)["client_addrs"]) == 2)
    index = status(here)["commit_index"]
    flags = [f"--endpoints={here.cluster_address}", "--rate=50", "--duration=10m", "--connections=6", "--output=json"]
    bench = spawn(*here.site.launcher, programs.raftctl, "bench", *flags)
    eventually("the load", lambda: status(here)["commit_index"] > index + 20)
    expect(peer(here).change("join", node_id="node3", addr=joining.cluster_address), "the join")
    eventually("three voters", lambda: len(status(here)["peers"]) == 2 and not status(here)["learners"])
    expect(peer(here).change("leave", node_id=leaving.node_id), "the leave")
    bench.process.send_signal(signal.SIGUSR1)

    assert bench.wait(150) == 0, bench.output
    (report,) = (json.loads(line) for line in bench.output.splitlines() if line.startswith("{"))
    assert (report["loaded"], report["checked"], report["checked_by_hash"]) == (
        ["node1"],
        ["node1", "node3"],
        ["node3"],
    )
    assert report["skipped"] == ["node2 (it has left the cluster)"]
