"""Repositories: deduplication, selection, retention and verification."""

import hashlib
import json
import shutil
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from testbed.support.backups import backup_object, check, files, flip_bit, ids, write
from testbed.support.heaps import noise, sha256

pytestmark = pytest.mark.debian("rclone")


def chunk_ids(repository):
    return sorted(path.name.partition("-")[0] for path in (repository / "chunks").iterdir())


def chunks_of(*versions):
    """Each of these heaps is one chunk."""
    return sorted({sha256(contents) for data in versions for contents in data.values()})


def backdate(repository, backup, days):
    """Rewrites a backup's time, which is in the names of its objects and in its manifest."""
    manifest = backup_object(repository, "backups", backup)
    time = datetime.now(UTC) - timedelta(days=days)
    name = f"{time:%Y-%m-%dT%H%M%S}.000Z_{manifest.name.partition('_')[2]}"
    line = manifest.read_text().partition("\n")[0].replace(manifest.name, name)
    assert json.loads(line)["id"] == name
    manifest.write_text(f"{line}\n{hashlib.sha256(line.encode()).hexdigest()}\n")
    for folder in ("backups", "indexes", "snapshots"):
        backup_object(repository, folder, backup).rename(repository / folder / name)


def test_backups_share_chunks_and_the_newest_restores(raftctl, source, location, tmp_path):
    data = write(source, {"large": noise(1), "twin": noise(1), "changing": b"old"})
    first = raftctl.json("backup", "--repo", location)
    assert (first["new_contents_bytes"], first["complete"]) == (len(data["large"]) + 3, True)
    stored = files(tmp_path / "repo" / "chunks")
    data |= write(source, {"changing": b"newer"})
    second = raftctl.json("backup", RAFTCTL_REPO=location)
    assert second["new_contents_bytes"] == 5
    added = files(tmp_path / "repo" / "chunks").items() - stored.items()
    assert [contents for _, contents in added] == [b"newer"]

    listed = raftctl.json("backups", "--repo", location)
    assert listed["unfinished"] == []
    for entry, report in zip(listed["backups"], [first, second], strict=True):
        assert (entry.pop("status"), entry.pop("members")) == ("complete", [source.node_id])
        assert entry.items() <= report.items() and (entry["keys"], entry["heaps"]) == (3, 3)
    restored = raftctl.restore(source, "--repo", location, "--output", "json").json()
    assert restored["source"]["backup"] == second["backup"]
    check(source, data)
    assert not list(tmp_path.rglob("raftctl-staging-*"))


def test_a_backup_is_selected_by_time_or_id(raftctl, saved, spare):
    first, second, third = ids(saved.backups)
    rows = raftctl("backups", "--repo", "repo").text.splitlines()
    assert [row.split()[0] for row in rows] == ["BACKUP", first, second, third]
    before = ["--before", saved.backups[2]["time"]]
    assert raftctl.listed("repo", *before) == [first, second]
    assert ids(raftctl.json("verify", "--repo", "repo", "--backup", first[:10])["backups"]) == [first]
    raftctl.restore(spare, "--repo", "repo", *before)
    check(spare, saved.versions[1])
    raftctl.restore(spare, "--repo", "repo", "--backup", first[:10])
    check(spare, saved.versions[0])
    assert "matches" in raftctl.restore_fails("--repo", "repo", "--before", "2001-01-01T00:00")
    for flags in (["--before", "yesterday"], ["--backup", ""], ["--cluster", ""]):
        raftctl("backups", "--repo", "repo", *flags, status=64)


def test_clusters_are_restored_and_pruned_separately(raftctl, saved, source):
    write(source, {"shared": saved.versions[0]["shared"]})
    older = raftctl.json("backup", "--repo", "repo")
    assert older["new_contents_bytes"] == 0
    newer = raftctl.json("backup", "--repo", "repo", "--keep-last", 1)
    assert ids(newer["pruned"]["removed"]) == [older["backup"]]
    other = saved.backups[0]["cluster_id"]
    assert raftctl.listed("repo", "--cluster", other[:12]) == ids(saved.backups)

    question = raftctl.restore_fails("--repo", "repo")
    assert "--cluster" in question and other in question and newer["cluster_id"] in question
    assert raftctl.json("prune", "--repo", "repo", "--keep-last", 1, "--cluster", newer["cluster_id"])["removed"] == []
    kept = raftctl.json("prune", "--repo", "repo", "--keep-last", 0)["kept"]
    assert set(ids(kept)) == {saved.backups[2]["backup"], newer["backup"]}
    raftctl("verify", "--repo", "repo")
    raftctl.restore(source, "--repo", "repo", "--cluster", other[:12])
    check(source, saved.versions[2])


def test_prune_by_count_removes_unneeded_chunks_and_no_foreign_files(raftctl, saved, location, tmp_path):
    repository = tmp_path / "repo"
    foreign = {"README", "photos/cat", "chunks/nested/file", "indexes/@eaDir/file", f"chunks/{sha256(b'foreign')}"}
    foreign |= {f"{folder}/notes.txt" for folder in ("backups", "snapshots", "indexes", "chunks", "deletions")}
    for name in foreign:
        (repository / name).parent.mkdir(exist_ok=True)
        (repository / name).write_bytes(b"foreign")
    before = files(repository)
    planned = raftctl.json("prune", "--repo", location, "--keep-last", 2, "--dry-run")
    assert planned["dry_run"] and files(repository) == before

    done = raftctl.json("prune", "--repo", location, "--keep-last", 2)
    assert done == planned | {"dry_run": False}
    assert (ids(done["removed"]), ids(done["kept"])) == (ids(saved.backups[:1]), ids(saved.backups[1:]))
    assert (done["removed_chunks"], done["removed_bytes"]) == (1, len(saved.versions[0]["changing"]))
    backup, chunk = saved.backups[0]["backup"], sha256(saved.versions[0]["changing"])
    kept = {name: data for name, data in before.items() if f"_{backup}" not in name and chunk not in name}
    assert files(repository) == kept
    assert raftctl.json("verify", "--repo", "repo")["ok"]


def test_prune_by_days_always_keeps_the_newest_backup(raftctl, saved, tmp_path):
    def removed(*flags):
        return ids(raftctl.json("prune", "--repo", "repo", *flags)["removed"])

    backups = ids(saved.backups)
    assert removed("--keep-days", 1) == []
    for backup, days in zip(backups, [30.5, 20.5, 10.5], strict=True):
        backdate(tmp_path / "repo", backup, days)
    raftctl("prune", "--repo", "repo", status=64)
    assert removed("--keep-days", 31, "--keep-last", 1) == []
    assert removed("--keep-days", 1, "--keep-last", 3) == []
    assert removed("--keep-days", 30) == backups[:1]
    assert removed("--keep-days", 1) == backups[1:2]
    assert chunk_ids(tmp_path / "repo") == chunks_of(saved.versions[2])
    assert ids(raftctl.json("verify", "--repo", "repo")["backups"]) == backups[2:]


def damage_newest(repository, saved, folder, damage):
    """Damages an object that only the newest backup needs. Returns its path within the repository."""
    if folder == "chunks":
        (path,) = (repository / folder).glob(f"{sha256(saved.versions[2]['changing'])}-*")
    else:
        path = backup_object(repository, folder, saved.backups[2]["backup"])
    (Path.unlink if damage == "missing" else flip_bit)(path)
    return f"{folder}/{path.name}"


@pytest.mark.parametrize("damage", ["corrupt", "missing"])
@pytest.mark.parametrize("folder", ["chunks", "snapshots", "indexes", "backups"])
def test_a_damaged_object_is_named_and_fails_restore(raftctl, saved, tmp_path, folder, damage):
    name = damage_newest(tmp_path / "repo", saved, folder, damage)
    if (folder, damage) == ("backups", "missing"):
        # Without its manifest a backup cannot be distinguished from an interrupted one.
        assert ids(raftctl.json("backups", "--repo", "repo")["unfinished"]) == ids(saved.backups[2:])
        assert f"{name} is missing" in raftctl("verify", "--repo", "repo").errors
        assert f"{name} is missing" in raftctl("restore", "--repo", "repo", "older", "--cluster-port", 1).errors
        raftctl.restore_fails("--repo", "repo", "--backup", saved.backups[2]["backup"])
        return
    assert f"{name} is {damage}" in raftctl("verify", "--repo", "repo", status=1).text
    report = raftctl.json("verify", "--repo", "repo", status=1)
    assert not report["ok"]
    assert [backup["damaged"] for backup in report["backups"]] == [[], [], [{"object": name, "reason": damage}]]
    assert f"{name} is {damage}" in raftctl.restore_fails("--repo", "repo")


@pytest.mark.parametrize(("folder", "damage"), [("chunks", "corrupt"), ("chunks", "missing"), ("snapshots", "missing")])
def test_damage_is_found_through_rclone(raftctl, saved, tmp_path, folder, damage):
    name = damage_newest(tmp_path / "repo", saved, folder, damage)
    newest = ["--repo", f":local:{tmp_path}/repo", "--backup", saved.backups[2]["backup"]]
    assert f"{name} is {damage}" in raftctl("verify", *newest, status=1).text
    assert f"{name} is {damage}" in raftctl.restore_fails(*newest)


def test_the_advice_of_verify_repairs_the_older_backups_too(raftctl, saved, source, spare, tmp_path):
    write(source, saved.versions[2])
    corrupt = damage_newest(tmp_path / "repo", saved, "chunks", "corrupt")
    assert "Delete the corrupt chunks" in raftctl("verify", "--repo", "repo", status=1).errors
    (tmp_path / "repo" / corrupt).unlink()
    raftctl("backup", "--repo", "repo")
    raftctl("verify", "--repo", "repo")
    raftctl.restore(spare, "--repo", "repo", "--backup", saved.backups[2]["backup"])
    check(spare, saved.versions[2])


def test_a_flag_restores_without_the_index(raftctl, saved, spare, tmp_path):
    damage_newest(tmp_path / "repo", saved, "indexes", "missing")
    raftctl.restore(spare, "--repo", "repo", "--allow-missing-contents")
    check(spare, saved.versions[2])


def test_prune_keeps_an_older_backup_if_the_newest_lacks_a_chunk(raftctl, saved, tmp_path):
    damage_newest(tmp_path / "repo", saved, "chunks", "missing")
    assert ids(raftctl.json("prune", "--repo", "repo", "--keep-last", 1)["kept"]) == ids(saved.backups[1:])
    raftctl("verify", "--repo", "repo", "--backup", saved.backups[1]["backup"])


def test_a_wrong_location_is_not_taken_for_an_intact_repository(raftctl, location):
    assert "check the" in raftctl("verify", "--repo", location, status=1).errors
    assert "check the" in raftctl.restore_fails("--repo", location)


@pytest.mark.root
def test_what_root_writes_belongs_to_the_owner_of_the_repository(raftctl, source, tmp_path):
    repository = tmp_path / "repo"
    repository.mkdir()
    shutil.chown(repository, "nobody")
    write(source, {"h": b"contents"})
    raftctl("backup", "--repo", "repo")
    raftctl("verify", "--repo", "repo")
    assert {path.owner() for path in repository.rglob("*")} == {"nobody"}
