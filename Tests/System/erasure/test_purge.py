"""What holds a purge back, and what happens without the command."""

import shutil
import time

import pytest
from testbed.support import etcd
from testbed.support.callers import api
from testbed.support.commands import output_of
from testbed.support.erasure import in_files, in_histories, markers, reports
from testbed.support.nodes import roles
from testbed.support.streams import write
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import eventually

MIB = 1 << 20


def write_and_delete(node):
    write(api(node), "GONE-log-000", "GONE-message-000")
    assert etcd.call(api(node), "kv/put", key=b"GONE-key-000", value=b"GONE-value-000").status == 200
    assert api(node).ask("PUT", "/v1/heaps/GONE-heap-000", "GONE-contents-000").status == 201
    assert in_files(node)
    for path in "sessions/GONE-log-000", "kv/GONE-key-000", "heaps/GONE-heap-000":
        assert api(node).ask("DELETE", f"/v1/{path}").json()["deleted"]


@pytest.mark.smoke
def test_a_purge_erases_only_deleted_data(node_clock, raftctl, started_node):
    """A purge waits for timers of several seconds. Requests still time out only after 12 s."""
    node = started_node("--election-timeout-min=15000", "--election-timeout-max=20000")
    assert api(node).put("kept", "value").status == 201
    write_and_delete(node)
    raftctl.connect(node)
    with node_clock.at_speed(5):
        raftctl("purge", "--wait=2m")
    assert in_files(node) == {}
    assert api(node).get("kept").text == "value"


@pytest.mark.smoke
def test_only_administrators_purge_and_see_the_usage(node):
    admin = require_tokens(node)
    writer = new_caller(admin, "writer", write=["kv/*", "sessions/*", "heaps/*"])
    for request in ("POST", "/v1/purge"), ("GET", "/v1/purge"), ("GET", "/v1/usage"):
        assert [caller.ask(*request).status for caller in (api(node), writer, admin)] == [401, 403, 200]


@pytest.mark.nightly(job="backups")
def test_a_member_that_is_down_is_named_and_finishes_by_itself(cluster, raftctl):
    leader, (_, absent) = roles(cluster)
    raftctl.connect(leader)
    write_and_delete(absent)
    absent.kill()
    errors = raftctl("purge", status=1).errors
    assert [node.node_id for node in cluster.nodes if node.node_id in errors] == [absent.node_id]
    assert "unreachable" in errors
    cluster.start([absent])
    eventually("the purge to finish", lambda: leader.get("/v1/purge").json().get("done"))
    assert [in_files(node) for node in cluster.nodes] == [{}] * 3


@pytest.mark.nightly(job="backups")
def test_a_leftover_directory_is_named_and_kept(started_cluster, programs, raftctl):
    cluster = started_cluster("--peers", "", count=1)
    (node,) = cluster.nodes
    raftctl.connect(node)
    write(api(node), "chat", "GONE-message-000")
    node.stop()
    output_of(programs.raftd, "recover", "--force-single", "--node-id", node.node_id, "--data-dir", node.data, "--yes")
    (leftover,) = node.data.glob("*.before-recovery-*")
    cluster.start()
    assert api(node).ask("DELETE", "/v1/sessions/chat").json()["deleted"]
    errors = raftctl("purge", "--wait=1h", status=1).errors
    assert node.node_id in errors and leftover.name in errors
    assert reports(node)[node.node_id]["leftovers"] == [str(leftover)]
    assert in_files(node) == {}
    shutil.rmtree(leftover)
    raftctl("purge")


@pytest.mark.nightly(job="backups")
def test_deleted_data_is_erased_by_the_deadline(started_cluster):
    """The second round begins just after a purge."""
    cluster = started_cluster("--purge-after=1m", "--segment-size=2MiB", "--max-value-size=64KiB")
    for writer in cluster.nodes[:2]:
        write_and_delete(writer)
        deleted = time.monotonic()
        assert all(in_histories(writer).values())
        eventually("the erasure", lambda: not any(map(in_files, cluster.nodes)), 60)
        print(f"erased after {time.monotonic() - deleted:.0f} s")
        for node in cluster.nodes:
            assert not any(in_histories(node).values()) and not markers(node.get("/v1/backup").body)


@pytest.mark.nightly(job="backups")
def test_memory_and_disk_return_by_themselves(steady_cluster):
    nodes = steady_cluster.nodes
    caller = api(steady_cluster.wait_leader())

    def sizes():
        return [(node.resident_bytes // MIB, node.disk_bytes() // MIB) for node in nodes]

    for number in range(2000):
        write(caller, f"chat-{number}" if number % 100 else f"kept-{number}", *[f"{number:01000}"] * 200)
    steady_cluster.wait_caught_up()
    print(f"MiB of memory and disk of each node: {sizes()}")
    while caller.ask("DELETE", "/v1/sessions?prefix=chat-").json()["deleted"]:
        pass
    # A node keeps two segments of 64 MiB.
    eventually("space to return", lambda: all(memory < 128 and disk < 160 for memory, disk in sizes()), 60)
    print(f"after the deletion: {sizes()}")
    assert all(len(node.get("/v1/sessions").json()["sessions"]) == 20 for node in nodes)
