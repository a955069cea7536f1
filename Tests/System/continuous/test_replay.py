"""export, restore, verify and prune of a repository with a shipped log."""

import re
import shutil
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

import pytest
from testbed.cluster import Cluster
from testbed.support.backups import backup_object, flip_bit
from testbed.support.continuous import (
    Data,
    Operator,
    contents,
    last_restorable,
    moment_between_writes,
    segment_with,
    segments,
    wait_restorable,
)
from testbed.support.heaps import expect, noise, store
from testbed.support.nodes import PATIENCE


@dataclass(frozen=True)
class Moment:
    revision: int
    time: str
    contents: dict
    heap: bytes


@dataclass(frozen=True)
class History:
    repository: Path
    moments: list[Moment]
    """The first is in the older backup, and the third in the newer one. No two are in one segment."""


@pytest.fixture(scope="module")
def history(programs, tmp_path_factory):
    folder = tmp_path_factory.mktemp("history")
    with Cluster.on_free_ports(programs, folder, ["--peers", "", *PATIENCE], count=1) as cluster, ExitStack() as stack:
        cluster.start()
        (node,) = cluster.nodes
        raftctl, data = Operator(programs, folder, stack), Data(node)
        raftctl.connect(node)
        moments = []
        for number in range(4):
            heap = store(node, "heap", noise(number, 20_000))
            data.write("chat", f"message {number}")
            revision = data.put("key", f"value {number}")
            state = {"sessions/chat": [f"message {each}" for each in range(number + 1)], "kv/key": f"value {number}"}
            moments.append(Moment(revision, moment_between_writes(), state, heap))
            if number == 0:
                raftctl.follow()
            wait_restorable(node, revision)
            if number == 2:
                raftctl("backup")
    return History(raftctl.repository, moments)


@pytest.fixture
def moments(history, raftctl):
    """Copies the repository to the test's folder."""
    shutil.copytree(history.repository, raftctl.repository)
    return history.moments


def bundle_with(raftctl, heap):
    (path,) = (path for path in (raftctl.repository / "bundles").iterdir() if heap in path.read_bytes())
    return path


@pytest.mark.smoke
def test_export_returns_a_revision_a_time_and_the_latest_moment(raftctl, moments):
    for moment in moments[1:]:
        assert raftctl.replayed("--revision", moment.revision) == moment.contents
        assert raftctl("export", "--from=repo", "--heap=heap", "--revision", moment.revision).data == moment.heap
    for moment in moments[1:3]:
        assert raftctl.replayed("--at", moment.time) == moment.contents
    assert raftctl.replayed("--revision", moments[1].revision - 1)["kv/key"] == "value 0"
    assert raftctl.replayed("--latest") == moments[3].contents


def test_the_default_is_the_latest_moment_unless_a_backup_is_chosen(raftctl, moments):
    end, newest = segments(raftctl.repository)[-1].last, raftctl.json("backups")["backups"][-1]
    for words in [], ["--cluster", newest["cluster_id"]]:
        assert raftctl.replayed(*words) == moments[3].contents
    assert raftctl.json("restore", "restored", "--cluster-port=1")["replayed_to"]["revision"] == end
    for words in ["--backup", newest["backup"]], ["--before", moments[3].time]:
        export = raftctl("export", "--from=repo", *words)
        assert contents(export) == moments[2].contents
        assert re.search(rf"can also restore the moments up to \S+ \(revision {end}\)", export.errors)


@pytest.mark.parametrize("damage", [Path.unlink, flip_bit], ids=["lost", "corrupt"])
@pytest.mark.parametrize("words", [[], ["--latest"]], ids=["default", "latest"])
def test_the_latest_moment_is_complete_or_fails(raftctl, moments, damage, words):
    newest = raftctl.json("backups")["backups"][-1]
    for segment in segments(raftctl.repository):
        if segment.last > newest["revision"]:
            damage(segment.path)
    assert last_restorable(raftctl.replay_fails(*words)) == newest["revision"]
    assert last_restorable(raftctl.restore_fails(*words)) == newest["revision"]
    assert raftctl.replayed("--backup", newest["backup"]) == moments[2].contents


def test_an_older_backup_does_not_pass_for_a_damaged_one(raftctl, data):
    for value in "old", "new":
        data.put("key", value)
        raftctl("backup")
    flip_bit(backup_object(raftctl.repository, "snapshots", raftctl.listed("repo")[-1]))
    assert "is damaged" in raftctl.restore_fails("--latest")


@pytest.mark.parametrize("option, number", [("--revision", 1), ("--at", 1), ("--latest", 3), (None, 3)])
def test_a_restored_node_has_the_moment_and_reuses_no_shipped_revision(raftctl, moments, spare, option, number):
    moment = moments[number]
    words = {"--revision": [option, moment.revision], "--at": [option, moment.time], "--latest": [option], None: []}
    raftctl.restore(spare, *words[option])
    raftctl.connect(spare)
    assert raftctl.contents() == moment.contents
    expect(spare, "heap", moment.heap)
    assert Data(spare).put("new") > segments(raftctl.repository)[-1].last


@pytest.mark.parametrize("damage", [Path.unlink, flip_bit], ids=["lost", "corrupt"])
def test_a_damaged_segment_fails_with_the_last_restorable_moment(raftctl, moments, damage):
    segment = segment_with(raftctl.repository, moments[1].revision)
    damage(segment.path)
    for words in (["--revision", moments[1].revision], ["--at", moments[1].time]):
        assert last_restorable(raftctl.replay_fails(*words)) == segment.first - 1
        assert last_restorable(raftctl.restore_fails(*words)) == segment.first - 1
    assert raftctl.replayed("--revision", segment.first - 1)["kv/key"] == "value 0"
    assert raftctl.replayed("--latest") == moments[3].contents, "the newer backup does not need it"
    assert "its log is DAMAGED" in raftctl("verify", status=1).text


def test_a_corrupt_last_segment_is_not_taken_for_the_end_of_the_log(raftctl, moments):
    last = segments(raftctl.repository)[-1]
    flip_bit(last.path)
    backup = raftctl.json("backups")["backups"][-1]
    assert last_restorable(raftctl.replay_fails("--latest")) == max(last.first - 1, backup["revision"])


@pytest.mark.parametrize("damage", [Path.unlink, flip_bit], ids=["lost", "corrupt"])
def test_a_damaged_bundle_fails_the_restores_that_need_it(raftctl, moments, damage):
    bundle = bundle_with(raftctl, moments[3].heap)
    damage(bundle)
    errors = raftctl.restore_fails("--latest")
    assert bundle.name in errors and moments[2].revision <= last_restorable(errors) < moments[3].revision - 2
    raftctl("restore", "restored", "--cluster-port=1", "--revision", last_restorable(errors))
    assert bundle.name in raftctl("verify", status=1).text


def test_a_moment_outside_the_log_fails(raftctl, moments):
    end = segments(raftctl.repository)[-1].last
    for words in (["--at", moment_between_writes()], ["--revision", end + 1]):
        assert last_restorable(raftctl.replay_fails(*words)) == end
        assert last_restorable(raftctl.restore_fails(*words)) == end
    assert "first restorable moment" in raftctl.replay_fails("--at=2020-01-01T00:00Z")


def test_a_replay_that_exceeds_the_memory_is_rejected(raftctl, moments):
    assert "raise --max-memory" in raftctl.replay_fails("--latest", "--max-memory=64MiB")
    assert "raise --max-memory" in raftctl.restore_fails("--latest", "--max-memory=64MiB")
    assert raftctl.replayed("--latest", "--max-memory=256MiB") == moments[3].contents


def test_verify_replays_the_log_and_backups_lists_its_period(raftctl, moments):
    end = segments(raftctl.repository)[-1].last
    report = raftctl.json("verify")
    older, newer = report["backups"]
    assert report["ok"] and older["replayed_to"]["revision"] >= newer["revision"]
    assert newer["replayed_to"]["revision"] == end
    (period,) = raftctl.json("backups")["restorable"]
    assert (period["from"]["revision"], period["through"]["revision"]) == (older["revision"], end)


def test_prune_removes_exactly_the_log_before_the_oldest_kept_backup(raftctl, moments):
    before = segments(raftctl.repository)
    old_bundle, new_bundle = (bundle_with(raftctl, moments[number].heap) for number in (1, 3))
    assert raftctl.json("prune", "--keep-last=1", "--dry-run")["removed_log_objects"] > 0
    assert segments(raftctl.repository) == before

    raftctl("prune", "--keep-last=1")
    (kept,) = raftctl.json("backups")["backups"]
    assert segments(raftctl.repository) == [segment for segment in before if segment.last > kept["revision"]]
    assert new_bundle.exists() and not old_bundle.exists()
    raftctl("verify")
    assert raftctl.replayed("--latest") == moments[3].contents
    assert "first restorable moment" in raftctl.replay_fails("--revision", moments[1].revision)


@pytest.mark.extended
def test_a_backup_file_continues_with_the_log_of_the_cluster(raftctl, data, node):
    data.write("chat", "old")
    raftctl("backup", "file")
    heap = store(node, "heap", noise(1, 20_000))
    revision = data.write("chat", "new")
    moment = moment_between_writes()
    data.delete("sessions/chat")
    for words in (["--revision", revision], ["--at", moment]):
        assert raftctl.contents("--from=file", "--live", *words) == {"sessions/chat": ["old", "new"]}
    assert raftctl.contents("--from=file", "--live") == {}
    assert raftctl("export", "--from=file", "--live", "--heap=heap").data == heap
    assert "add --live" in raftctl("export", "--from=file", "--latest", status=64).errors
    last_restorable(raftctl("export", "--from=file", "--live", "--revision", revision + 1000, status=1).errors)


@pytest.mark.nightly(job="backups")
def test_a_file_from_curl_is_replayed(raftctl, data, node):
    raftctl.follow()
    wait_restorable(node, data.put("key", "old"))
    (raftctl.folder / "file").write_bytes(node.get("/v1/backup").body)
    data.put("key", "new")
    assert raftctl.contents("--from=file", "--live") == {"kv/key": "new"}
