"""Schedules, the cluster's record of its last backup, access rights, and progress."""

import pty
import subprocess
from contextlib import closing, suppress

import pytest
from testbed.support.backups import metric, wait_backups, write
from testbed.support.commands import Command, read_some
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import eventually

pytestmark = pytest.mark.extended


def test_concurrent_scheduled_runs_make_one_backup_that_all_members_know(raftctl, cluster, cleanup, tmp_path):
    write(cluster.wait_leader(), {"h": b"contents"})
    scheduled = ["backup", "--repo", "repo", "--every", "1h"]
    runs = [raftctl.start(*scheduled, "--endpoints", node.cluster_address) for node in cluster.nodes]
    for run in runs:
        cleanup.enter_context(closing(run))
    assert [run.wait() for run in runs] == [0, 0, 0], [run.output for run in runs]
    assert sorted(run.output.split()[0] for run in runs) == ["backup", "skipped:", "skipped:"]
    (made,) = raftctl.json("backups", "--repo", "repo")["backups"]

    cluster.wait_leader().kill()
    cluster.wait_leader()
    raftctl.connect(*cluster.running)
    assert raftctl.json(*scheduled)["skipped"] is True
    cluster.wait_caught_up(cluster.running)
    for node in cluster.running:
        last = eventually("the record", lambda node=node: wait_backups(node, running=0, interval=3600)["last"])
        assert (last["revision"], last["size"]) == (made["revision"], made["size"])
        assert last["location"].startswith(f"{tmp_path.resolve()}/repo on ")
        assert (metric(node, "last_revision"), metric(node, "last_size_bytes")) == (made["revision"], made["size"])
        assert metric(node, "last_time_seconds") > 0 and metric(node, "interval_seconds") == 3600
    assert f"last backup: {last['time']}, revision {made['revision']}" in raftctl("status", status=1).text


def test_an_overdue_backup_is_a_warning_until_it_is_unscheduled(raftctl, source):
    assert "last backup: none" in raftctl("status", status=None).text
    raftctl("backup", "--repo", "repo", "--every", "1s")
    wait_backups(source, overdue=True)
    eventually("the metric to be 1", lambda: metric(source, "overdue") == 1)
    # A manual backup does not hide that the job has stopped.
    raftctl("backup", "manual")
    assert "no scheduled backup has succeeded" in source.get("/v1/cluster").text
    assert "no scheduled backup has succeeded" in raftctl("status", status=1).text
    assert raftctl.json("status", status=1)["backups"]["overdue"]
    assert source.get("/readyz").status == 200

    raftctl.json("backup", "--unschedule")
    assert wait_backups(source, overdue=False, interval=None)["last"]
    assert metric(source, "overdue") == 0
    assert "no scheduled backup" not in raftctl("status", status=None).text
    assert "skipped" not in raftctl.json("backup", "--repo", "repo", "--every", "1h")


def test_only_administrators_manage_backups(raftctl, node, tmp_path):
    admin = require_tokens(node)
    agent = new_caller(admin, "agent", read=["*"], write=["*"])
    hold = "/v1/backups/0123456789abcdef"
    requests = [
        ("PUT", hold, {"interval": 60}),
        ("POST", f"{hold}/renew", {}),
        ("POST", f"{hold}/complete", {"revision": 1, "size": 1, "location": "here", "scheduled": True}),
        ("DELETE", hold, None),
        ("DELETE", "/v1/backup/schedule", None),
    ]
    for method, path, body in requests:
        statuses = [caller.ask(method, path, json=body).status for caller in (admin.having(token=None), agent, admin)]
        assert statuses == [401, 403, 200], path
    raftctl.connect(node)
    denied = raftctl("backup", "file", "--insecure", RAFTCTL_TOKEN=agent.access.token, status=77)
    assert agent.access.token not in denied.text and not list(tmp_path.glob("file*"))
    raftctl("backup", "file", "--insecure", RAFTCTL_TOKEN=admin.access.token)


def on_terminal(raftctl, *words):
    """What a successful command writes to stderr if that is a terminal. Its stdout must have no progress."""
    master, slave = pty.openpty()
    with open(master, "rb", buffering=0) as terminal:
        with open(slave, "wb") as stderr:
            command = Command(*raftctl.command(words), stderr=stderr, cwd=raftctl.folder, env=raftctl.environment)
        with closing(command):
            shown = b""
            # EIO follows the last byte.
            with suppress(OSError):
                while piece := read_some(terminal, 60):
                    shown += piece
            assert command.wait() == 0, shown
    assert "\r" not in command.output
    return shown.decode()


def test_a_summary_is_the_same_on_a_terminal(raftctl, source):
    """A script gets a terminal from `ssh -t` or `docker run -t`."""
    raftctl("backup", "file")
    for words in ["verify", "file"], ["backup", "--repo=repo"]:
        master, slave = pty.openpty()
        with open(master, "rb", buffering=0) as screen, open(slave, "wb") as terminal:
            subprocess.run(
                raftctl.command(words), stdout=terminal, cwd=raftctl.folder, env=raftctl.environment, check=True
            )
            terminal.close()
            shown = b""
            with suppress(OSError):
                while piece := read_some(screen, 60):
                    shown += piece
        summary, count = shown.decode().splitlines()
        assert "conversation" not in summary.partition(": ")[2] and count.startswith("the backup has ")


def test_progress_appears_only_on_a_terminal(raftctl, source):
    erase = "\r\x1b[K"
    write(source, {"h": b"contents"})
    for words, step in [
        (["backup", "file"], "of the snapshot received"),
        (["verify", "file"], "reading the snapshot"),
        (["backup", "--repo", "repo"], "storing the snapshot"),
        (["verify", "--repo", "repo"], "reading the snapshot"),
        (["prune", "--repo", "repo", "--keep-last", 1], "listing"),
        (["restore", "--repo", "repo", "restored", "--cluster-port", 1, "--output", "json"], "reading the snapshot"),
    ]:
        shown = on_terminal(raftctl, *words)
        assert step in shown and shown.endswith(erase), words
    assert raftctl("backup", "--repo", "repo").errors == ""
