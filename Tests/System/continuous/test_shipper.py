"""raftctl backup --follow, while shippers, disks and the bucket fail."""

import shutil
from signal import SIGCONT, SIGSTOP

import pytest
from testbed.archive import wait_archived
from testbed.support.backups import files, metric, wait_backups, wait_stopped
from testbed.support.bucket import Fault
from testbed.support.continuous import Data, last_restorable, segments, shipping, wait_restorable
from testbed.support.heaps import chunk_files, noise, sha256, store
from testbed.support.nodes import start
from testbed.support.tokens import require_tokens
from testbed.support.waiting import eventually

QUICK_SWEEPS = "--sweep-interval=300"


def chains(raftctl):
    return {segment.chain for segment in segments(raftctl.repository)}


def has_entry(node, index):
    return node.get(f"/v1/log?from={index}").status == 200


def standing_by(raftctl, node):
    """An active shipper and one that stands by. The later process on a host replaces the earlier one at once."""
    passive = raftctl.follow()
    wait_restorable(node)
    active = raftctl.follow()
    passive.wait_logged("standing by")
    return active, passive


@pytest.mark.extended
def test_the_operator_token_goes_only_to_its_own_node(raftctl, cluster):
    leader = cluster.wait_leader()
    admin = require_tokens(leader)
    cluster.wait_caught_up()
    for node in cluster.nodes:
        raftctl.connect(node)
        raftctl("backup", "--every=1h", "--token-file", node.operator_token)
    follower = next(node for node in cluster.nodes if node is not leader)
    raftctl.connect(follower)
    raftctl.follow("--token-file", follower.operator_token)
    wait_restorable(leader, Data(leader, admin.access.token).put("key"))
    assert raftctl.replayed("--latest") == {"kv/key": "value"}
    assert [node.node_id for node in cluster.nodes if "audit: refused" in node.logged] == []


@pytest.mark.nightly(job="backups")
def test_a_shipper_continues_with_the_new_operator_token_of_a_restarted_node(raftctl, member):
    raftctl.connect(member)
    data = Data(member, require_tokens(member).access.token)
    raftctl.follow("--token-file", member.operator_token)
    wait_restorable(member)
    member.kill()
    start(member)
    eventually("the node to be ready", lambda: member.is_ready)
    wait_restorable(member, data.put("key"))
    assert raftctl.replayed("--latest") == {"kv/key": "value"} and len(chains(raftctl)) == 1
    assert "token is unknown" not in member.logged


@pytest.mark.nightly(job="backups")
def test_a_stopping_shipper_uploads_once_more(raftctl, data, node):
    first = raftctl.follow()
    wait_restorable(node)
    first.close()
    shipper = raftctl.follow(interval="60s")
    shipper.wait_logged("shipping the log")
    data.put("last")
    shipper.process.terminate()
    assert shipper.wait() == 0
    assert raftctl.replayed("--latest") == {"kv/last": "value"}


@pytest.mark.ci
@pytest.mark.extended
def test_another_shipper_takes_over_with_the_chunks_that_were_replaced_meanwhile(raftctl, started_node):
    node = started_node(QUICK_SWEEPS)
    raftctl.connect(node)
    data = Data(node)
    canary = store(node, "canary", noise("canary", 1000))
    active, passive = standing_by(raftctl, node)
    active.close()
    passive.process.send_signal(SIGSTOP)
    wait_stopped(passive)

    replaced = store(node, "heap", noise(1, 20_000))
    revision = data.put("key")
    store(node, "heap", noise(2, 20_000))
    last = data.delete("heaps/canary")
    eventually("garbage collection", lambda: sha256(canary) not in [path.name for path in chunk_files(node)])

    passive.process.send_signal(SIGCONT)
    wait_restorable(node, last)
    assert raftctl("export", "--from=repo", "--heap=heap", "--revision", revision).data == replaced
    assert len(chains(raftctl)) == 1 and len(raftctl.listed("repo")) == 1
    eventually("the shipped chunk to be collected", lambda: len(chunk_files(node)) == 1)


@pytest.mark.nightly(job="backups")
def test_every_member_keeps_the_log_of_a_delete_that_triggers_a_cleanup(raftctl, started_cluster):
    cluster = started_cluster()
    leader = cluster.wait_leader()
    data = Data(leader)
    for number in range(50):
        data.write(f"large-{number}", "x" * 1_000_000)
    raftctl.connect(*cluster.nodes)
    active, passive = standing_by(raftctl, leader)
    active.close()
    passive.process.send_signal(SIGSTOP)
    wait_stopped(passive)

    data.write("large-unshipped", "text")
    accident = data.delete("sessions?prefix=large-")
    for node in cluster.nodes:
        eventually("a cleanup's snapshot", lambda node=node: node.status()["snapshot_index"] >= accident)
    leader.kill()
    passive.process.send_signal(SIGCONT)
    successor = cluster.wait_leader()
    wait_restorable(successor, accident)
    for node in cluster.running:
        eventually("the cleanup to finish", lambda node=node: not has_entry(node, accident))
    assert len(chains(raftctl)) == 1
    assert raftctl.json("undo", accident)["restored"] == 51
    assert raftctl.contents("--session=large-unshipped") == {"sessions/large-unshipped": ["text"]}


@pytest.mark.nightly(job="backups")
def test_a_rollback_of_all_disks_starts_a_new_chain(raftctl, data, node, tmp_path):
    shipper = raftctl.follow()
    wait_restorable(node, data.put("common"))
    # A copy of a paused node equals its disk after a crash.
    node.send_signal(SIGSTOP)
    wait_stopped(node)
    shutil.copytree(node.directory, tmp_path / "copy")
    node.send_signal(SIGCONT)
    lost = wait_restorable(node, data.put("lost"))
    shipper.close()

    node.kill()
    node.wipe()
    (tmp_path / "copy").rename(node.directory)
    start(node)
    eventually("the node to be ready", lambda: node.is_ready)
    last = max(data.put("new") for _ in range(lost + 10))
    raftctl.follow().wait_logged("rolled back")
    wait_restorable(node, last)
    assert len(chains(raftctl)) == 2
    assert raftctl.replayed("--latest") == {"kv/common": "value", "kv/new": "value"}


@pytest.mark.nightly(job="backups")
@pytest.mark.debian("rclone")
@pytest.mark.parametrize("fault", [Fault.FAIL, Fault.STALL], ids=["failing", "stalling"])
def test_a_dead_bucket_stops_no_write_and_no_purge(raftctl, member, bucket, fault):
    raftctl.connect(member)
    data = Data(member)
    shipper = raftctl.follow("--stall-timeout=20s")
    shipped = wait_restorable(member, data.put("shipped"))
    assert metric(member, "lagging") == 0 and metric(member, "restorable_time_seconds") > 0

    bucket.inject(fault, "")
    unshipped = data.put("unshipped")
    eventually("the lag", lambda: data.put("busy") and shipping(member)["lagging"])
    assert metric(member, "lagging") == 1 and member.is_ready
    assert "continuous backup is lagging" in raftctl("health", status=1).text
    raftctl("purge")
    assert not has_entry(member, unshipped)

    bucket.inject(None)
    shipper.wait_logged("compacted before it was shipped: shipping from revision")
    wait_restorable(member, data.put("later"))
    eventually("the lag to end", lambda: not shipping(member)["lagging"] and metric(member, "lagging") == 0)
    assert shipped <= last_restorable(raftctl.replay_fails("--revision", unshipped)) < unshipped
    assert raftctl.replayed("--latest") == raftctl.contents()
    assert len(raftctl.json("backups")["restorable"]) == 2

    shipper.close()
    raftctl("backup", "--unschedule")
    wait_backups(member, continuous=None)


@pytest.mark.nightly(job="backups")
def test_the_erasure_procedure_leaves_no_marker_in_the_repository(raftctl, started_node):
    node = started_node("--archive-after=0")
    raftctl.connect(node)
    data = Data(node)

    def write(name):
        data.write(name, f"{name}-message".ljust(2000, "."))
        data.put(name, f"{name}-value")
        store(node, name, f"{name}-contents".encode() * 100)

    def stored(text):
        return [path.split("/")[0] for path, found in files(raftctl.repository).items() if text.encode() in found]

    write("GONE-old")
    raftctl.follow()
    wait_restorable(node)
    write("GONE-new")
    write("KEPT")
    wait_archived(node)
    last = max(data.delete(f"{kind}/GONE-{age}") for kind in ("sessions", "kv", "heaps") for age in ("old", "new"))
    wait_restorable(node, last)
    assert {"snapshots", "chunks", "log", "bundles"} <= set(stored("GONE"))

    raftctl("purge")
    raftctl("backup", "--keep-last", 1)
    wait_restorable(node, data.put("KEPT-later"))
    assert stored("GONE") == []
    assert raftctl.replayed("--latest") == raftctl.contents() != {}
