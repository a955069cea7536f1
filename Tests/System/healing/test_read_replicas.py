"""Permanent learners: their expiry, and their use as a standby region."""

import json
from contextlib import closing

import pytest
from testbed.archive import packs, wait_archived
from testbed.support import etcd
from testbed.support.backups import Raftctl
from testbed.support.callers import api
from testbed.support.commands import output_of
from testbed.support.erasure import in_files, markers
from testbed.support.grpc import OK, RANGE, WATCH, Channel, message, request
from testbed.support.healing import health, instance_of, until_served, wait_event, wait_problem, wait_unready
from testbed.support.heaps import noise
from testbed.support.secure import Authority
from testbed.support.streams import Reader, write
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import eventually, wait_logged, wait_status

pytestmark = pytest.mark.extended

STALE_READS = [
    "/v1/kv/GONE-key-000?consistency=stale",
    "/v1/kv?consistency=stale",
    "/v1/sessions?consistency=stale",
    "/v1/sessions/GONE-log-000/entries?consistency=stale",
    "/v1/heaps/GONE-heap-000?consistency=stale",
    "/v1/heaps?contents=true&consistency=stale",
]
OTHER_READS = [
    "/v1/watch?prefix=&from_revision=1",
    "/v1/watch?sessions=&from_revision=1",
    "/v1/sessions/GONE-log-000/stream",
    "/v1/backup",
]
MCP_HEADERS = {"Accept": "application/json, text/event-stream"}
MCP_CALLS = {
    "get_key": {"key": "GONE-key-000"},
    "list_session_snapshots": {"session": "GONE-log-000"},
    "read_heap": {"heap": "GONE-heap-000"},
}


def add_read_replica(cluster, node):
    node.start("--join", cluster.nodes[0].cluster_address, "--join-as-learner")
    cluster.wait_ready([node], timeout=60)


def initialize_mcp(caller):
    """The response has the id of a new session, unless it is an error."""
    client = {"protocolVersion": "2025-03-26", "capabilities": {}, "clientInfo": {"name": "test", "version": "1"}}
    initialize = {"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": client}
    return caller.ask("POST", "/mcp", json=initialize, headers=MCP_HEADERS)


def call_tool(caller, session, name, arguments):
    call = {"jsonrpc": "2.0", "id": 2, "method": "tools/call", "params": {"name": name, "arguments": arguments}}
    return caller.ask("POST", "/mcp", json=call, headers=MCP_HEADERS | {"Mcp-Session-Id": session})


def assert_serves_no_data(node, caller, mcp_session):
    for target in STALE_READS + OTHER_READS:
        with closing(Reader(caller, target)) as reader:
            assert reader.response.status == 503, target
    assert "was removed" in initialize_mcp(caller).text
    for name, arguments in MCP_CALLS.items():
        answer = call_tool(caller, mcp_session, name, arguments)
        assert "was removed" in answer.text, answer
    assert etcd.call(caller, "kv/range", key=b"GONE-key-000", serializable=True).status == 503
    with closing(Channel(node, caller.access.token)) as channel:
        assert channel.ask(RANGE, request(b"\0", b"\0", 0, 0, 0, 0, 1)) != OK
        watch = channel.start(WATCH, request(message(b"\0", b"\0", 1)), ends=False)
        channel.wait(lambda: watch in channel.statuses or markers(channel.bodies[watch]))
        assert not markers(b"".join(channel.bodies.values()))


def assert_serves_the_data(caller):
    """Returns the MCP session that it has used."""
    for target in STALE_READS:
        assert markers(caller.ask("GET", target).body), target
    mcp_session = initialize_mcp(caller).headers["mcp-session-id"]
    for name, arguments in MCP_CALLS.items():
        assert not call_tool(caller, mcp_session, name, arguments).json()["result"].get("isError"), name
    return mcp_session


def test_expired_read_replicas_are_named_by_purges_and_serve_no_purged_data(programs, new_cluster, tmp_path):
    """One replica dies before the cluster requires tokens, and the other afterwards."""
    cluster = new_cluster("--expire-learners-after=10s", founders=1)
    voter, plain, secured = cluster.nodes
    cluster.start([voter], timeout=60)
    for replica in plain, secured:
        add_read_replica(cluster, replica)
    write(api(voter), "GONE-log-000", "GONE-message-000")
    assert etcd.call(api(voter), "kv/put", key=b"GONE-key-000", value=b"GONE-value-000").status == 200
    assert api(voter).ask("PUT", "/v1/heaps/GONE-heap-000", "GONE-contents-000").status == 201
    cluster.wait_caught_up()
    plain_session = assert_serves_the_data(api(plain))
    plain.kill()
    admin = require_tokens(voter)
    cluster.wait_caught_up([voter, secured])
    secured_session = assert_serves_the_data(api(secured, admin.access.token))
    secured.kill()

    wait_problem(voter, "the read replica node3 is unreachable; will be removed in ")
    for path in "sessions/GONE-log-000", "kv/GONE-key-000", "heaps/GONE-heap-000":
        assert admin.ask("DELETE", f"/v1/{path}").json()["deleted"]
    for replica in plain, secured:
        wait_logged(voter, f"removed the read replica {replica.node_id} automatically")
        wait_event(voter, f"removed the read replica {replica.node_id} automatically")

    raftctl = Raftctl(programs, tmp_path)
    raftctl.connect(voter)
    printed = raftctl("purge", "--wait=2m", RAFTCTL_TOKEN_FILE=str(voter.operator_token)).text
    disks = admin.ask("GET", "/v1/purge").json()["removed_disks"]
    instances = {replica.node_id: instance_of(replica) for replica in (plain, secured)}
    assert {disk["node_id"]: disk["instance_id"] for disk in disks} == instances
    line = "not erased: the disk of {node_id} (instance {instance_id}), removed automatically at {removed}"
    assert all(line.format(**disk) in printed for disk in disks), printed
    assert in_files(voter) == {}

    for replica, token, mcp_session in (plain, None, plain_session), (secured, admin.access.token, secured_session):
        caller = api(replica, token)
        replica.start("--join", voter.cluster_address, "--join-as-learner")
        wait_unready(replica, f"node {replica.node_id} was removed from cluster")
        assert_serves_no_data(replica, caller, mcp_session)
        assert caller.ask("GET", "/raft/status").json()["removed"] is True
        assert [caller.ask("GET", path).status for path in ("/livez", "/readyz", "/metrics")] == [200, 503, 200]
        assert in_files(replica)
    assert api(secured).ask("GET", "/metrics").status == 401
    assert list(voter.status(timeout=60)["peer_addrs"]) == ["node1"]


@pytest.mark.ci
def test_a_standby_region_is_recovered_and_the_old_region_cannot_take_it_back(programs, new_cluster, tmp_path):
    ca = Authority(programs.raftctl, tmp_path).file
    flags = [f"--cluster-ca={ca}", "--http-cert=auto", "--archive-after=0", "--replace-after=1s"]
    cluster = new_cluster(*flags, count=4, founders=3, authorities=ca)
    *old_region, standby = cluster.nodes
    cluster.start(old_region, timeout=60)
    add_read_replica(cluster, standby)
    leader = cluster.wait_leader()
    admin = require_tokens(leader)
    reader = new_caller(admin, "reader", read=["sessions/*"])
    revoked = new_caller(admin, "revoked", admin=True)
    assert admin.ask("DELETE", "/v1/tokens/revoked").json()["deleted"]
    messages = [f"message-{number}".ljust(2000, ".") for number in range(20)]
    write(admin, "chat", *messages)
    heap = noise("heap")
    assert admin.ask("PUT", "/v1/heaps/heap", heap).status == 201
    assert admin.put("key", "before").status == 201
    assert wait_archived(leader) > 0
    cluster.wait_caught_up()
    eventually("the standby to have all contents", lambda: health(standby)["members"][3]["contents_missing"] == 0)
    assert packs(standby.directory, b"message-0")
    old_id = health(standby)["cluster_id"]

    for node in cluster.nodes:
        node.kill()
    output_of(programs.raftd, "recover", "--force-single", "--node-id=node4", "--data-dir", standby.data, "--yes")
    cluster.start([standby], timeout=60)
    new_admin, new_reader, new_revoked = (api(standby, each.access.token) for each in (admin, reader, revoked))
    assert [entry["data"] for entry in new_reader.ask("GET", "/v1/sessions/chat/entries").json()["entries"]] == messages
    assert new_admin.ask("GET", "/v1/heaps/heap").body == heap
    assert new_admin.get("key").text == "before"
    assert [caller.get("key").status for caller in (api(standby), new_revoked, new_reader)] == [401, 401, 403]
    assert new_admin.put("key", "after").status == 200

    cluster.start(old_region, timeout=60)

    def has_tried():
        members = health(old_region[0]).get("members")
        return members and (members[3]["silent_for"] or 0) > 5

    # No event marks a takeover that does not happen, so wait through several pings and --replace-after.
    eventually("the old region to have tried node4 for 5 s", has_tried)
    cluster.wait_ready([standby])

    # With its former flags, it serves nothing beside the old cluster, and stays in its own.
    standby.kill()
    standby.start("--join", old_region[0].cluster_address, "--join-as-learner")
    wait_unready(standby, "belongs to another cluster")
    assert new_admin.get("key").status == 503
    standby.kill()
    cluster.start([standby], timeout=60)
    assert until_served(new_admin.get, "key").text == "after"
    assert until_served(admin.get, "key").text == "before"
    wait_status(standby, "to be alone", lambda status: list(status["peer_addrs"]) == ["node4"])
    assert health(standby)["cluster_id"] != old_id == health(old_region[0])["cluster_id"]
    assert not any((node.directory / "suspended").exists() for node in cluster.nodes)
    assert "automatically" not in json.dumps(health(old_region[0])["events"])
