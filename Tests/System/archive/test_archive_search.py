"""A search covers archived entries."""

import json

import pytest
from testbed.archive import packs, wait_archived
from testbed.bulk_conversations import BulkConversations, Shape

pytestmark = pytest.mark.extended
SHAPE = Shape(messages=150, message_bytes=4000, connections=1)
"""Five of them take several pages."""


@pytest.mark.ci
def test_a_search_finds_archived_entries_and_fails_if_they_are_lost(started_cluster, raftctl):
    cluster = started_cluster("--peers", "", "--archive-after=0", count=1)
    (node,) = cluster.nodes
    raftctl.connect(node)
    conversations = BulkConversations("log", SHAPE)
    conversations.create([node], 5)
    assert wait_archived(node) >= 5 * SHAPE.size

    found = [json.loads(line) for line in raftctl("search", "> 0007 ", "--output=json").text.splitlines()]
    assert [(each["session"], each["index"]) for each in found] == [(f"log-00000{n}", 7) for n in range(4, -1, -1)]
    assert found[0]["excerpt"].startswith("<log-000004> 0007 ")

    # The entries must not be in the Raft log either.
    raftctl("purge", "--wait=2m")
    for pack in packs(node.directory / "contents", b"<log-000000>"):
        pack.unlink()
    cluster.restart(node)
    assert node.get("/v1/search?text=absent&prefix=log-000000").status == 503
