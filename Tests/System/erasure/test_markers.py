"""After a purge, nothing that was removed can be found, and everything else is unchanged."""

import subprocess
from contextlib import closing

import pytest
from testbed import children
from testbed.support import erasure
from testbed.support.callers import api
from testbed.support.commands import read_some
from testbed.support.erasure import in_files, in_histories, live_data, markers, reports
from testbed.support.nodes import roles
from testbed.support.streams import Reader, stream, write
from testbed.support.waiting import eventually

from .removals import REMOVALS, User

FLAGS = ["--segment-size=2MiB", "--max-value-size=64KiB", "--snapshot-entries=400"]
"""One snapshot is taken before the removals. Only the purge causes another."""


def take_snapshots(cluster, node):
    """Also fills a segment."""
    while not all(each.status(60)["snapshot_index"] for each in cluster.nodes):
        for _ in range(20):
            write(api(node), "filler", set={"a": "." * 12_000})


def begin_backup(raftctl, cleanup):
    """It waits for its reader while it copies chunks. Returns a function that reads all of it."""
    backup = children.start(raftctl.command(["backup", "-"]), stdout=subprocess.PIPE, env=raftctl.environment)
    cleanup.callback(children.kill, backup)
    received = b""
    while b"GONE-bulky_heaps" not in received:
        piece = read_some(backup.stdout, 120)
        assert piece, "the backup has no chunks"
        received += piece

    def finish():
        rest, _ = backup.communicate(timeout=300)
        assert backup.returncode == 0
        return received + rest

    return finish


def check_each_report(nodes):
    """A member's files must be clean as soon as it reports."""
    pending = {node.node_id: node for node in nodes}

    def have_reported():
        for name, report in reports(nodes[0]).items():
            if report["done"] and name in pending:
                assert in_files(pending.pop(name)) == {}
        return not pending

    eventually("the members to report", have_reported)


@pytest.mark.ci
@pytest.mark.parametrize(
    "moment",
    [pytest.param("early", marks=pytest.mark.extended), pytest.param("late", marks=pytest.mark.nightly(job="backups"))],
)
def test_a_purge_erases_every_marker(started_cluster, raftctl, cleanup, connect, moment):
    """Early: the leader dies before it logs the purge. Late: after that, and the follower returns last."""
    cluster = started_cluster(*FLAGS)
    leader, (survivor, absent) = roles(cluster)
    raftctl.connect(survivor, leader, absent)
    # Forwarded writes also leave their outcomes in the retry table.
    users = [User(survivor, removal.__name__) for removal in REMOVALS]
    removals = [removal(user) for removal, user in zip(REMOVALS, users, strict=True)]
    for removal in removals:
        next(removal)
    gone = set().union(*(user.markers["GONE"] for user in users))
    # The searches work: they find what is still there.
    assert gone == set().union(*in_files(survivor).values(), *in_files(leader).values())
    assert all(in_histories(survivor).values())
    take_snapshots(cluster, leader)
    absent.kill()
    finish_backup = begin_backup(raftctl, cleanup)

    watch = cleanup.enter_context(closing(Reader(api(survivor), "/v1/watch?prefix=&sessions=&heaps=")))
    assert watch.response.status == 200
    channel = connect(survivor)
    etcd_watch = erasure.watch_all(channel, 0)
    offset = survivor.get(stream("front", offset="now")).headers["stream-next-offset"]
    for removal in removals:
        next(removal, None)
    live = live_data(survivor)
    kept = set().union(*(user.markers["KEPT"] for user in users))
    assert (markers(live), markers(live, b"KEPT")) == (set(), kept)

    def wait_evicted():
        eventually("the history to be evicted", lambda: not erasure.can_watch(survivor, "prefix", 1))

    purge = cleanup.enter_context(closing(raftctl.start("purge", "--wait=10m")))
    eventually("the purge to begin", lambda: survivor.get("/v1/purge").json().get("index"))
    if moment == "late":
        wait_evicted()
    leader.kill()
    cluster.start([leader], timeout=60)
    eventually("the purge to wait for the backup", lambda: "backup" in str(reports(survivor).get(survivor.node_id)))
    wait_evicted()
    assert not any(report["done"] for report in reports(survivor).values())
    if moment == "early":
        cluster.start([absent], timeout=60)
    old_backup = finish_backup()
    raftctl("verify", "-", stdin=old_backup)
    assert {marker for marker in gone if "heaps" in marker} <= markers(old_backup)
    if moment == "late":
        check_each_report([survivor, leader])
        assert purge.process.poll() is None and in_files(absent)
        cluster.start([absent], timeout=60)
    check_each_report([survivor, leader, absent])
    assert purge.wait() == 0, purge.output

    for backup in raftctl("backup", "-").data, *(node.get("/v1/backup").body for node in cluster.nodes):
        assert markers(backup, b"KEPT") and markers(backup) == set()
    for node in cluster.nodes:
        assert {way: found for way, found in in_histories(node).items() if found} == {}
        assert in_files(node) == {}
        assert live_data(node) == live
    end = erasure.mark_histories(survivor)
    erasure.read_until(watch, end)
    channel.wait(lambda: end.encode() in channel.bodies[etcd_watch])
    assert absent.get(stream("front", offset=offset)).json() == []

    for node in cluster.nodes:
        node.kill()
    cluster.start(timeout=60)
    for retry, first in (each for user in users for each in user.retries):
        answer = retry()
        is_ended_grant = "token" in first.json() and answer.code == "lease_lost"
        assert answer == first or is_ended_grant or (answer.status, answer.code) == (409, "outcome_erased"), retry.args
        assert markers(answer.body) <= markers(repr(retry.args).encode()), retry.args
    assert all(live_data(node) == live for node in cluster.nodes)
