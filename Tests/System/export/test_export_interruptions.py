"""Failures and writes during an export or import. A pipe holds raftctl at a known point."""

from contextlib import closing, contextmanager
from subprocess import PIPE

import pytest
from testbed.support.callers import api
from testbed.support.exports import decoded, encoded, key, log

LARGE = log("a", *["x" * 500_000] * 3)
"""More than raftctl's output buffer and a pipe hold, so an export blocks after this log."""


@contextmanager
def paused_export(raftctl):
    """Yields a list, which has the records afterwards."""
    records = []
    with closing(raftctl.start("export", stderr=None)) as export:
        export.wait_for("header", 120)
        yield records
        assert export.wait(120) == 0
        records += decoded(export.output)


@contextmanager
def paused_import(raftctl, records):
    """Yields the command when it has read nearly all of these records, and waits for more."""
    with closing(raftctl.start("import", "-", stdin=PIPE)) as command, command.process.stdin as pipe:
        pipe.write(encoded(records))
        pipe.flush()
        yield command


def beyond_one_window():
    """raftctl commits the first log and stages a part of the second before it reads the rest."""
    return LARGE + log("b", *(f"{number:010000}" for number in range(1100)))


def test_a_log_that_changes_between_two_pages_is_never_mixed(raftctl, node):
    old = {name: log(name, *["old"] * 1001) for name in ("appended", "deleted", "rewritten")}
    new = log("rewritten", *["new"] * 1001)
    raftctl.load(sum(old.values(), LARGE))
    with paused_export(raftctl) as records:
        assert api(node).ask("POST", "/v1/sessions/appended", json={"append": [{"data": "new"}]}).status == 200
        assert api(node).ask("DELETE", "/v1/sessions/deleted").status == 200
        raftctl.load(new, "--overwrite")
    assert records == LARGE + old["appended"] + new


@pytest.mark.extended
def test_a_killed_import_leaves_only_whole_logs_and_can_be_run_again(raftctl):
    records = beyond_one_window()
    with paused_import(raftctl, records[:-1]) as command:
        command.process.kill()
    assert raftctl.records() == LARGE
    assert "1 unchanged" in raftctl.load(records).text
    assert raftctl.records() == records


@pytest.mark.extended
def test_import_and_export_survive_the_loss_of_the_leader(offline, cluster):
    offline.connect(*cluster.nodes)
    records = beyond_one_window() + key("k", "v")
    with paused_import(offline, records) as command:
        leader = cluster.wait_leader(timeout=120)
        leader.kill()
        command.process.stdin.close()
        assert command.wait(120) == 0, command.output
    cluster.start([leader], timeout=120)
    with paused_export(offline) as exported:
        cluster.wait_leader(timeout=120).kill()
    assert exported == records
