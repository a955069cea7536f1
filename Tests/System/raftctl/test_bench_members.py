"""raftctl bench while nodes join, leave and fail: where its load goes, and which nodes it checks."""

import json
import signal
from dataclasses import replace

import pytest
from testbed.members import expect
from testbed.support.nodes import STEADY, roles, start
from testbed.support.waiting import eventually, wait_status

from .relay import Relay

pytestmark = pytest.mark.extended


class Watched:
    """Counts the writes that reach a node. With `loses`, the node's lists lack one entry, as after a lost write."""

    def __init__(self, cleanup, node):
        self.writes = 0
        self.loses = False
        node.arguments += ["--advertise-client-urls", Relay(cleanup, node, self._respond).url]

    def _respond(self, method, target, body, forward):
        self.writes += method in ("PUT", "POST")
        response = forward(body)
        if not (self.loses and "consistency=stale" in target and "start_after" not in target):
            return response
        page = response.json()
        if "entries" in page:
            del page["entries"][0]
        return replace(response, body=json.dumps(page).encode())

    def wait_writes(self, count):
        target = self.writes + count
        eventually(f"{count} more writes at the node", lambda: self.writes >= target)


class Run:
    """Three members under a load that lasts until `finish`, and a spare node."""

    def __init__(self, cluster, cleanup, spawn):
        self.cluster = cluster
        self.spare = cluster.nodes[3]
        self.watched = {node.node_id: Watched(cleanup, node) for node in cluster.nodes}
        self._spawn = spawn
        cluster.start(cluster.nodes[:3], timeout=60)
        self.leader, self.followers = roles(cluster)

    def begin(self, workload, *flags, endpoint=None):
        items = "--sessions=1" if workload == "sessions" else "--keys=100000"
        endpoints = f"--endpoints={(endpoint or self.leader).cluster_address}"
        load = [f"--workload={workload}", items, "--rate=100", "--duration=10m", "--connections=12", *flags]
        self._bench = self._spawn(self.cluster.programs.raftctl, "bench", endpoints, *load, "--output=json")
        self.at(self.followers[0]).wait_writes(3)

    def at(self, node):
        return self.watched[node.node_id]

    def join(self):
        start(self.spare)
        request = {"node_id": self.spare.node_id, "addr": self.spare.cluster_address}
        expect(self.leader.administer("/raft/join", request, 60), "the join")
        wait_status(self.spare, "to vote", lambda status: len(status["peer_addrs"]) > 1 and not status["learners"])

    def leave(self, node):
        expect(self.leader.administer("/raft/leave", {"node_id": node.node_id}, 60), "the leave")

    def finish(self):
        """The exit status and the report."""
        self._bench.process.send_signal(signal.SIGUSR1)
        status = self._bench.wait(150)
        print(self._bench.output)
        (report,) = (json.loads(line) for line in self._bench.output.splitlines() if line.startswith("{"))
        return status, report


@pytest.fixture
def run(new_cluster, cleanup, spawn):
    return Run(new_cluster(*STEADY, count=4, founders=3), cleanup, spawn)


def ids(*nodes):
    return sorted(node.node_id for node in nodes)


@pytest.mark.parametrize(("workload", "role"), [("puts", "follower"), ("mixed", "leader"), ("sessions", "leader")])
def test_the_load_and_the_check_follow_a_join_and_a_leave(run, workload, role):
    removed = run.leader if role == "leader" else run.followers[0]
    run.begin(workload, "--retry", "--cleanup", endpoint=removed)
    run.join()
    run.at(run.spare).wait_writes(3)
    run.leave(removed)

    def is_spared():
        before = run.at(removed).writes
        run.at(run.spare).wait_writes(12)
        return run.at(removed).writes == before

    eventually("the removed node to lose its share", is_spared)
    status, report = run.finish()
    assert (status, report["errors"], report["missing"], report["stopped"]) == (0, {}, 0, None)
    assert sorted(report["checked"]) == ids(*(node for node in run.cluster.nodes if node is not removed))
    assert report["skipped"] == [f"{removed.node_id} (it has left the cluster)"] and report["not_checked"] == []
    assert sorted(report["loaded"]) == ids(*run.cluster.nodes)


def test_a_removed_endpoint_may_be_stopped(run):
    removed = run.followers[0]
    run.begin("puts", "--cleanup", endpoint=removed)
    run.leave(removed)
    removed.stop()
    status, report = run.finish()
    assert status == 0 and sorted(report["checked"]) == ids(run.leader, run.followers[1])
    assert report["keys_left"] == 0 and "retries" not in report


@pytest.mark.parametrize("victim", ["founder", "spare"])
def test_a_member_that_is_down_fails_the_check(run, victim):
    run.begin("puts", "--retry")
    run.join()
    down = run.spare if victim == "spare" else run.followers[0]
    run.at(down).wait_writes(3)
    down.kill()
    status, report = run.finish()
    assert status == 1 and report["skipped"] == [] and report["missing"] == 0
    assert [reason.split()[0] for reason in report["not_checked"]] == [down.node_id]


@pytest.mark.parametrize("workload", ["puts", "sessions"])
def test_a_write_that_a_joined_node_has_lost_fails_the_check(run, workload):
    """The write precedes the join, and the load ends right after it."""
    run.begin(workload)
    run.at(run.spare).loses = True
    run.join()
    status, report = run.finish()
    assert (status, report["missing"]) == (1, 1) and sorted(report["checked"]) == ids(*run.cluster.nodes)
