"""The first start after a restore, its revisions, and the backups of earlier releases."""

import json
import lzma
import shutil
from datetime import UTC, datetime, timedelta

import pytest
from testbed.history import RELEASED, versions_with
from testbed.support.backups import check, flip_bit, target
from testbed.support.callers import api
from testbed.support.commands import run
from testbed.support.etcd import call
from testbed.support.nodes import start
from testbed.support.waiting import eventually, wait_logged

pytestmark = pytest.mark.extended


def refusal_of(node, *flags):
    """The output of a node that must refuse to start."""
    status, output = run(*node.arguments, *flags)
    assert status != 0, output
    return output


def test_a_node_does_not_start_empty_after_a_failed_restore(raftctl, saved, spare, new_node, tmp_path):
    flip_bit(tmp_path / "complete", -1)
    raftctl("restore", "complete", *target(spare), status=1)
    for node in (spare, new_node()):
        assert "run raftctl restore again" in refusal_of(node)
    raftctl("restore", "split", "--contents", "chunks", *target(spare))
    start(spare)
    eventually("the node to be ready", lambda: spare.is_ready)
    check(spare, saved.versions[-1])


def test_a_node_does_not_start_empty_beside_a_restore_for_another_id(raftctl, saved, new_cluster, new_node):
    first, second = new_cluster("--peers", "", count=2).nodes
    first.peers = second.peers = []
    raftctl("restore", "complete", first.data, "--advertise-addr", first.cluster_address)
    for node in (second, new_node()):
        assert "--node-id node1" in refusal_of(node)
    start(first)
    eventually("the node to be ready", lambda: first.is_ready)
    check(first, saved.versions[-1])
    # The restored data has been opened, so it no longer stops other nodes.
    start(second)


def test_nodes_that_share_a_path_join_a_restored_node(raftctl, saved, new_cluster):
    cluster = new_cluster(joins=True)
    raftctl("restore", "complete", *target(cluster.nodes[0]))
    start(cluster.nodes[1])
    cluster.start([cluster.nodes[0], cluster.nodes[2]])
    cluster.wait_ready()
    for node in cluster.nodes:
        check(node, saved.versions[-1])


def test_nodes_that_list_an_unopened_restore_do_not_form_an_empty_cluster(raftctl, saved, new_cluster):
    """Two of three empty nodes are a majority of their --peers."""
    first, *others = new_cluster().nodes
    raftctl("restore", "complete", *target(first))
    for node in others:
        node.start()
    eventually("the nodes to exit or be ready", lambda: all(not node.is_running or node.is_ready for node in others))
    for node in others:
        assert not node.is_running and "restored data" in node.logged


def test_a_node_that_lists_a_running_restored_node_is_told_to_join(raftctl, saved, new_cluster):
    cluster = new_cluster(count=2)
    first, second = cluster.nodes
    raftctl("restore", "complete", *target(first))
    cluster.start([first])
    second.start()
    wait_logged(second, f"http://{first.cluster_address}/raft/join")
    assert not second.is_ready
    second.stop()
    second.start("--join", first.cluster_address)
    cluster.wait_ready()
    check(second, saved.versions[-1])


def test_a_restore_does_not_overwrite_a_node(raftctl, saved, source):
    assert api(source).put("key", "live").status == 201
    assert "exists" in raftctl("restore", "complete", *target(source), status=1).errors
    assert api(source).get("key").text == "live"


@pytest.mark.parametrize("flags", [[], ["--bump-revision", 5_000]])
def test_revisions_continue_at_the_microseconds_since_2026(raftctl, saved, spare, flags):
    def clock():
        return (datetime.now(UTC) - datetime(2026, 1, 1, tzinfo=UTC)) // timedelta(microseconds=1)

    before, old = clock(), raftctl.json("verify", "complete")["revision"]
    revision = raftctl.restore(spare, "complete", *flags, "--output", "json").json()["revision"]
    assert before <= revision < api(spare).put("key", "value").json()["revision"] < clock()
    assert before - old < int(call(api(spare), "kv/range", key=b"key").json()["header"]["revision"]) < clock()
    raftctl.connect(spare)
    raftctl("backup", "again")
    assert (
        raftctl.json("restore", "again", "data", "--cluster-port=1", f"--bump-revision={10**12}")["revision"]
        > revision + 10**12
    )


def test_a_bump_out_of_range_is_rejected(raftctl, saved):
    raftctl("restore", "complete", "data", "--cluster-port", 1, "--bump-revision", 2**53, status=64)


def check_recorded(node, version):
    """The node has the keys, session logs and heaps of that release's requests.json."""
    checked = 0
    for request in json.loads((RELEASED / version / "requests.json").read_text()):
        path, expected = request["path"], request["answer"]
        if not request.get("is_last") or request["status"] != 200 or request["method"] != "GET":
            continue
        if path.startswith(("/v1/kv/", "/v1/heaps/")) and not isinstance(expected, dict):
            assert api(node).ask("GET", path).text == str(expected)
        elif path == "/v1/kv" or path.endswith("/entries"):
            found = api(node).ask("GET", path).json()["entries"]
            for old, new in zip(expected["entries"], found, strict=True):
                assert old.items() <= new.items()
        elif "ttl" in expected and "state" in expected:
            found = api(node).ask("GET", path).json()
            assert (found["state"], found["ttl"]) == (expected["state"], expected["ttl"])
        else:
            continue
        checked += 1
    assert checked >= 4


def test_a_backup_of_release_0_1_restores(raftctl, spare):
    backup = lzma.decompress((RELEASED / "0.1" / "backup.xz").read_bytes())
    assert raftctl.json("verify", "-", stdin=backup)["complete"]
    raftctl.restore(spare, "-", stdin=backup)
    assert api(spare).get("first").text == "1"
    assert api(spare).get("a%2Fb%20%C3%BC").text == "odd"
    assert len(api(spare).ask("GET", "/v1/kv?prefix=many%2F&limit=1000").json()["entries"]) > 100
    assert api(spare).ask("GET", "/v1/sessions/log/entries").json()["entries"]


def test_a_backup_of_release_0_3_restores(raftctl, spare):
    assert raftctl.json("verify", RELEASED / "0.3" / "backup")["complete"]
    raftctl.restore(spare, RELEASED / "0.3" / "backup")
    check_recorded(spare, "0.3")


def test_a_backup_of_release_0_4_restores_with_and_without_its_contents(raftctl, spare, tmp_path):
    """The archive has the output of 0.4's `raftctl backup backup --contents contents` for the data beside it."""
    shutil.unpack_archive(RELEASED / "0.4" / "backup.tar.xz", tmp_path)
    assert "--contents DIR" in raftctl.restore_fails("backup")
    assert (
        "are not restored"
        in raftctl("restore", "backup", "bare", "--cluster-port=1", "--allow-missing-contents").errors
    )
    assert raftctl.json("verify", "backup", "--contents", "contents")["complete"]
    raftctl.restore(spare, "backup", "--contents", "contents")
    check_recorded(spare, "0.4")


@pytest.mark.ci
@pytest.mark.parametrize("release", versions_with("repository.tar.xz"))
def test_a_repository_of_a_release_restores(raftctl, spare, tmp_path, release):
    shutil.unpack_archive(RELEASED / release / "repository.tar.xz", tmp_path / "repo")
    assert raftctl.json("verify", "--repo", "repo")["ok"]
    raftctl.restore(spare, "--repo", "repo")
    check_recorded(spare, release)
