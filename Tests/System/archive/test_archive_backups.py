"""Backups and exports have the archived conversations, or name those that are lost."""

import subprocess

import pytest
from testbed import children, manual
from testbed.archive import packs, wait_archived
from testbed.bulk_conversations import BulkConversations, Shape
from testbed.support.callers import api
from testbed.support.commands import output_of
from testbed.support.etcd import etcdctl
from testbed.support.exports import decoded
from testbed.support.metrics import metric
from testbed.support.streams import write
from testbed.support.waiting import eventually

pytestmark = pytest.mark.extended
SHAPE = Shape(messages=150, message_bytes=4000, connections=1)
"""Large enough for a pack of its own."""


@pytest.fixture
def source(started_cluster, raftctl):
    (node,) = started_cluster("--peers", "", "--archive-after=0", count=1).nodes
    raftctl.connect(node)
    return node


@pytest.fixture
def conversations(source):
    conversations = BulkConversations("log", SHAPE)
    conversations.create([source], 5)
    assert wait_archived(source) >= 5 * SHAPE.size
    conversations.change([source], 1)
    wait_archived(source)
    return conversations


@pytest.fixture
def check(raftctl, source, conversations):
    """Checks that the backup at these arguments is intact, and has what the source has now."""

    def check(*location, stdin=b""):
        live = decoded(raftctl("export").data)
        source.kill()
        raftctl("verify", *location, stdin=stdin)
        origin = location if location[0] == "--repo" else ("--from", *location)
        assert decoded(raftctl("export", *origin, stdin=stdin).data) == live
        raftctl.restore(source, *location, stdin=stdin)
        conversations.verify(source)
        assert metric(source, "sessions_archived_bytes") > 2 * SHAPE.size

    return check


@pytest.mark.parametrize("flags", [[], ["--without-contents"]], ids=["complete", "without-contents"])
def test_a_file(raftctl, check, flags):
    raftctl("backup", "file", *flags)
    check("file")


def test_a_pipe(raftctl, check):
    check("-", stdin=raftctl("backup", "-").data)


def test_a_slow_backup_keeps_its_packs_from_its_first_byte(raftctl, source, conversations, cleanup, tmp_path):
    # The snapshot exceeds the pipe's buffer, so raftctl blocks before it knows the packs.
    assert api(source).put("large", bytes(900_000)).status == 201
    live = decoded(raftctl("export").data)
    backup = children.start(raftctl.command(["backup", "-"]), stdout=subprocess.PIPE, env=raftctl.environment)
    cleanup.callback(children.kill, backup)
    start = backup.stdout.read(1000)
    assert api(source).ask("DELETE", f"/v1/sessions/{next(iter(conversations.logs))}").status == 200
    raftctl("purge", "--wait=1s", status=None)
    eventually("the purge to wait", lambda: "running backup" in source.get("/v1/purge").text)
    (tmp_path / "file").write_bytes(start + backup.stdout.read())
    backup.stdout.close()
    assert backup.wait() == 0
    assert decoded(raftctl("export", "--from", "file").data) == live


def test_a_download(source, check, tmp_path):
    (tmp_path / "file").write_bytes(source.get("/v1/backup").body)
    check("file")


@pytest.mark.debian("etcd-client")
def test_a_snapshot_by_etcdctl(source, check, tmp_path):
    output_of(*etcdctl(source), "snapshot", "save", tmp_path / "file")
    check("file")


def test_a_file_needs_its_contents_directory(raftctl, check):
    raftctl("backup", "file", "--contents", "chunks")
    assert "--contents" in raftctl("verify", "file", status=1).text
    assert "--contents" in raftctl.restore_fails("file")
    raftctl("export", "--from", "file", status=1)
    check("file", "--contents", "chunks")


@pytest.mark.parametrize("remote", ["", pytest.param(":local:", marks=pytest.mark.debian("rclone"))])
def test_a_repository_stores_each_pack_once(raftctl, source, conversations, check, tmp_path, remote):
    def back_up():
        raftctl("backup", "--repo", location)
        files = [path for path in (tmp_path / "repo").rglob("*") if path.is_file()]
        return {(path, path.stat().st_mtime_ns): path.stat().st_size for path in files}

    location = f"{remote}{tmp_path}/repo"
    # Afterwards no pack is waiting to be rewritten.
    raftctl("purge", "--wait=2m")
    first = back_up()
    conversations.create([source], 1)
    wait_archived(source)
    written = sum(size for file, size in back_up().items() if file not in first)
    assert SHAPE.size < written < 2 * SHAPE.size < sum(first.values())
    check("--repo", location)


def test_a_lost_pack_is_an_error_that_names_its_conversation(programs, raftctl, source, conversations, tmp_path):
    def named(text):
        return [name for name in conversations.logs if name in text]

    lost, *intact = conversations.logs
    # The entries must not be in the Raft log either.
    raftctl("purge", "--wait=2m")
    for path in packs(source.directory / "contents", conversations.marker(lost).encode()):
        path.unlink()
    for target in "entries", "entries/latest", "entries?contains=user", "stream":
        assert source.get(f"/v1/sessions/{lost}/{target}").status == 503
    write(api(source), lost, "appends still work")
    conversations.verify(source, intact)
    eventually("the metric", lambda: metric(source, "archive_lost_sessions") == 1)
    assert eventually("the status", lambda: named(raftctl("status", status=None).text)) == [lost]
    assert named(raftctl("export", status=1).errors) == [lost]

    assert named(raftctl("backup", "file", status=1).text) == [lost]
    assert not (tmp_path / "file").exists()
    assert named(raftctl("backup", "--repo", "repo", status=1).text) == [lost]
    assert "partial" in raftctl("backups", "--repo", "repo").text
    for location in ["file.incomplete"], ["--repo", "repo"]:
        assert named(raftctl("verify", *location, status=1).text) == [lost]
        raftctl.restore_fails(*location)
        assert named(raftctl("export", "--from", location[-1], status=1).errors) == [lost]

    source.stop()
    assert named(raftctl("inspect", source.directory, status=None).text) == [lost]
    recover = ["recover", "--force-single", "--node-id", source.node_id, "--data-dir", source.data, "--yes"]
    assert named(output_of(programs.raftd, *recover)) == [lost]
    raftctl.restore(source, "--repo", "repo", "--allow-missing-contents")
    conversations.verify(source, intact)
    assert source.get(f"/v1/sessions/{lost}/entries").status == 503


def test_the_manual_puts_a_lost_pack_back(programs, raftctl, source, conversations, tmp_path):
    (commands,) = manual.blocks("docs/operations/archiving.md", "bash")
    commands = commands.replace("/var/lib/raftd/cluster-db1", str(source.directory)).replace("raftd:", '"$(id -u)"')
    lost, *_ = conversations.logs
    raftctl("purge", "--wait=2m")
    raftctl("backup", "raftd.backup")
    for path in packs(source.directory / "contents", conversations.marker(lost).encode()):
        path.unlink()
    assert source.get(f"/v1/sessions/{lost}/entries").status == 503
    script = f'set -e; PATH="{programs.raftctl.parent}":$PATH\n{manual.checked(commands)}'
    output_of("bash", "-c", script, cwd=tmp_path, env=raftctl.environment)
    eventually("the entries", lambda: source.get(f"/v1/sessions/{lost}/entries").status == 200)
    conversations.verify(source)
