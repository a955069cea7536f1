"""The backup jobs of the last release, when an operator upgrades only the nodes."""

import pytest
from testbed.cluster import Cluster
from testbed.support.callers import api
from testbed.support.commands import output_of, run
from testbed.support.waiting import eventually
from testbed.timings import HANG_SECONDS

from .rolling import HELD_FORMAT, LAST_RELEASE, NEWEST_FORMAT, Plan, add_job, wait_format

pytestmark = [
    pytest.mark.nightly(job="upgrades", short=True),
    pytest.mark.parametrize("plan", [Plan(LAST_RELEASE, is_timed=False)], ids=["release"]),
]


def expect_restored_job(raftctl, programs, folder, *source):
    with Cluster.on_free_ports(programs, folder, count=1) as restored:
        (node,) = restored.nodes
        output_of(raftctl, "restore", *source, node.data, "--advertise-addr", node.cluster_address)
        restored.start(timeout=HANG_SECONDS)
        assert node.get("/v1/queues/upgrade").json()["waiting"] == 1


def test_it_rejects_the_newest_format_and_leaves_no_file(plan, old, node, tmp_path):
    wait_format([node], NEWEST_FORMAT)
    rejected = run(old.raftctl, "backup", tmp_path / "backup", "--endpoints", node.url)
    assert rejected.status != 0 and "upgrade this binary" in rejected.output, rejected.output
    assert not (tmp_path / "backup").exists()


def test_its_backups_of_the_held_format_are_restored(plan, old, programs, started_node, tmp_path):
    node = started_node(f"--max-format={HELD_FORMAT}")
    assert add_job(node).status == 200
    output_of(old.raftctl, "backup", tmp_path / "backup", "--endpoints", node.url)
    for name, raftctl in (("old", old.raftctl), ("new", programs.raftctl)):
        expect_restored_job(raftctl, programs, tmp_path / name, tmp_path / "backup")


def test_its_shipper_reports_only_what_can_be_restored(plan, old, programs, old_cluster, spawn, tmp_path):
    cluster = old_cluster()
    first = cluster.nodes[0]
    backup = [old.raftctl, "backup", "--repo", tmp_path / "repository", "--endpoints", cluster.endpoints]

    def wait_shipped(answer):
        def is_shipped():
            shipping = first.get("/v1/cluster").json()["backups"]["continuous"]
            return shipping and not shipping["needs_backup"] and shipping["revision"] >= answer.json()["revision"]

        eventually("the write to be shipped", is_shipped)

    spawn(*backup, "--follow")
    wait_shipped(api(first).put("key", "value"))
    for node in cluster.nodes:
        cluster.restart(node, programs.raftd, HANG_SECONDS)
    wait_format(cluster.nodes, NEWEST_FORMAT)
    rejected = run(*backup)
    assert rejected.status != 0 and "upgrade this binary" in rejected.output, rejected.output
    wait_shipped(add_job(first))
    expect_restored_job(
        programs.raftctl, programs, tmp_path / "restored", "--repo", tmp_path / "repository", "--latest"
    )
