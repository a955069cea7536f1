"""raftctl bench verifies a member by its state hash if it cannot reach the member's client port."""

import json
from dataclasses import replace

import pytest
from testbed.members import expect
from testbed.ports import LOOPBACK, free_ports
from testbed.support.nodes import STEADY, start
from testbed.support.waiting import eventually

from .relay import Relay

pytestmark = pytest.mark.extended


class Hidden:
    """A cluster whose node3 advertises a closed client port. `edit` may change the status that node3 reports."""

    def __init__(self, cluster, cleanup, spawn):
        self.cluster = cluster
        self.node = cluster.nodes[2]
        self.edit = lambda status: None
        self.polls = 0
        self._spawn = spawn
        self.node.arguments += ["--advertise-client-urls", f"http://{LOOPBACK}:{free_ports(1)[0]}"]
        self._relay = Relay(cleanup, self.node, self._respond)
        cluster.start(timeout=60)

    def _respond(self, _method, target, body, forward):
        response = forward(body)
        if target != "/raft/status":
            return response
        self.polls += 1
        status = response.json()
        self.edit(status)
        return replace(response, body=json.dumps(status).encode())

    def begin(self):
        flags = [f"--endpoints={self._relay.url}", "--count=30", "--connections=4", "--cleanup", "--output=json"]
        self._bench = self._spawn(self.cluster.programs.raftctl, "bench", *flags)

    def finish(self):
        """The exit status and the report."""
        status = self._bench.wait(150)
        print(self._bench.output)
        (report,) = (json.loads(line) for line in self._bench.output.splitlines() if line.startswith("{"))
        assert sorted(report["loaded"]) == ["node1", "node2"] and report["keys_left"] == 0
        return status, report


@pytest.fixture
def hidden(new_cluster, cleanup, spawn):
    return Hidden(new_cluster(*STEADY), cleanup, spawn)


def test_only_a_comparison_after_the_last_write_counts(hidden):
    eventually("a first comparison", lambda: hidden.node.status()["replica_hash"]["hash"])
    earlier = hidden.node.status()["commit_index"]
    compared = []
    hidden.edit = lambda status: compared.append(status["replica_hash"]["index"])
    hidden.begin()
    status, report = hidden.finish()
    assert (status, report["checked"], report["checked_by_hash"]) == (0, ["node1", "node2", "node3"], ["node3"])
    assert max(compared) > earlier + report["acknowledged"]


@pytest.mark.parametrize(
    ("edit", "reason"),
    [
        (lambda status: status["replica_hash"].update(hash="0" * 32), "differs from that of node1"),
        (lambda status: status["replica_hash"].update(hash=None), "no comparison of state hashes has covered"),
        (lambda status: status.update(version="0.1.0", replica_hash=None), "the same version"),
    ],
    ids=["another hash", "no hash", "another version"],
)
def test_a_member_without_an_equal_hash_fails_the_check(hidden, edit, reason):
    hidden.edit = edit
    hidden.begin()
    status, report = hidden.finish()
    assert (status, report["checked"], report["checked_by_hash"]) == (1, ["node1", "node2"], [])
    (problem,) = report["not_checked"]
    assert problem.startswith("node3 (") and reason in problem


def test_a_member_that_leaves_during_the_wait_is_skipped(hidden):
    hidden.edit = lambda status: status["replica_hash"].update(hash=None)
    hidden.begin()
    eventually("the check to wait", lambda: hidden.polls > 30)
    expect(hidden.cluster.wait_leader().administer("/raft/leave", {"node_id": "node3"}, 60), "the leave")
    status, report = hidden.finish()
    assert (status, report["checked"]) == (0, ["node1", "node2"])
    assert report["skipped"] == ["node3 (it has left the cluster)"]


def test_a_member_without_a_client_port_is_verified(raftctl, new_cluster):
    cluster = new_cluster(*STEADY)
    witness = cluster.nodes[2]
    witness.arguments[:] = [word for word in witness.arguments if not word.startswith("--http-")] + ["--metadata-only"]
    start(witness)
    cluster.start(cluster.nodes[:2], timeout=60)
    raftctl.connect(witness)
    result = raftctl("bench", "--workload=sessions", "--count=20", "--connections=4")
    assert "every acknowledged write is on node1, node2, node3\n  by state hash" in result.text and not result.errors
