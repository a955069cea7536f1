"""An archived conversation passes through a backup."""

import pytest
from testbed.archive import packs, wait_archived
from testbed.support.callers import api
from testbed.support.streams import write


@pytest.mark.smoke
def test_archived_entries_are_read_before_and_after_a_restore(started_cluster, raftctl):
    (node,) = started_cluster("--peers", "", "--archive-after=0", count=1).nodes
    messages = [f"message-{number}".ljust(2000, ".") for number in range(5)]

    def expect_archived():
        assert packs(node.directory, b"message-0")
        assert [entry["data"] for entry in node.get("/v1/sessions/chat/entries").json()["entries"]] == messages

    write(api(node), "chat", *messages)
    assert wait_archived(node) >= sum(map(len, messages))
    expect_archived()
    raftctl.connect(node)
    raftctl("backup", "--repo", "repo")
    raftctl.restore(node, "--repo", "repo")
    expect_archived()
