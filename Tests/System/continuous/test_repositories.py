"""A second repository, a copied machine and a former cluster."""

import os
import re
import shutil
from signal import SIGCONT, SIGSTOP

import pytest
from testbed.fixtures import kill_running
from testbed.node import Node
from testbed.s3 import S3Server
from testbed.support.backups import files, wait_backups, wait_stopped
from testbed.support.conda import require_conda
from testbed.support.continuous import Data, segment_with, wait_restorable
from testbed.support.nodes import PATIENCE, start
from testbed.support.waiting import eventually


@pytest.fixture(
    params=[
        pytest.param("folder", marks=pytest.mark.extended),
        pytest.param("s3", marks=pytest.mark.nightly(job="backups")),
    ]
)
def remove(request, raftctl, cleanup, tmp_path):
    """Chooses the storage of `raftctl.repository`. Returns a function that removes a folder from it."""
    if request.param == "folder":
        return lambda folder: shutil.rmtree(raftctl.repository / folder)
    require_conda("minio", [os.environ.get("MINIO_BINARY") or "minio"], ["minio-server"])
    server = cleanup.enter_context(S3Server(tmp_path / "s3", "minio"))
    password = server.rclone("obscure", "password").decode().strip()
    raftctl.repository = f":crypt,remote='{server.bucket}/raftd',password={password}:repo"
    raftctl.environment |= server.remote | {"RAFTCTL_REPO": raftctl.repository}
    return lambda folder: server.rclone("delete", f"{raftctl.repository}/{folder}")


def test_each_scheduled_job_is_due_by_its_own_repository(raftctl, data, node, remove):
    jobs = [["--every=1h"], ["--every=24h", "--secondary", f"--repo={raftctl.repository}-offsite"]]
    assert [raftctl.json("backup", *job)["complete"] for job in jobs] == [True, True]
    assert [raftctl.json("backup", *job)["skipped"] for job in jobs] == [True, True]
    assert "offsite" not in wait_backups(node, interval=3600, running=0)["last"]["location"]


@pytest.mark.extended
def test_a_second_job_in_the_same_repository_is_warned_of_the_shared_retention(raftctl, data, node):
    assert "retention" not in raftctl("backup", "--every=1h", "--keep-last=24").errors
    wait_backups(node, interval=3600, running=0)
    assert "retention" not in raftctl("backup", "--every=24h", "--secondary", "--repo=offsite").errors
    assert "shortest retention" in raftctl("backup", "--every=24h", "--keep-days=30").errors


@pytest.mark.extended
def test_a_second_job_does_not_hide_that_the_first_has_stopped(raftctl, data, node):
    raftctl("backup", "--every=2s")
    raftctl("backup", "--repo=offsite")
    wait_backups(node, overdue=True)
    job = "backup", "--every=2s", "--secondary", "--repo=offsite"
    eventually("a backup", lambda: raftctl.json(*job).get("complete"))
    assert "no scheduled backup" in raftctl("health", "--wait=1s", status=1).text


@pytest.mark.extended
@pytest.mark.parametrize("change", [[], ["--repo=moved"]])
def test_the_schedule_follows_a_changed_job(raftctl, data, node, change):
    raftctl("backup", "--every=1s")
    data.put("key")
    raftctl("backup", "manual.backup")
    wait_backups(node, overdue=True)
    raftctl("backup", "--every=1h", *change)
    wait_backups(node, overdue=False, interval=3600)


def test_a_missing_log_is_damage_only_where_it_was_shipped(raftctl, data, node, remove):
    offsite = f"{raftctl.repository}-offsite"
    shipper = raftctl.follow()
    wait_restorable(node, data.put("key", "old"))
    for repository in (raftctl.repository, offsite):
        raftctl("backup", "--repo", repository)
    wait_restorable(node, data.put("key", "new"))
    shipper.close()
    for folder in ("log", "lists"):
        remove(folder)
        assert "is missing" in raftctl.replay_fails("--latest")
        assert "its log is DAMAGED" in raftctl("verify", status=1).text
    assert "--backup" in raftctl.replay_fails()
    assert raftctl.replayed("--backup", raftctl.listed("repo")[-1]) == {"kv/key": "old"}
    assert raftctl.contents("--from", offsite) == {"kv/key": "old"}
    raftctl("verify", "--repo", offsite)
    assert "has no log" in raftctl("export", "--from", offsite, "--latest").errors


def test_a_copied_machine_is_noticed_and_prunes_nothing(raftctl, data, node, programs, cleanup, remove, tmp_path):
    raftctl.follow()
    wait_restorable(node, data.put("owner", "both"))
    staging = Node.standalone(programs.raftd, tmp_path / "copy", tmp_path / "copy.log", *PATIENCE)
    cleanup.callback(kill_running, staging)
    node.send_signal(SIGSTOP)
    wait_stopped(node)
    shutil.copytree(node.directory, staging.directory)
    node.send_signal(SIGCONT)
    wait_restorable(node, max(data.put("owner", "production") for _ in range(20)))
    (own,) = raftctl.listed(raftctl.repository)

    start(staging)
    eventually("the copy to be ready", lambda: staging.is_ready)
    raftctl.connect(staging)
    copy = raftctl.follow("--keep-last=1")
    wait_restorable(staging, Data(staging).put("owner", "staging"))
    copy.wait_logged("This shipper writes history")
    raftctl("backup", "--keep-last=1", "--wait-for-copies")
    copy.close()

    raftctl.connect(node)
    eventually("a degraded status", lambda: "conflicting histories" in raftctl("health", status=None).text)
    for errors in (raftctl.replay_fails("--latest"), raftctl.replay_fails(), raftctl("verify", status=1).errors):
        assert "conflicting histories" in errors
    assert raftctl.replayed("--latest", "--backup", own) == {"kv/owner": "production"}
    raftctl("prune", "--remove-history", re.search(r"writes history (\d+)", copy.logged)[1])
    assert raftctl.replayed("--latest") == {"kv/owner": "production"}
    raftctl("verify")
    raftctl("health", "--wait=120s")


@pytest.mark.extended
def test_after_a_rollback_only_a_single_command_prunes_at_once(raftctl, data, node, tmp_path):
    node.stop()
    shutil.copytree(node.directory, tmp_path / "image")
    start(node)
    eventually("the node", lambda: node.is_ready)
    for _ in range(10):
        data.put("key", "PRIVATE")
    raftctl("backup")
    node.stop()
    shutil.rmtree(node.directory)
    (tmp_path / "image").rename(node.directory)
    start(node)
    eventually("the node", lambda: node.is_ready)
    for options, count in (["--every=1h"], 2), (["--wait-for-copies"], 2), ([], 1):
        raftctl("backup", "--keep-last=1", *options)
        assert len(raftctl.listed(raftctl.repository)) == count
    assert not any(b"PRIVATE" in stored for stored in files(raftctl.repository).values())


@pytest.mark.extended
def test_pruning_names_a_former_cluster_for_the_erasure(raftctl, data, spare):
    data.write("chat", "PRIVATE")
    raftctl("backup")
    raftctl.restore(spare)
    raftctl.connect(spare)
    Data(spare).delete("sessions/chat")
    raftctl("purge")
    (command,) = re.findall(r"raftctl (prune --remove-cluster \w+)", raftctl("backup", "--keep-last=1").errors)
    raftctl(*command.split())
    assert not any(b"PRIVATE" in stored for stored in files(raftctl.repository).values())


@pytest.mark.extended
def test_the_advice_of_verify_ends_its_error(raftctl, data, node):
    raftctl.follow()
    wait_restorable(node)
    lost = wait_restorable(node, data.put("lost"))
    wait_restorable(node, data.put("later"))
    segment_with(raftctl.repository, lost).path.unlink()
    raftctl("backup")
    raftctl(*re.search(r"raftctl (prune .*)", raftctl("verify", status=1).errors)[1].split())
    raftctl("verify")


def test_a_time_without_a_zone_is_rejected_outside_utc(raftctl):
    raftctl.repository.mkdir()
    for time, zone, is_rejected in [
        ("2026-12-24 18:00", "CET-1", True),
        ("2026-12-24", "CET-1", True),
        ("2026-12-24 18:00", "UTC0", False),
        ("2026-12-24T18:00Z", "CET-1", False),
        ("2026-12-24T18:00-05:00", "CET-1", False),
    ]:
        assert (
            "has no zone" in raftctl("backups", "--before", time, TZ=zone, status=64 * is_rejected).errors
        ) == is_rejected
    for words in "export --from=repo --at", "restore new --cluster-port=1 --at", "verify --before", "changes --since":
        assert "has no zone" in raftctl(*words.split(), "2026-01-02 18:00", TZ="EST5", status=64).errors
