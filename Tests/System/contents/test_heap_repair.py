"""Copies that are missed, lost or rotten, and the cures that the verdict names."""

import shutil

from testbed.client import NoAnswer
from testbed.support.callers import api
from testbed.support.heaps import (
    QUICK_SWEEPS,
    chunk_files,
    delete,
    expect,
    figure,
    get,
    put,
    sha256,
    store,
    wait_holding,
    wait_verdict,
)
from testbed.support.nodes import roles
from testbed.support.waiting import eventually, wait_logged


def rot(file):
    data = file.read_bytes()
    file.write_bytes(data[:-1] + bytes([data[-1] ^ 1]))


def is_sound(node):
    return all(sha256(file.read_bytes()) == file.name for file in chunk_files(node))


def test_a_node_catches_up_from_behind_snapshots_and_sweeps(started_cluster):
    cluster = started_cluster("--max-value-size=32KiB", "--segment-size=128KiB", "--snapshot-entries=20", QUICK_SWEEPS)
    leader, (away, _) = roles(cluster)
    kept, gone = store(leader, "kept"), store(leader, "gone", b"gone")
    wait_holding(len(kept + gone), away)
    away.kill()
    delete(leader, "gone")
    new = store(leader, "new")
    wait_holding(len(kept + new), leader)

    def is_compacted():
        assert api(leader).put("filler", bytes(30_000)).status in (200, 201)
        return not any(leader.directory.glob("raft_log/0000000[1-3].segment"))

    eventually("the log to be compacted", is_compacted)
    cluster.start([away])
    wait_holding(len(kept + new), away)
    assert [file.name for file in chunk_files(away)] == [file.name for file in chunk_files(leader)]
    expect(away, "new", new)


def test_a_lost_folder_fills_again(cluster):
    _, (stopped, running) = roles(cluster)
    data, unread = store(stopped, "h"), store(stopped, "unread")
    wait_holding(len(data + unread), *cluster.nodes)
    stopped.kill()
    for node in (stopped, running):
        shutil.rmtree(node.directory / "contents")
    cluster.start([stopped])
    expect(running, "h", data)
    wait_holding(len(data + unread), *cluster.nodes)
    wait_verdict(running, "Healthy")


def test_rot_is_never_served_and_is_mended_also_where_nobody_reads(cluster):
    node = cluster.nodes[0]
    data, unread = store(node, "h"), store(node, "unread", b"unread")
    wait_holding(len(data + unread), *cluster.nodes)
    for file in chunk_files(node):
        rot(file)
    expect(node, "h", data)
    wait_logged(node, "is corrupt: its digest does not match")
    eventually("all files to be mended", lambda: is_sound(node))
    assert figure(node, "damaged_total") == len(chunk_files(node))


def test_a_download_that_meets_a_lost_chunk_breaks(node):
    data = store(node, "h")
    rot(next(file for file in chunk_files(node) if data.endswith(file.read_bytes())))
    try:
        status = get(node, "h").status
    except NoAnswer:
        status = None
    assert status in (503, None)


def test_contents_come_back_with_the_member_that_has_them(cluster):
    leader, (holder, other) = roles(cluster)
    data = store(leader, "h")
    wait_holding(len(data), *cluster.nodes)
    holder.kill()
    for file in chunk_files(leader) + chunk_files(other):
        file.unlink()
    refused = get(leader, "h")
    assert refused.status == 503 and f"Restart {holder.node_id}" in refused.text
    assert f"Restart {holder.node_id};" in wait_verdict(leader, "contents of 1 heap (h) are on no reachable member")
    cluster.start([holder])
    wait_holding(len(data), *cluster.nodes)
    wait_verdict(leader, "Healthy")


def test_each_cure_for_lost_contents(member):
    heaps = ["copied", "deleted", "written"]
    for heap in heaps:
        store(member, heap, heap.encode())
    for file in chunk_files(member):
        rot(file)
    assert [get(member, heap).status for heap in heaps] == [503, 503, 503]
    verdict = wait_verdict(member, "contents of 3 heaps (copied, deleted, written)")
    assert "into contents/ of any member, rewrite the heaps, or delete them" in verdict
    assert figure(member, "lost_heaps") == 3
    (member.directory / "contents" / sha256(b"copied")).write_bytes(b"copied")
    store(member, "written", b"written")
    delete(member, "deleted")
    wait_verdict(member, "Healthy")
    for heap in ("copied", "written"):
        expect(member, heap, heap.encode())


def test_a_minority_takes_no_upload_and_serves_stale_reads(cluster):
    leader, others = roles(cluster)
    data = store(leader, "h")
    wait_holding(len(data), leader)
    cluster.wait_caught_up()
    for node in others:
        node.kill()
    refused = put(leader, "h", b"alone")
    assert refused.status == 503 and all(node.node_id in refused.text for node in others)
    expect(leader, "h?consistency=stale", data)
