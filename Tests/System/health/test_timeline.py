"""The last hour of each member, and the record of elections and changes of members."""

from itertools import pairwise

import pytest
from testbed.members import join, leave
from testbed.support.callers import api, peer, refusal
from testbed.support.nodes import STEADY, roles
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import eventually, wait_logged

ROUTE = "/v1/cluster/timeline"
COLUMNS = {"time", "writes", "reads", "failures", "request_p99", "sync_p99", "lag", "cpu", "memory", "connections"}


def samples_by_member(node):
    return {member["node_id"]: member["samples"] for member in node.get(ROUTE).json()["members"]}


def wait_samples(node, count):
    """Returns the node's samples once it has taken `count` more than at the call."""

    def own():
        return node.get(ROUTE).json()

    def length(timeline):
        return next(len(each["samples"]["time"]) for each in timeline["members"] if each["node_id"] == node.node_id)

    # The first response may come from the cache.
    cached = own()["time"]
    before = length(eventually("a fresh timeline", lambda: (timeline := own())["time"] != cached and timeline))
    eventually(f"{count} more samples", lambda: length(own()) >= before + count)
    return samples_by_member(node)[node.node_id]


def total(samples, column):
    """The number of requests after the first sample."""
    seconds = [(end - start) / 1000 for start, end in pairwise(samples["time"])]
    return round(sum(rate * length for rate, length in zip(samples[column][1:], seconds, strict=True)))


def test_the_timeline_needs_the_right_to_read_metrics(member):
    admin = require_tokens(member)
    assert new_caller(admin, "monitor", read=["metrics"]).ask("GET", ROUTE).json()["interval"] == 5000
    assert refusal(new_caller(admin, "reader", read=["kv/*"]).ask("GET", ROUTE)) == (403, "forbidden")
    assert api(member).ask("GET", ROUTE).status == 401
    assert admin.ask("GET", "/raft/timeline").status == 404


@pytest.mark.extended
def test_only_the_requests_of_a_nodes_own_clients_are_counted(steady_cluster):
    leader, (follower, _) = roles(steady_cluster)
    wait_samples(follower, 1)
    for number in range(20):
        assert api(follower).put(f"key{number}", "value").status == 201
    for _ in range(30):
        assert api(follower).get("key0").status == 200
    wait_samples(follower, 2)
    for name, samples in samples_by_member(leader).items():
        assert samples.keys() == COLUMNS and len({len(column) for column in samples.values()}) == 1
        assert all(samples["memory"]) and any(samples["cpu"]) and any(samples["sync_p99"])
        if name == follower.node_id:
            assert (total(samples, "writes"), total(samples, "reads")) == (20, 30)
            assert any(samples["request_p99"]) and samples["writes"][-1] == samples["reads"][-1] == 0
        else:
            assert set(samples["writes"]) == set(samples["reads"]) == {0}
            assert set(samples["request_p99"]) == {None}


@pytest.mark.extended
def test_the_timeline_writes_nothing(member):
    def stored():
        files = [path for path in member.directory.rglob("*") if path.is_file()]
        return member.status(timeout=60)["log_length"], {path: path.stat().st_mtime_ns for path in files}

    wait_samples(member, 1)
    before = stored()
    samples = wait_samples(member, 2)
    assert stored() == before
    assert samples["sync_p99"][-2:] == [None, None]


@pytest.mark.extended
def test_the_timeline_needs_no_majority(cluster):
    leader, (survivor, other) = roles(cluster)
    leader.kill()
    other.kill()
    eventually("the loss of the leader", lambda: survivor.get("/v1/cluster").json()["leader_id"] is None)
    assert wait_samples(survivor, 1)["memory"][-1] > 0
    unknown = {name for name, samples in samples_by_member(survivor).items() if samples is None}
    assert unknown == {leader.node_id, other.node_id}
    assert api(survivor).put("key", "value").status in (503, 504)
    assert any(wait_samples(survivor, 1)["failures"])
    timeline = survivor.get(ROUTE).json()
    assert {mark["member"] for mark in timeline["marks"] if mark["kind"] == "failed"} == unknown
    assert [period["kind"] for period in timeline["periods"] if period["end"] is None] == ["no_leader"]


@pytest.mark.extended
@pytest.mark.parametrize(("fault", "kind"), [("kill", "failed"), ("stop", "stopped")])
@pytest.mark.parametrize("role", ["leader", "follower"])
def test_the_timeline_tells_a_failure_from_a_clean_stop(steady_cluster, role, fault, kind):
    leader, (follower, witness) = roles(steady_cluster)
    subject = leader if role == "leader" else follower

    def story():
        marks = witness.get(ROUTE).json()["marks"]
        return [mark for mark in marks if mark["kind"] in ("failed", "stopped", "returned")]

    def is_intolerant():
        periods = witness.get(ROUTE).json()["periods"]
        return [period["kind"] for period in periods if period["end"] is None] == ["no_fault_tolerance"]

    wait_samples(witness, 1)
    getattr(subject, fault)()
    eventually("the loss of fault tolerance", is_intolerant)
    wait_samples(witness, 1)
    subject.start()
    eventually("the return", lambda: len(story()) >= 2 and not is_intolerant())
    assert [(mark["kind"], mark["member"]) for mark in story()] == [
        (kind, subject.node_id),
        ("returned", subject.node_id),
    ]
    assert ("the leader" in story()[0]["message"]) == (role == "leader" and fault == "kill")


def lasting(node):
    """The kinds of the periods that have not ended, and the members whose last mark is a failure."""
    timeline = node.get(ROUTE).json()
    last = {mark["member"]: mark["kind"] for mark in timeline["marks"] if mark["kind"] in ("failed", "returned")}
    kinds = [period["kind"] for period in timeline["periods"] if period["end"] is None]
    return kinds, {name for name, kind in last.items() if kind == "failed"}


@pytest.mark.extended
def test_the_timeline_shows_the_outages_of_a_cluster_that_was_formed_by_joins(new_cluster):
    cluster = new_cluster(count=3, founders=1)
    cluster.start(cluster.nodes[:1], timeout=60)
    for node in cluster.nodes[1:]:
        join(cluster, node, cluster.nodes[0])
    leader, (first, second) = roles(cluster)
    wait_samples(first, 1)
    leader.kill()
    eventually("the failure", lambda: lasting(first) == (["no_fault_tolerance"], {leader.node_id}))
    first.kill()
    second.kill()
    first.start()
    wait_logged(first, "no leader")
    eventually("the outage", lambda: lasting(first) == (["no_leader"], {leader.node_id, second.node_id}))
    second.start()
    eventually("the majority", lambda: lasting(first) == (["no_fault_tolerance"], {leader.node_id}))


def three_of_four(new_cluster, *flags):
    """Three running voters, and a fourth node that is not started."""
    cluster = new_cluster(*flags, count=4, founders=3)
    cluster.start(cluster.nodes[:3], timeout=60)
    return cluster


@pytest.mark.extended
@pytest.mark.ci
def test_each_change_of_members_is_recorded_once(new_cluster):
    cluster = three_of_four(new_cluster)
    leader, (follower, leaving) = roles(cluster)
    new = cluster.nodes[3]
    join(cluster, new, leader)
    leave(leaving, leader)
    changes = [
        f"added node4 at {new.cluster_address} as a learner",
        "promoted node4 to a voter",
        f"removed {leaving.node_id} from the cluster",
    ]
    for node in (leader, follower):
        wait_logged(node, changes[-1])
        assert [node.logged.count(change) for change in changes] == [1, 1, 1]

    def recorded(path, field):
        messages = [item["message"] for item in follower.get(path).json()[field] if item["message"] in changes]
        return changes[-1] in messages and messages

    assert eventually("the events", lambda: recorded("/v1/cluster", "events")) == changes[::-1]
    assert eventually("the marks", lambda: recorded(ROUTE, "marks")) == changes
    leader.kill()
    eventually("the loss of the leader", lambda: samples_by_member(follower)[leader.node_id] is None)
    assert recorded(ROUTE, "marks") == changes


@pytest.mark.extended
def test_a_join_blames_no_voter(new_cluster):
    cluster = three_of_four(new_cluster, *STEADY)
    *voters, new = cluster.nodes
    leader = cluster.wait_leader()
    assert api(leader).ask("PUT", "/v1/heaps/stored", b"x" * 100_000).status == 201
    problems = set()

    def is_healthy(count):
        report = peer(leader).ask("GET", "/v1/cluster").json()
        problems.update(trouble["message"] for trouble in report["troubles"])
        return report["status"] == "healthy" and sum(row["role"] != "learner" for row in report["members"]) == count

    eventually("three healthy voters", lambda: is_healthy(3))
    problems.clear()
    new.start("--join", leader.cluster_address)
    cluster.poll_seconds = 0.005
    cluster.wait_for("four healthy voters", lambda: is_healthy(4), 150)
    # A busy machine may have slow fsyncs.
    blamed = [text for text in problems if "is slow" not in text and any(node.node_id in text for node in voters)]
    assert blamed == []
