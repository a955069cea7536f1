"""Compacted logs, and what becomes of a cluster that lost its majority."""

import os
import re
from pathlib import Path

import pytest
from testbed.support.callers import api
from testbed.support.commands import output_of, run
from testbed.support.healing import wait_unready
from testbed.support.nodes import start
from testbed.support.waiting import wait_status, wait_voters

SMALL = ["--max-value-size=32KiB", "--segment-size=128KiB", "--snapshot-entries=20"]
"""Several segments after a few dozen writes."""


def fill(node):
    for number in range(60):
        assert api(node).put(f"key{number}", f"{number} " + "x" * (16 << 10)).status == 201


def expect_filled(node):
    for number in (0, 31, 59):
        assert api(node).get(f"key{number}").text.startswith(f"{number} ")


def wait_compacted(node):
    wait_status(node, "to compact its log", lambda s: s["first_log_index"] > 1 and s["snapshot_index"] > 0)


def test_a_compacted_log_is_started_from_its_snapshot(started_cluster):
    cluster = started_cluster(*SMALL)
    fill(cluster.nodes[0])
    for node in cluster.nodes:
        wait_compacted(node)
    for node in cluster.nodes:
        node.kill()
    cluster.start()
    for node in cluster.nodes:
        assert node.status(timeout=60)["snapshot_index"] > 0
        expect_filled(node)


def is_cached(path):
    """True if the page cache has the file at each of its first four MiB. A read that must not wait tells that."""
    with path.open("rb", buffering=0) as file:
        try:
            return all(os.preadv(file.fileno(), [bytearray(1)], n << 20, os.RWF_NOWAIT) for n in (3, 2, 1, 0))
        except BlockingIOError:
            return False


def test_the_log_and_snapshots_stay_out_of_the_page_cache(new_cluster, tmp_path):
    if output_of("stat", "--file-system", "--format=%T", tmp_path).strip() not in ("ext2/ext3", "xfs"):
        pytest.skip("this file system may have no direct writes")
    cluster = new_cluster("--segment-size=16MiB", "--snapshot-entries=20", count=1)
    cluster.start()
    (node,) = cluster.nodes
    for number in range(20):
        assert api(node).put(f"key{number}", bytes(700_000)).status == 201
    wait_status(node, "to write a snapshot", lambda status: status["snapshot_index"] > 0)
    node.kill()
    large = [path for path in tmp_path.rglob("*") if path.is_file() and path.stat().st_size > 4 << 20]
    assert {path.parent.name for path in large} == {"raft_log", "data"}
    assert not [path for path in large if is_cached(path)]


@pytest.mark.skipif(not Path("/sys/kernel/mm/transparent_hugepage").exists(), reason="the kernel has no huge pages")
def test_direct_writes_ask_for_one_huge_page(new_cluster):
    cluster = new_cluster(count=1)
    cluster.start()
    mappings = Path(f"/proc/{cluster.nodes[0].process.pid}/smaps").read_text().split("\nSize:")[1:]
    assert [int(each.split()[0]) for each in mappings if re.search(r"VmFlags:.* hg", each)] == [2048]


@pytest.mark.smoke
def test_who_comes_later_gets_the_snapshot(new_cluster):
    cluster = new_cluster(*SMALL, count=2, joins=True)
    first, second = cluster.nodes
    cluster.start([first])
    fill(first)
    wait_compacted(first)
    start(second)
    cluster.wait_ready()
    wait_voters(cluster, 2)
    expect_filled(second)
    assert second.status(timeout=60)["first_log_index"] > 1
    second.kill()
    start(second)
    cluster.wait_ready()
    expect_filled(second)


def test_one_survivor_becomes_a_cluster_of_its_own(started_cluster, programs):
    cluster = started_cluster(*SMALL)
    *others, survivor = cluster.nodes
    fill(others[0])
    cluster.wait_caught_up()
    # Without a majority no term begins and nothing is logged any more.
    for node in others:
        node.kill()
    old = survivor.status(timeout=60)
    recover = [programs.raftd, "recover", "--force-single", "--node-id", "node3", "--session-db-path", survivor.data]
    busy = run(*recover, "--yes")
    assert busy.status == 1 and "is in use by process" in busy.output

    survivor.kill()
    before = (survivor.directory / "FORMAT").read_text()
    told = run(*recover)
    assert told.status == 1 and "give --yes" in told.output
    assert f"last term {old['term']}, last index {old['log_length']}" in told.output
    assert (survivor.directory / "FORMAT").read_text() == before

    output_of(*recover, "--yes")
    assert Path(f"{survivor.directory}.before-recovery-1/FORMAT").exists()
    cluster.start([survivor])
    expect_filled(survivor)
    new = survivor.status(timeout=60)
    assert new["cluster_id"] != old["cluster_id"]
    assert new["term"] > old["term"]
    assert new["peers"] == []
    assert api(survivor).put("key0", "new").json()["revision"] > old["log_length"] + 1_000_000

    # The others still count it as a member, so it stops serving once they have a leader, until it no longer lists them.
    cluster.start(others)
    assert api(others[0]).get("key0").text.startswith("0 ")
    wait_unready(survivor, "counts node3 as a member")
    assert api(survivor).get("key0").status == 503
    for node in others:
        node.kill()
    wait_unready(survivor, "gone for good, remove it")
    assert api(survivor).get("key0").status == 503
    survivor.peers = []
    survivor.stop()
    cluster.start([survivor])
    assert api(survivor).get("key0").text == "new"
