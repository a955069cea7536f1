"""Backups in a single file, with or without a folder for the contents."""

import shutil
import signal
from contextlib import closing
from pathlib import Path

import pytest
from testbed.support.backups import check, flip_bit, metric, target, wait_backups, write
from testbed.support.callers import api
from testbed.support.commands import output_of
from testbed.support.etcd import etcdctl
from testbed.support.heaps import expect, get, noise, sha256, store, wait_verdict
from testbed.support.waiting import eventually

pytestmark = pytest.mark.extended


def test_a_backup_is_complete_by_default(raftctl, source):
    data = write(source, {"empty": b"", "small": b"small", "large": noise(1), "twin": noise(1)})
    report = raftctl.json("backup", "file")
    assert (report["file"], report["keys"], report["heaps"], report["complete"]) == ("file", 4, 4, True)
    assert report["new_contents_bytes"] == len(data["small"]) + len(data["large"])
    verified = raftctl.json("verify", "file")
    assert (verified["ok"], verified["complete"], verified["revision"]) == (True, True, report["revision"])
    restored = raftctl.restore(source, "file", "--output", "json").json()
    assert (restored["keys"], restored["heaps"], restored["incomplete_heaps"]) == (4, 4, 0)
    check(source, data)


def test_a_backup_passes_through_a_pipe(raftctl, source, tmp_path):
    data = write(source, {"large": noise(1)})
    output_of(
        *[
            "bash",
            "-o",
            "pipefail",
            "-c",
            '"$0" backup - --timeout 60 | tee copy | "$0" restore - "$@"',
            raftctl.binary,
        ],
        *["piped", *target(source)[1:]],
        cwd=tmp_path,
        env=raftctl.environment,
    )
    assert raftctl.json("verify", "-", stdin=(tmp_path / "copy").read_bytes())["complete"]
    source.kill()
    source.wipe()
    (tmp_path / "piped" / source.directory.name).rename(source.directory)
    source.start()
    eventually("the node to be ready", lambda: source.is_ready)
    check(source, data)


def test_a_contents_folder_receives_only_new_chunks(raftctl, source):
    for heap in ("first", "second"):
        data = store(source, heap)
        assert raftctl.json("backup", heap, "--contents", "chunks")["new_contents_bytes"] == len(data)
    assert raftctl.json("verify", "second", "--contents", "chunks")["complete"]
    raftctl.restore(source, "second", "--contents", "chunks")
    for heap in ("first", "second"):
        expect(source, heap, noise(heap))
    expect(source, "third", store(source, "third"))


def test_a_backup_expands_a_tilde_and_drops_a_carriage_return(raftctl, source, tmp_path):
    store(source, "h", b"data")
    raftctl("backup", "~/file\r", "--contents", "~/chunks\r")
    assert raftctl.json("verify", tmp_path / "file", "--contents", tmp_path / "chunks")["complete"]


def test_a_backup_replaces_corrupt_files_in_its_contents_folder(raftctl, source, tmp_path):
    data = store(source, "h", b"sound")
    raftctl("backup", "first", "--contents", "chunks")
    (file,) = (tmp_path / "chunks").iterdir()
    file.write_bytes(b"round")
    assert f"{file.name} is corrupt" in raftctl("backup", "second", "--contents", "chunks").errors
    assert file.read_bytes() == data


def test_a_backup_without_contents_says_so_and_is_not_recorded(raftctl, source):
    store(source, "h", b"contents")
    result = raftctl("backup", "bare", "--without-contents", "--output", "json")
    assert "1 heap are not in this backup" in result.errors and result.json()["complete"] is False
    assert "1 heap are not in this backup" in raftctl("backup", "-", "--without-contents").errors
    assert source.get("/v1/backup").headers["raftd-omitted-heap-contents"] == "1"
    assert metric(source, "last_revision") == 0
    result = raftctl("verify", "bare", "--output", "json")
    assert "1 heap are not in this backup" in result.errors
    assert (result.json()["ok"], result.json()["complete"]) == (True, False)


def test_a_backup_is_partial_until_missing_contents_are_supplied(raftctl, source, tmp_path):
    data = store(source, "h")
    raftctl("backup", "bare", "--without-contents")
    raftctl("backup", "whole", "--contents", "chunks")
    assert "1 heap (h) are not restored" in raftctl.restore(source, "bare", "--allow-missing-contents").errors
    wait_verdict(source, "copy the files of a backup into contents/")
    assert "MISSING" in raftctl("status", status=1).text

    with (
        closing(raftctl.start("backup", "lacking")) as to_file,
        closing(raftctl.start("backup", "--repo", "repo")) as to_repository,
    ):
        for backup in (to_file, to_repository):
            assert backup.wait() == 1 and "the contents of 1 heap (h)" in backup.output
    assert [path.name for path in tmp_path.glob("lacking*")] == ["lacking.incomplete"]
    assert [backup["status"] for backup in raftctl.json("backups", "--repo", "repo")["backups"]] == ["partial"]
    wait_backups(source, last=None, running=0)

    shutil.copytree(tmp_path / "chunks", source.directory / "contents", dirs_exist_ok=True)
    wait_verdict(source, "Healthy")
    expect(source, "h", data)


def test_only_one_backup_writes_a_name_and_a_killed_one_leaves_it_free(raftctl, source, tmp_path):
    def has_lock(command):
        try:
            return any("FLOCK" in file.read_text() for file in Path(f"/proc/{command.process.pid}/fdinfo").iterdir())
        except FileNotFoundError:
            return False

    write(source, {"h": b"contents"})
    source.send_signal(signal.SIGSTOP)
    with closing(raftctl.start("backup", "file", "--timeout", 300)) as first:
        eventually("the first backup to lock its file", lambda: has_lock(first))
        assert "another process is writing" in raftctl("backup", "file", status=1).errors
        assert has_lock(first) and (tmp_path / "file.partial").exists()
    assert not (tmp_path / "file").exists()
    source.send_signal(signal.SIGCONT)

    raftctl("backup", "file")
    written = (tmp_path / "file").read_bytes()
    assert "file already exists" in raftctl("backup", "file", status=1).errors
    assert [path.read_bytes() for path in tmp_path.glob("file*")] == [written]
    assert raftctl.json("verify", "file")["complete"]


@pytest.mark.parametrize("damage", ["truncated", "flipped"])
def test_a_damaged_file_fails_verify_and_restore(raftctl, saved, tmp_path, damage):
    intact = (tmp_path / "complete").read_bytes()
    snapshot_size = len(intact) - sum(map(len, saved.versions[-1].values()))
    # The snapshot of a file without contents is as long as this one without its contents marker.
    marker_size = snapshot_size - (tmp_path / "split").stat().st_size
    offsets = {0, snapshot_size // 2, snapshot_size - marker_size, snapshot_size - 1, snapshot_size, len(intact) - 1}
    file = tmp_path / "damaged"
    for offset in sorted(offsets):
        print("offset", offset, "of", len(intact))
        file.write_bytes(intact[:offset] if damage == "truncated" else intact)
        if damage == "flipped":
            flip_bit(file, offset)
        assert "damaged" in raftctl("verify", file, status=1).text
        raftctl.restore_fails(file)
    raftctl.restore_fails("-", stdin=file.read_bytes())
    report = raftctl.json("verify", file, status=1)
    assert (report["ok"], report["complete"], len(report["damaged"])) == (False, False, 1)


def test_bytes_after_the_end_fail_verify_and_restore(raftctl, saved, tmp_path):
    for name in ("complete", "split"):
        with open(tmp_path / name, "ab") as file:
            file.write(b"\n")
        raftctl("verify", name, status=1)
        raftctl.restore_fails(name)


@pytest.mark.parametrize("damage", ["missing", "corrupt"])
def test_a_damaged_contents_folder_fails_verify_and_restore(raftctl, saved, tmp_path, damage):
    chunk = tmp_path / "chunks" / sha256(saved.versions[-1]["changing"])
    (Path.unlink if damage == "missing" else flip_bit)(chunk)
    assert f"{chunk.name} is {damage}" in raftctl("verify", "split", "--contents", "chunks", status=1).text
    output = raftctl.restore_fails("split", "--contents", "chunks")
    assert f"{chunk.name} is {damage}" in output and "1 heap (changing)" in output


def test_a_flag_accepts_the_loss_of_contents(raftctl, saved, spare, tmp_path):
    data = saved.versions[-1]
    flip_bit(tmp_path / "complete", (tmp_path / "complete").read_bytes().index(data["changing"]))
    assert "--allow-missing-contents" in raftctl.restore_fails("complete")
    result = raftctl.restore(spare, "complete", "--allow-missing-contents", "--output", "json")
    assert result.json()["incomplete_heaps"] == 1 and "1 heap (changing) are not restored" in result.errors
    check(spare, {"shared": data["shared"]})
    assert api(spare).get("changing").body == data["changing"][:100]
    wait_verdict(spare, "copy the files of a backup into contents/")
    store(spare, "changing", b"rewritten")
    assert get(spare, "changing").body == b"rewritten"


@pytest.mark.debian("etcd-client")
def test_verify_checks_a_snapshot_from_etcdctl(raftctl, source, tmp_path):
    file = tmp_path / "snapshot"
    output_of(*etcdctl(source), "put", "key", "value")
    output_of(*etcdctl(source), "snapshot", "save", file)
    report = raftctl.json("verify", file)
    assert (report["ok"], report["complete"], report["keys"]) == (True, True, 1)
    intact = file.read_bytes()
    flip_bit(file, -1)
    assert "SHA-256" in raftctl("verify", file, status=1).errors
    raftctl.restore_fails(file)
    raftctl("verify", "-", stdin=intact[:-1], status=1)
