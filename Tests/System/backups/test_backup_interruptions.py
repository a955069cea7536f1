"""Backups and prunes that are paused or killed."""

import os
import shutil
import signal
from contextlib import closing

import pytest
from testbed.support.backups import check, files, ids, metric, wait_stopped, write
from testbed.support.heaps import QUICK_SWEEPS, chunk_files, delete, noise, sha256, store
from testbed.support.waiting import eventually

pytestmark = pytest.mark.debian("rclone")


def wait_collected(nodes, *contents):
    names = set(map(sha256, contents))
    eventually("garbage collection", lambda: not names & {file.name for node in nodes for file in chunk_files(node)})


@pytest.mark.parametrize("destination", ["pipe", "repository"])
def test_a_paused_backup_survives_rewrites_and_a_leader_change(
    raftctl, started_cluster, cleanup, tmp_path, destination
):
    cluster = started_cluster(QUICK_SWEEPS)
    raftctl.connect(*cluster.nodes)
    # More chunks than raftctl requests concurrently, and the first of them fill a pipe.
    data = write(cluster.wait_leader(), {f"heap{number}": noise(number, 10_000) for number in range(40)})
    if destination == "pipe":
        backup = cleanup.enter_context(closing(raftctl.start("backup", "-")))
        received = b""
        while not any(contents in received for contents in data.values()):
            piece = os.read(backup.process.stdout.fileno(), 4096)
            assert piece, received[-1000:]
            received += piece
        backup.process.send_signal(signal.SIGSTOP)
    else:
        # The first write is the index: the snapshot is taken, and no chunk is read.
        path = raftctl.interrupting_path(1, "STOP")
        backup = cleanup.enter_context(closing(raftctl.start("backup", "--repo", f":local:{tmp_path}/repo", PATH=path)))
    wait_stopped(backup)

    leader = cluster.wait_leader()
    for number, heap in enumerate(data):
        if number % 2:
            store(leader, heap, b"rewritten")
        else:
            assert delete(leader, heap).status == 200
    leader.kill()
    survivor = cluster.wait_leader()
    # Garbage that is newer than the backup's chunks is collected, so those would be gone without their protection.
    garbage = store(survivor, "garbage", b"garbage")
    assert delete(survivor, "garbage").status == 200
    wait_collected(cluster.running, garbage)

    backup.process.send_signal(signal.SIGCONT)
    if destination == "pipe":
        (tmp_path / "file").write_bytes(received + backup.process.stdout.read())
    assert backup.wait() == 0, backup.output
    wait_collected(cluster.running, *data.values())
    for node in cluster.running:
        node.kill()
    leader.peers = []
    raftctl.restore(leader, *(["file"] if destination == "pipe" else ["--repo", "repo"]))
    check(leader, data)


def test_a_killed_backup_damages_nothing(raftctl, saved, source, tmp_path):
    repository = tmp_path / "repo"
    completed = files(repository)
    # After the index, the chunks and the snapshot.
    for count in (1, 2, 3):
        data = write(source, {"shared": saved.versions[0]["shared"], "changing": b"version %d" % count})
        path = raftctl.interrupting_path(count, "KILL")
        raftctl("backup", "--repo", f":local:{repository}", status=-signal.SIGKILL, PATH=path)
        listed = raftctl.json("backups", "--repo", "repo")
        assert (ids(listed["backups"]), len(listed["unfinished"])) == (ids(saved.backups), count)
        assert completed.items() <= files(repository).items()
    assert metric(source, "last_revision") == 0

    last = raftctl.json("backup", "--repo", "repo", "--keep-last", 1)["backup"]
    # Only the new backup's manifest, index, snapshot and one chunk remain of all four attempts.
    assert len(files(repository).keys() - completed.keys()) == 4
    assert set(ids(raftctl.json("verify", "--repo", "repo")["backups"])) == {*ids(saved.backups), last}
    raftctl.restore(source, "--repo", "repo", "--backup", last)
    check(source, data)


# After it has removed the manifests, the indexes and the snapshots, published its list, and deleted the chunks.
@pytest.mark.parametrize("count", [1, 2, 4, 5, 6])
def test_a_killed_prune_damages_nothing_and_the_next_one_finishes(raftctl, saved, tmp_path, count):
    repository = tmp_path / "repo"
    path = raftctl.interrupting_path(count, "KILL")
    raftctl("prune", "--repo", f":local:{repository}", "--keep-last", 1, status=-signal.SIGKILL, PATH=path)
    assert ids(raftctl.json("verify", "--repo", "repo")["backups"]) == ids(saved.backups[2:])
    raftctl("prune", "--repo", "repo", "--keep-last", 1)
    assert ids(raftctl.json("verify", "--repo", "repo")["backups"]) == ids(saved.backups[2:])
    assert sorted(name.partition("/")[0] for name in files(repository)) == [
        "backups",
        "chunks",
        "chunks",
        "indexes",
        "snapshots",
        "verifications",
    ]


def test_a_backup_does_not_reuse_a_chunk_that_a_paused_prune_will_delete(raftctl, saved, source, tmp_path):
    data = write(source, saved.versions[0])
    path = raftctl.interrupting_path(5, "STOP")
    with closing(raftctl.start("prune", "--repo", f":local:{tmp_path}/repo", "--keep-last", 1, PATH=path)) as prune:
        wait_stopped(prune)
        assert files(tmp_path / "repo" / "deletions")
        report = raftctl.json("backup", "--repo", "repo")
        assert report["new_contents_bytes"] == len(data["changing"])
        prune.process.send_signal(signal.SIGCONT)
        assert prune.wait() == 0, prune.output
    raftctl("verify", "--repo", "repo")
    raftctl.restore(source, "--repo", "repo", "--backup", report["backup"])
    check(source, data)


@pytest.mark.parametrize("flags", [[], ["--allow-missing-contents"]])
@pytest.mark.parametrize("folder", ["snapshots", "chunks"])
def test_a_restore_says_that_its_backup_was_pruned_meanwhile(raftctl, saved, tmp_path, folder, flags):
    wrapper = tmp_path / "bin/rclone"
    wrapper.parent.mkdir()
    prune = f"'{raftctl.binary}' prune --repo repo --keep-last 1 > /dev/null"
    wrapper.write_text(
        f"""#!/bin/sh
        case "$*" in *" copy "*/repo/{folder}" "*) {prune} ;; esac
        exec '{shutil.which("rclone")}' "$@"
        """
    )
    wrapper.chmod(0o755)
    oldest = ["--repo", f":local:{tmp_path}/repo", "--backup", saved.backups[0]["backup"], *flags]
    assert "was pruned" in raftctl.restore_fails(*oldest, PATH=f"{wrapper.parent}:{os.environ['PATH']}")
