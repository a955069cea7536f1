"""--max-format on real nodes. test_rollback.py runs it with the binaries of the last release."""

import json
import shutil

import pytest
from testbed.history import DIRECTORIES
from testbed.support.callers import api
from testbed.support.commands import output_of
from testbed.support.nodes import start
from testbed.support.waiting import eventually, wait_logged

from .rolling import HELD_FORMAT, NEWEST_FORMAT, add_job, wait_format

HOLD = f"--max-format={HELD_FORMAT}"


def directory_format(node):
    return json.loads((node.directory / "FORMAT").read_text())["format_version"]


def restart(node, *flags):
    assert node.stop(timeout=60) == 0
    node.start(*flags)
    eventually("the node to be ready", lambda: node.is_ready)


def test_a_held_cluster_is_healthy_and_upgrades_once_the_setting_is_removed(started_cluster):
    cluster = started_cluster(HOLD)
    first = cluster.nodes[0]
    health = eventually(
        "a healthy cluster", lambda: (it := first.get("/v1/cluster").json())["status"] == "healthy" and it
    )
    assert "--max-format (RAFTD_MAX_FORMAT)" in health["format_hold"]
    assert {(member["log_format"], member["held_format"]) for member in health["members"]} == {(HELD_FORMAT,) * 2}
    assert health["format_hold"] in cluster.status_table()
    for node in cluster.nodes:
        assert api(node).put(node.node_id, "value").status == 201
        assert add_job(node).status == 200
        assert directory_format(node) == HELD_FORMAT

    for node in cluster.nodes:
        node.arguments.remove(HOLD)
        restart(node)
    wait_format(cluster.nodes, NEWEST_FORMAT)
    for node in cluster.nodes:
        assert (directory_format(node), node.status(timeout=60)["format_hold"]) == (NEWEST_FORMAT, None)
    assert first.get("/v1/queues/upgrade").json()["waiting"] == 1


def test_a_hold_never_lowers_the_format(node):
    wait_format([node], NEWEST_FORMAT)
    restart(node, HOLD)
    wait_logged(node, f"{HOLD.replace('=', ' ')} cannot lower the disk format")
    assert directory_format(node) == NEWEST_FORMAT and add_job(node).status == 200


@pytest.mark.parametrize("disk_format", [8, 9])
def test_a_hold_at_a_format_that_is_only_replayed_changes_no_file(new_cluster, tmp_path, disk_format):
    shutil.unpack_archive(DIRECTORIES / "0.11-held-at-8.tar.xz", tmp_path)
    node = new_cluster().nodes[0]

    def files():
        return {path: path.read_bytes() for path in node.directory.rglob("*") if path.is_file() and path.name != "LOCK"}

    before = files()
    node.start(f"--max-format={disk_format}")
    assert node.wait_stopped(timeout=60) == 64 and "--max-format" in node.logged
    assert files() == before


def test_a_restored_or_recovered_directory_keeps_a_held_format(started_cluster, programs, tmp_path):
    cluster = started_cluster(HOLD, count=1)
    (node,) = cluster.nodes
    assert api(node).put("key", "value").status == 201
    output_of(programs.raftctl, "backup", tmp_path / "backup", "--endpoints", node.url)
    node.kill()
    node.wipe()
    output_of(programs.raftctl, "restore", tmp_path / "backup", node.data, "--advertise-addr", node.cluster_address)
    assert directory_format(node) == HELD_FORMAT
    output_of(programs.raftd, "recover", "--force-single", "--data-dir", node.data, "--yes")
    start(node)
    cluster.wait_ready()
    assert api(node).get("key").text == "value"
    assert directory_format(node) == HELD_FORMAT
