"""The report of a running cluster shows the load over time, with the cluster's events and the errors."""

import json
import re
import signal
from dataclasses import replace
from datetime import datetime, timedelta

import pytest
from load_test.history import History
from load_test.steps import Step, Trace
from testbed.members import expect
from testbed.programs import REPOSITORY
from testbed.support.callers import api
from testbed.support.nodes import STEADY, roles, start
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import eventually, wait_status

from .relay import Relay


class LoadTest:
    def __init__(self, spawn, folder):
        self._spawn = spawn
        self._folder = folder

    def begin(self, node, *flags):
        flags = ["--from=50", "--steps=1", "--duration=1", "--connections=6", f"--output-dir={self._folder}", *flags]
        script = REPOSITORY / "scripts/loadtest"
        self.script = self._spawn("env", "--default-signal", script, f"--endpoints={node.cluster_address}", *flags)

    def finish(self, status=0):
        """The results and the report."""
        assert self.script.wait(300) == status, self.script.output
        (file,) = self._folder.glob("loadtest-*.json")
        return json.loads(file.read_text()), file.with_suffix(".html").read_text()


@pytest.fixture
def load(programs, spawn, tmp_path, monkeypatch):
    monkeypatch.setenv("RAFTD_BIN_DIR", str(programs.raftctl.parent))
    return LoadTest(spawn, tmp_path)


def wait_writes(node, count):
    index = node.status()["commit_index"] + count
    wait_status(node, "to commit more of the load", lambda status: status["commit_index"] >= index)


@pytest.mark.extended
def test_a_join_a_leave_and_an_election_are_marked(load, new_cluster):
    cluster = new_cluster(*STEADY, count=4, founders=3)
    cluster.start(cluster.nodes[:3], timeout=60)
    leader, (follower, _) = roles(cluster)
    spare = cluster.nodes[3]
    load.begin(leader, "--duration=10m")
    wait_writes(follower, 50)
    start(spare)
    before = datetime.now().astimezone()
    expect(leader.administer("/raft/join", {"node_id": "node4", "addr": spare.cluster_address}, 60), "the join")
    wait_status(spare, "to vote", lambda status: len(status["peer_addrs"]) > 1 and not status["learners"])
    after = datetime.now().astimezone()
    expect(leader.administer("/raft/leave", {"node_id": leader.node_id}, 60), "the leave")
    wait_writes(follower, 50)
    leader.kill()
    successor = cluster.wait_leader()
    load.script.process.send_signal(signal.SIGINT)

    results, report = load.finish(130)
    history = results["history"]
    added, removed, elected = (
        [event for event in history["events"] if event["kind"] == kind] for kind in ("added", "removed", "elected")
    )
    assert [event["member"] for event in added + removed] == ["node4", leader.node_id]
    assert elected[-1]["member"] == successor.node_id and added[0]["at_ms"] < removed[0]["at_ms"]
    joined = datetime.fromisoformat(history["began"]) + timedelta(milliseconds=added[0]["at_ms"])
    assert before - timedelta(seconds=1) < joined < after + timedelta(seconds=1)
    for label in ("node4 joins", f"{leader.node_id} leaves", f"{successor.node_id} elected"):
        assert report.count(f">{label}</text>") >= 2, label
    assert all(f">{event['message']}<" in report for event in history["events"])
    assert sum(error["count"] for error in history["errors"]) == sum(results["failed_step"]["errors"].values())
    assert "Joins during the test: 1. Leaves: 1. Elections: " in load.script.output


@pytest.mark.extended
def test_later_steps_survive_the_node_in_endpoints(load, steady_cluster):
    leader, (given, other) = roles(steady_cluster)
    load.begin(given, "--steps=100", "--from=1", "--duration=3")
    load.script.wait_for(" steady")
    expect(leader.administer("/raft/leave", {"node_id": given.node_id}, 60), "the leave")
    given.kill()
    # The second step may have begun before the kill, but not the third.
    load.script.wait_for("\n           4 ")
    load.script.process.send_signal(signal.SIGINT)
    results, _ = load.finish(130)
    third = next(step for step in results["steps"] if step["rate"] == 4)
    assert third["checked"] == sorted([leader.node_id, other.node_id])


def test_each_error_has_its_time_node_and_cause(load, new_cluster, cleanup):
    """The fifth put of each step fails. The timeline comes from a node whose clock is an hour ahead."""
    cause = "<b>too busy</b>"

    def respond(method, target, body, forward):
        response = forward(body)
        if method == "PUT" and target.endswith("00000004"):
            return replace(response, status=503, body=json.dumps({"code": "overloaded", "error": cause}).encode())
        if target != "/v1/cluster/timeline":
            return response
        time = response.json()["time"] + 3_600_000
        marks = [{"id": "added-9", "time": time + 1000, "kind": "added", "member": "<i>", "message": "added <i>"}]
        marks += [{"id": "added-8", "time": time - 1_800_000, "kind": "added", "member": "old", "message": "earlier"}]
        return replace(response, body=json.dumps({"time": time, "marks": marks}).encode())

    cluster = new_cluster("--peers", "", count=1)
    (node,) = cluster.nodes
    node.arguments += ["--advertise-client-urls", Relay(cleanup, node, respond).url]
    cluster.start(timeout=60)
    load.begin(node, "--steps=2")

    results, report = load.finish()
    history = results["history"]
    assert [step["rate"] for step in history["steps"]] == [50, 100] and history["steps"][0]["at_ms"] == 0
    for error, step in zip(history["errors"], history["steps"], strict=True):
        assert (error["count"], error["node"], error["kind"], error["cause"]) == (1, "node1", "503 overloaded", cause)
        (seconds,) = (each["seconds"] for each in results["steps"] if each["rate"] == step["rate"])
        assert 4000 / step["rate"] <= error["at_ms"] - step["at_ms"] <= 1000 * seconds
        assert f"<td>{error['at_ms'] / 1000:.2f}</td>" in report
    assert [event["id"] for event in history["events"]] == ["added-9"] and history["events"][0]["at_ms"] < 1_800_000
    assert report.count("&lt;b&gt;too busy") == 2 and "&lt;i&gt; joins" in report and not re.search("<[bi]>", report)
    assert "Failed requests: 2, the first after " in load.script.output


@pytest.mark.extended
def test_a_token_that_cannot_read_the_timeline_costs_only_the_events(load, member, monkeypatch):
    token = new_caller(require_tokens(member), "bench", read=["kv/bench/*"], write=["kv/bench/*"]).access.token
    eventually("the token", lambda: api(member, token).get("bench/absent").status == 404)
    monkeypatch.setenv("RAFTCTL_TOKEN", token)
    load.begin(member)
    results, report = load.finish()
    assert "denied permission" in results["history"]["events_error"] and "Writes over time" in report
    assert "elections may be missing from the report" in report and "Verified all" in report


def test_the_timelines_of_the_steps_are_merged():
    def step(start_ms, *marks):
        names = ("at_ms", "id", "kind", "member")
        marks = [dict(zip(names, (at - start_ms, *rest), strict=True), message="") for at, *rest in marks]
        return Step({}, Trace(10**12 + start_ms * 10**6, history={"marks": marks}))

    old, joined = (-5, "elected-1", "elected", "a"), (100, "added-4", "added", "d")
    history = History(
        [
            step(0, old, joined, (200, "elected-2", "elected", "b"), (300, "failed-c-300", "failed", "c")),
            step(5000, old, joined, (350, "failed-c-350", "failed", "c"), (400, "elected-3", "elected", "b")),
            step(9000, (8000, "failed-c-8000", "failed", "c")),
        ]
    )
    assert [event.at_ms for event in history.events] == [100, 200, 300, 400, 8000]
