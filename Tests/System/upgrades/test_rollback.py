"""Nodes are upgraded under load with RAFTD_MAX_FORMAT, take snapshots, are backed up, and return to the older binary.

After a second, finished upgrade, that binary must reject their directories.
"""

from pathlib import Path

import pytest
from testbed.cluster import Cluster
from testbed.comparison import compare_hashes, contents
from testbed.forked_conversations import ForkedConversations, send
from testbed.linearizability.load import Load
from testbed.node import Node
from testbed.programs import Programs
from testbed.support.commands import output_of
from testbed.timings import HANG_SECONDS, STEADY_FLAGS

from .mixed_load import MixedLoad
from .rolling import (
    CONTENTS,
    HEAP,
    HELD_FORMAT,
    LAST_RELEASE,
    NEWEST_FORMAT,
    Plan,
    Restarts,
    add_job,
    expect_rejected_directory,
    hold,
    put_heap,
    wait_format,
    write_conversations,
)

FREQUENT_SNAPSHOTS = "--snapshot-entries=200"
CONVERSATION = "/v1/sessions/chat"

pytestmark = pytest.mark.parametrize(
    "plan",
    [
        pytest.param(
            Plan(LAST_RELEASE, is_timed=False),
            id="release",
            marks=pytest.mark.nightly(job="upgrades", short=True),
        ),
        pytest.param(Plan(LAST_RELEASE), id="full", marks=pytest.mark.nightly(job="upgrades")),
        pytest.param(Plan(LAST_RELEASE, megabytes=1000), id="large", marks=pytest.mark.nightly(job="upgrades")),
    ],
)


def test_a_cluster_rolls_back(plan, old, programs, old_cluster, tmp_path, cleanup):
    cluster = old_cluster(FREQUENT_SNAPSHOTS)
    first = cluster.nodes[0]
    conversations = write_conversations(cluster, plan.megabytes)
    restarts = Restarts(cluster)
    mixed = cleanup.enter_context(MixedLoad(cluster, plan.seed))
    mixed.wait_served("before the upgrade")

    def restart_all(binaries, limit):
        for node in cluster.nodes:
            hold(node, limit)
            restarts.restart(node, binaries)
            mixed.wait_served(f"after {node.node_id} restarted with {binaries.raftd}")

    with Load(cluster, cluster.nodes, clients=8, rate=200, seed=plan.seed) as load:
        restart_all(programs, HELD_FORMAT)
        converse(first)
        converse(first)
        wait_snapshots(cluster, pads_log=plan.megabytes > 0)
        expect_held(cluster.nodes)
        wait_comparison(cluster)
        cluster.wait_for("health", lambda: first.get("/v1/cluster").json()["status"] == "healthy", HANG_SECONDS)
        check_backups(first, old, programs, tmp_path, conversations)
        restart_all(old, HELD_FORMAT)
        wait_comparison(cluster)
        expect_conversation(cluster.nodes, 2)
        assert conversations.verify(cluster.nodes) == []

        restart_all(programs, None)
        wait_format(cluster.nodes, NEWEST_FORMAT)
        wait_comparison(cluster)
    if plan.megabytes:
        assert restarts.other_elections == 0
    assert mixed.finish() == []
    assert load.verify() == []
    assert conversations.verify(cluster.nodes) == []
    for node in cluster.nodes:
        expect_rejected_directory(node, old)


def test_a_standalone_node_rolls_back(plan, old, programs, tmp_path, cleanup):
    cluster = cleanup.enter_context(Cluster(old, tmp_path, [], []))
    node = Node.standalone(old.raftd, tmp_path / "old", tmp_path / "node1.log", FREQUENT_SNAPSHOTS, *plan.flags)
    cluster.nodes.append(node)
    cluster.start()
    converse(node)
    hold(node, HELD_FORMAT)
    cluster.restart(node, programs.raftd)
    converse(node)
    assert put_heap(node).status == 201
    with Load(cluster, cluster.nodes, clients=4, rate=200, seed=plan.seed) as load:
        wait_snapshots(cluster)
        expect_held([node])
        check_backups(node, old, programs, tmp_path, ForkedConversations(0))
        cluster.restart(node, old.raftd)
    expect_conversation([node], 2)
    assert load.verify() == []
    assert node.get(HEAP).body == CONTENTS

    hold(node, None)
    cluster.restart(node, programs.raftd)
    wait_format([node], NEWEST_FORMAT)
    expect_rejected_directory(node, old)
    node.arguments[0] = str(programs.raftd)
    cluster.start()
    expect_conversation([node], 2)


def test_a_node_that_rolls_back_too_late_stops(plan, old, programs, old_cluster):
    """It was down at the upgrade, so its directory still admits the older binary, which then gets the new entries."""
    cluster = old_cluster()
    *others, late = cluster.nodes
    for node in cluster.nodes:
        hold(node, HELD_FORMAT)
        cluster.restart(node, programs.raftd, HANG_SECONDS)
    converse(late)
    # By then it has announced its release.
    wait_comparison(cluster)
    late.stop(HANG_SECONDS)
    for node in others:
        hold(node, None)
        node.stop(HANG_SECONDS)
    cluster.start(others, HANG_SECONDS)
    wait_format(others, NEWEST_FORMAT)
    assert add_job(others[0]).status == 200
    converse(others[0])

    late.arguments[0] = str(old.raftd)
    late.start()
    assert late.wait_stopped(HANG_SECONDS) > 0 and "later release" in late.logged, late.last_words()
    hold(late, None)
    late.arguments[0] = str(programs.raftd)
    cluster.start([late], HANG_SECONDS)
    expect_conversation(cluster.nodes, 2)
    wait_comparison(cluster)


def status(node: Node) -> dict:
    return node.get("/raft/status").json()


def expect_held(nodes: list[Node]) -> None:
    for node in nodes:
        found = status(node)
        assert found["log_format"] == HELD_FORMAT and found["format_hold"], node.node_id


def converse(node: Node) -> None:
    """Appends a message to a conversation."""
    send(node, "POST", CONVERSATION, {"append": [{"data": "hello"}], "set": {"title": "Trip"}})


def expect_conversation(nodes: list[Node], messages: int) -> None:
    for node in nodes:
        found = node.get(CONVERSATION).json()
        assert (found.get("next_index"), found.get("state")) == (messages, {"title": "Trip"}), node.node_id


def wait_snapshots(cluster: Cluster, pads_log: bool = False) -> None:
    """Until every node has written a snapshot with its present binary."""
    start = max(status(node)["log_length"] for node in cluster.nodes)

    def are_written() -> bool:
        if pads_log:
            # A snapshot is due only when the log has outgrown the last one.
            send(cluster.wait_leader(), "POST", "/v1/sessions/padding", {"set": {"text": "." * 1_000_000}})
        return all(status(node)["snapshot_index"] > start for node in cluster.nodes)

    cluster.wait_for("new snapshots", are_written, (5 if pads_log else 1) * HANG_SECONDS)


def wait_comparison(cluster: Cluster) -> None:
    """Until the nodes have compared their states again. Raises NodeFailure if they differ."""
    start = max(status(node)["log_length"] for node in cluster.nodes)

    def is_compared() -> bool:
        agreed = compare_hashes([node.status() for node in cluster.nodes])
        return agreed is not None and agreed[0] > start

    cluster.wait_for("a comparison of the states", is_compared, HANG_SECONDS)


def check_backups(source: Node, old: Programs, new: Programs, folder: Path, conversations: ForkedConversations) -> None:
    """Each raftctl backs up the held node and restores it, and the older raftd serves the result."""
    keys = contents(source).keys()
    for name, raftctl in (("old", old.raftctl), ("new", new.raftctl)):
        backup = folder / f"{name}.backup"
        with Cluster.on_free_ports(old, folder / f"restored-by-{name}", STEADY_FLAGS, count=1) as restored:
            (node,) = restored.nodes
            address = ["--advertise-addr", node.cluster_address]
            output_of(raftctl, "backup", backup, "--endpoints", source.url, seconds=HANG_SECONDS)
            output_of(raftctl, "restore", backup, node.data, *address, seconds=HANG_SECONDS)
            restored.start(timeout=HANG_SECONDS)
            expect_conversation([node], 2)
            assert keys <= contents(node).keys(), raftctl
            assert conversations.verify([node]) == [], raftctl
        node.wipe()
        backup.unlink()
