"""The addresses that clients and Prometheus learn, and the record of who has changed the members."""

import re

from testbed.members import join
from testbed.support.callers import api, peer, refusal
from testbed.support.nodes import roles
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import eventually, wait_logged


def tag(node):
    return api(node).ask("GET", "/livez").headers.get("raftd-members")


def wait_listed(asked, nodes):
    """Returns the tag, once the list and the header of each asked node have these members."""
    wanted = {node.node_id: f"127.0.0.1:{node.client_port}" for node in nodes}

    def agreed():
        lists = [api(node).ask("GET", "/v1/members").json() for node in asked]
        is_whole = all({m["node_id"]: m["client_address"] for m in each.get("members", [])} == wanted for each in lists)
        tags = {each.get("tag") for each in lists} | set(map(tag, asked))
        return is_whole and len(tags) == 1 and tags.pop()

    return eventually("the members", agreed)


def targets(caller):
    return {each["labels"]["instance"]: each["targets"] for each in caller.ask("GET", "/v1/members/prometheus").json()}


def test_the_header_and_the_lists_follow_the_members(cluster):
    before = wait_listed(cluster.nodes, cluster.nodes)
    leader, (leaver, other) = roles(cluster)
    assert api(leader).put("key", "value").headers["raftd-members"] == before
    assert targets(peer(leader)) == {node.node_id: [node.cluster_address] for node in cluster.nodes}

    assert peer(leader).change("leave", node_id=leaver.node_id).status == 200
    after = wait_listed([leader, other], [leader, other])
    assert after != before
    eventually("the former member to send no tag", lambda: tag(leaver) is None)
    for path in ("/v1/members", "/v1/members/prometheus"):
        assert refusal(api(leaver).ask("GET", path)) == (503, "unavailable")

    other.kill()
    eventually("the loss of the leader", lambda: not leader.status().get("leader_id"))
    assert tag(leader) == after
    assert targets(api(leader)) == {node.node_id: [f"127.0.0.1:{node.client_port}"] for node in (leader, other)}


def test_any_token_learns_the_members_but_targets_need_metrics(member):
    admin = require_tokens(member)
    reader, monitor = new_caller(admin, "reader", read=["kv/a"]), new_caller(admin, "monitor", read=["metrics"])
    assert reader.ask("GET", "/v1/members").json()["node_id"] == member.node_id
    assert refusal(reader.ask("GET", "/v1/members/prometheus")) == (403, "forbidden")
    eventually("the target", lambda: member.node_id in targets(monitor))
    assert api(member).ask("GET", "/v1/members").status == 401


def test_a_standalone_node_is_its_own_target(node):
    assert list(targets(api(node)).values()) == [[f"127.0.0.1:{node.client_port}"]]
    assert tag(node) is None


def audit_lines(node):
    return re.findall(r"audit: (.*)", node.logged)


def events(node):
    return [event["message"] for event in node.get("/v1/cluster").json()["events"] if "asked by" in event["message"]]


def test_a_change_is_recorded_with_its_sender_and_its_result(cluster):
    leader, (leaver, other) = roles(cluster)
    caller = peer(leaver, source="127.0.0.9")
    for _ in range(3):
        assert caller.change("leave", node_id="stranger").status == 503
    assert caller.change("leave", node_id=leaver.node_id).status == 200
    wait_logged(leaver, ": done")
    first, rejected, second, done = audit_lines(leaver)
    assert first.endswith("leave stranger: requested") and second.endswith(f"leave {leaver.node_id}: requested")
    assert rejected.startswith("somebody from 127.0.0.9: leave stranger: rejected: ")
    assert done == f"somebody from 127.0.0.9: leave {leaver.node_id}: done"

    left = f"leave {leaver.node_id}, asked by somebody from 127.0.0.9"
    wait_logged(other, left)
    leaver.stop()
    eventually("the event to outlast the node that was asked", lambda: events(other) == [left])

    # A join of a member changes nothing.
    assert peer(leader).change("join", node_id=other.node_id, addr=other.cluster_address).status == 200
    leaver.peers = []
    join(cluster, leaver, via=leader)
    joined = f"join {leaver.node_id} at {leaver.cluster_address}, asked by somebody from 127.0.0.1"
    eventually("the event of the join", lambda: events(other) == [joined, left])


def test_changes_of_tokens_and_denials_are_recorded_with_the_address(member):
    admin = require_tokens(member).having(source="127.0.0.9")
    reader = new_caller(admin, "reader", read=["kv/a"])
    assert reader.put("a", "value").status == 403
    for _ in range(2):
        admin.ask("DELETE", "/v1/tokens/reader")
    wait_logged(member, "there is no such token")
    first, created, denied, revoked, absent = audit_lines(member)
    assert first == "operator from 127.0.0.1: create the token administrator: done"
    assert created == "administrator from 127.0.0.9: create the token reader: done"
    assert denied.startswith("refused: 127.0.0.9: ")
    assert revoked == "administrator from 127.0.0.9: revoke the token reader: done"
    assert absent == "administrator from 127.0.0.9: revoke the token reader: rejected: there is no such token"
