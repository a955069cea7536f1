"""Backups after a loss: of chunks, of recent writes, of the repository, or of a whole cluster."""

import shutil

import pytest
from testbed.small_disk import SmallDisk
from testbed.support.backups import check, files, ids, metric, wait_backups, write
from testbed.support.callers import api
from testbed.support.commands import shared_library
from testbed.support.heaps import noise, sha256
from testbed.support.nodes import start
from testbed.support.waiting import eventually

FAILING_CALL = """
#include <errno.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

int CALL(int descriptor) {
    struct stat file;
    int fails = fstat(descriptor, &file) == 0 && CONDITION;
    int result = syscall(SYS_CALL, descriptor);
    if (!fails) return result;
    errno = ERROR;
    return -1;
}
"""


def failing(call, condition, error, folder):
    """A library for LD_PRELOAD. `condition` is a C expression on the `struct stat` named `file`."""
    source = FAILING_CALL.replace("CALL", call).replace("CONDITION", condition).replace("ERROR", error)
    return shared_library(source, folder)


def append_step(node, log):
    assert api(node).ask("POST", f"/v1/sessions/{log}/entries", json={"code": "", "output_heap": "h"}).status < 300


def restart(node):
    start(node)
    eventually("the node to be ready", lambda: node.is_ready)


@pytest.mark.extended
def test_lost_chunks_make_a_partial_backup_of_everything_else(raftctl, source):
    intact = write(source, {"intact": b"contents"})
    complete = raftctl.json("backup", "--repo", "repo")
    lost = write(source, {f"lost{number}": noise(number, 100) for number in range(40)})
    source.stop()
    for contents in lost.values():
        (source.directory / "contents" / sha256(contents)).unlink()
    restart(source)

    report = raftctl.json("backup", "file", status=1)
    assert (report["file"], report["complete"]) == ("file.incomplete", False)
    assert set(report["incomplete_heap_names"]) == lost.keys()
    pruning = ["backup", "--repo", "repo", "--keep-last", 1]
    assert "is partial" in raftctl(*pruning, status=1).errors
    newest = raftctl.json(*pruning, "--allow-missing-contents")
    listed = raftctl.json("backups", "--repo", "repo")["backups"]
    assert ids(listed) == ids([complete, newest]) and [backup["status"] for backup in listed] == ["complete", "partial"]
    assert "of this interval is partial" in raftctl(*pruning, "--every", "1h", status=1).errors
    assert metric(source, "last_revision") == complete["revision"]

    for backup in (["file.incomplete"], ["--repo", "repo"]):
        assert "partial" in raftctl("verify", *backup, status=1).errors
        raftctl("verify", *backup, "--allow-missing-contents")
        raftctl.restore_fails(*backup)
        raftctl.restore(source, *backup, "--allow-missing-contents")
        check(source, intact)


@pytest.mark.root
@pytest.mark.debian("rclone")
@pytest.mark.parametrize("backend", ["", ":local:"])
def test_a_job_that_finds_its_repository_full_applies_its_retention(raftctl, source, cleanup, tmp_path, backend):
    disk = cleanup.enter_context(SmallDisk(tmp_path / "disk", 1))
    job = ["backup", "--repo", f"{backend}{disk.path}/repo", "--keep-last"]
    for number in range(3):
        write(source, {"h": noise(number, 280_000)})
        newest = raftctl.json(*job, 9)
    write(source, {"h": noise(3, 280_000)})
    assert "removed 0 backups" in raftctl(*job, 9, status=1).errors
    assert "removed 2 backups" in raftctl(*job, 1, status=1).errors
    assert raftctl.listed(job[2]) == ids([newest])
    raftctl(*job, 1)
    raftctl("verify", "--repo", job[2])


@pytest.mark.root
@pytest.mark.debian("rclone")
def test_a_small_temporary_directory_is_named_and_not_taken_for_damage(raftctl, source, cleanup, tmp_path, random):
    disk = cleanup.enter_context(SmallDisk(tmp_path / "disk", 1))
    write(source, {f"h{number}": random.randbytes(random.randrange(400_000, 2_000_000)) for number in range(3)})
    raftctl("backup", "--repo", "repo")
    location = f":local:{tmp_path}/repo"
    for words in (
        ["backup", "--repo", f"{location}2"],
        ["verify", "--repo", location],
        ["restore", "--repo", location, "restored", "--cluster-port", 1, "--allow-missing-contents"],
    ):
        text = raftctl(*words, status=1, TMPDIR=str(disk.path)).text
        assert "set TMPDIR" in text and "damaged" not in text.lower(), words


def test_the_backup_after_a_disk_rollback_is_the_newest(raftctl, source, tmp_path):
    source.stop()
    shutil.copytree(source.directory, tmp_path / "image")
    restart(source)
    for _ in range(15):
        write(source, {"h": b"before the rollback"})
    abandoned = raftctl.json("backup", "--repo", "repo")
    source.kill()
    source.wipe()
    (tmp_path / "image").rename(source.directory)
    restart(source)
    current = raftctl.json("backup", "--repo", "repo")
    assert current["revision"] < abandoned["revision"]
    assert raftctl.listed("repo") == ids([abandoned, current])
    assert raftctl.json("restore", "--repo", "repo", "new", "--cluster-port", 1)["source"].items() <= current.items()
    last = raftctl.json("backup", "--repo", "repo", "--keep-last", 1)
    assert raftctl.listed("repo") == ids([last])


def test_a_scheduled_run_replaces_a_last_backup_that_has_vanished(raftctl, source, tmp_path):
    scheduled = ["backup", "--repo", "repo", "--every", "1h", "--output", "json"]
    assert not raftctl(*scheduled).json()["last_backup_missing"]
    eventually("the record", lambda: wait_backups(source)["last"])
    shutil.rmtree(tmp_path / "repo")
    result = raftctl(*scheduled)
    assert result.json()["last_backup_missing"] and "is not in repo" in result.errors
    assert raftctl.listed("repo") == ids([result.json()])


@pytest.mark.parametrize("call", ["close", "fsync"])
def test_a_late_write_error_fails_the_backup(raftctl, source, tmp_path, call):
    write(source, {"h": noise(1, 50_000)})
    library = failing(call, "S_ISREG(file.st_mode) && file.st_size >= 50000", "EIO", tmp_path)
    for words in (["file"], ["file", "--contents", "chunks"], ["--repo", "repo"]):
        assert "EIO" in raftctl("backup", *words, status=1, LD_PRELOAD=str(library)).errors
    assert not list(tmp_path.glob("file*")) and not files(tmp_path / "chunks") and not files(tmp_path / "repo")


@pytest.mark.extended
def test_a_share_that_cannot_fsync_directories_holds_backups(raftctl, source, tmp_path):
    write(source, {"h": b"contents"})
    share = {"LD_PRELOAD": str(failing("fsync", "S_ISDIR(file.st_mode)", "EINVAL", tmp_path))}
    for words in (["file"], ["split", "--contents", "chunks"], ["--repo", "repo"]):
        raftctl("backup", *words, **share)
        raftctl("verify", *words, **share)
    raftctl("export", "all.jsonl", **share)


def test_a_dead_cluster_is_shown_with_its_members_and_can_be_removed(raftctl, saved, source, tmp_path):
    write(source, {"shared": saved.versions[0]["shared"]})
    live = raftctl.json("backup", "--repo", "repo")
    assert source.node_id in raftctl("backups", "--repo", "repo").text
    assert f"members {source.node_id}" in raftctl.restore_fails("--repo", "repo")
    dead = saved.backups[0]["cluster_id"]
    raftctl("prune", "--repo", "repo", "--remove-cluster", dead[:7], status=64)
    assert ids(raftctl.json("prune", "--repo", "repo", "--remove-cluster", dead[:8])["removed"]) == ids(saved.backups)
    assert ids(raftctl.json("verify", "--repo", "repo")["backups"]) == ids([live])
    assert len(files(tmp_path / "repo/chunks")) == 1


@pytest.mark.parametrize(("flags", "version"), [([], 11), (["--max-format=10"], 10)])
def test_the_snapshot_version_tells_an_older_raftctl_whether_to_upgrade(raftctl, started_node, flags, version):
    node = started_node(*flags)
    assert api(node).ask("GET", "/v1/backup").body[8] == version
    assert raftctl("backup", "-", "--endpoints", node.url).data[8] == version
    future = bytearray(api(node).ask("GET", "/v1/backup").body)
    future[8] = 99
    assert "upgrade this binary" in raftctl("verify", "-", stdin=future, status=1).errors


def test_reports_count_conversations(raftctl, source):
    for name in ("first", "second", "second"):
        append_step(source, name)
    for number, backup in enumerate((["file"], ["--repo", "repo"])):
        assert raftctl.json("backup", *backup)["conversations"] == 2
        assert "2 conversations" in raftctl("verify", *backup).text
        assert raftctl.json("restore", *backup, f"new{number}", "--cluster-port", 1)["conversations"] == 2
    assert raftctl.json("backups", "--repo", "repo")["backups"][0]["conversations"] == 2
    assert "2 conversations" in raftctl("backup", "--repo", "repo").text
    assert "conversations" not in raftctl("backup", "piped").text
