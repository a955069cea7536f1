"""Usage: scripts/prove/rollback --from RAFTD [--mb N] [--seed S] [--links RTT,MBIT] [--untimed]

Upgrades a cluster of three under load from an older release, with RAFTD_MAX_FORMAT on all nodes but one. They take
snapshots, compare their states and are backed up, and then return to the older binary. A second upgrade is finished,
after which that binary must reject the directories. A standalone node does the same. The older raftctl must be beside
RAFTD. Exit status 1 if a step fails, a format changes while it is held, an acknowledged write is lost or nodes differ.
If both releases have the same disk format, nothing is held, and the older binary must serve after every upgrade.
With --mb, the cluster's conversations must survive, also in backups, and only handovers may cause elections.
"""

import argparse
import subprocess
from dataclasses import replace
from itertools import takewhile
from pathlib import Path

from testbed import running
from testbed.cluster import Cluster
from testbed.forked_conversations import ForkedConversations, send
from testbed.node import Node, NodeFailure
from testbed.programs import Programs
from testbed.running import Arguments, conclude, fresh_folder
from testbed.timings import HANG_SECONDS, STEADY_FLAGS, add_untimed, election_flags

from tools.promises.load import Load
from tools.promises.rolling import Restarts, add_size
from tools.slow_links import add_links, three_nodes
from tools.torture.comparison import compare_hashes, contents
from tools.upgrade import CONTENTS, HEAP, put_heap, refusal_of_directory, start_mixed_load, write_conversations

FREQUENT_SNAPSHOTS = ["--snapshot-entries=200"]
CONVERSATION = "/v1/sessions/chat"


def main() -> int:
    options = parse()
    new = Programs.find()
    old = Programs(options.old, options.old.with_name("raftctl"))
    folder = fresh_folder("rollback")
    flags = [*FREQUENT_SNAPSHOTS, *election_flags(options)]
    newest = newest_format(new, folder / "newest")
    violations = roll_back_cluster(old, new, newest, folder / "cluster", flags, options)
    violations += roll_back_lone_node(old, new, newest, folder / "lone", flags)
    return conclude(folder, violations)


def newest_format(programs: Programs, folder: Path) -> int:
    with Cluster(programs, folder, [], []) as cluster:
        cluster.nodes.append(Node.standalone(programs.raftd, folder, folder / "node1.log"))
        cluster.start()
        return status(cluster.nodes[0])["log_format"]


def roll_back_cluster(
    old: Programs, new: Programs, newest: int, folder: Path, flags: list[str], options: argparse.Namespace
) -> list[str]:
    with three_nodes(old, folder, flags, options.links) as cluster:
        cluster.start()
        conversations = write_conversations(cluster, options.mb)
        restarts = Restarts(cluster)
        mixed = start_mixed_load(cluster, options.seed)
        load = Load(cluster, cluster.nodes, 8, 200, options.seed)
        load.start()
        held = status(cluster.nodes[0])["log_format"]

        def restart_all(programs: Programs, holders: list[Node]) -> None:
            for node in cluster.nodes:
                hold(node, held if node in holders else None)
                restarts.restart(node, programs)
                mixed.wait_served(f"after {node.node_id} restarted with {programs.raftd}")

        for holders in (cluster.nodes[1:], cluster.nodes):
            restart_all(new, holders)
            converse(cluster.nodes[0])
            # A large state takes minutes to reach a snapshot, so it does so only in the first pass.
            if not options.mb or holders != cluster.nodes:
                wait_snapshots(cluster, pads_log=options.mb > 0)
            expect_format(cluster.nodes, held, newest)
        wait_comparison(cluster)
        cluster.wait_for(
            "a healthy status", lambda: cluster.nodes[0].get("/v1/cluster").json()["status"] == "healthy", HANG_SECONDS
        )
        check_backups(cluster.nodes[0], old, new, folder, conversations)
        restart_all(old, cluster.nodes)
        wait_comparison(cluster)
        expect_conversation(cluster.nodes, 2)
        violations = conversations.verify(cluster.nodes)

        restart_all(new, cluster.nodes)
        restart_all(new, [])
        cluster.wait_for("the new format", lambda: all(status(node)["log_format"] == newest for node in cluster.nodes))
        if held == newest:
            restart_all(old, [])
        wait_comparison(cluster)
        load.stop()
        violations += restarts.judge(options) + mixed.finish() + load.verify() + conversations.verify(cluster.nodes)
        if not violations:
            print(f"three nodes: {load.summary}, none lost", mixed.summary, sep="\n", flush=True)
        if held == newest:
            return violations
        return violations + [text for node in cluster.nodes for text in refusal_of_directory(node, old)]


def roll_back_lone_node(old: Programs, new: Programs, newest: int, folder: Path, flags: list[str]) -> list[str]:
    with Cluster(old, folder, [], []) as cluster:
        node = Node.standalone(old.raftd, folder, folder / "node1.log", *flags)
        cluster.nodes.append(node)
        cluster.start()
        converse(node)
        held = status(node)["log_format"]
        hold(node, held)
        cluster.restart(node, new.raftd)
        converse(node)
        if put_heap(node).status != 201:
            raise NodeFailure("the held node rejects an upload")
        load = Load(cluster, cluster.nodes, 4, 200, 1)
        load.start()
        wait_snapshots(cluster)
        expect_format([node], held, newest)
        check_backups(node, old, new, folder, ForkedConversations(0))
        cluster.restart(node, old.raftd)
        load.stop()
        expect_conversation([node], 2)
        violations = load.verify() + ([] if node.get(HEAP).body == CONTENTS else ["the lone node lost its heap"])
        if not violations:
            print(f"one node: {load.summary}, none lost", flush=True)
        hold(node, None)
        cluster.restart(node, new.raftd)
        if held < newest:
            return violations + refusal_of_directory(node, old)
        cluster.restart(node, old.raftd)
        expect_conversation([node], 2)
        return violations


def hold(node: Node, disk_format: int | None) -> None:
    """Sets the variable for later starts, or removes it. Older releases ignore it."""
    others = tuple(takewhile(lambda word: word != "env", node.site.launcher))
    variable = ("env", f"RAFTD_MAX_FORMAT={disk_format}") if disk_format else ()
    node.site = replace(node.site, launcher=others + variable)


def status(node: Node) -> dict:
    return node.get("/raft/status").json()


def expect_format(nodes: list[Node], disk_format: int, newest: int) -> None:
    for node in nodes:
        found = status(node)
        if found["log_format"] != disk_format or bool(found["format_hold"]) != (disk_format < newest):
            raise NodeFailure(f"{node.node_id} is not held at format {disk_format}: {found}")


def converse(node: Node) -> None:
    """Appends a message to a conversation."""
    write = b'{"append": [{"data": "hello"}], "set": {"title": "Trip"}}'
    with node.client(node.client_port, HANG_SECONDS) as client:
        answer = client.request("POST", CONVERSATION, write, {"Content-Type": "application/json"})
    if answer.status not in (200, 201):
        raise NodeFailure(f"{node.node_id} rejects a conversation: {answer.status} {answer.text}")


def expect_conversation(nodes: list[Node], messages: int) -> None:
    for node in nodes:
        found = node.get(CONVERSATION).json()
        if (found.get("next_index"), found.get("state")) != (messages, {"title": "Trip"}):
            raise NodeFailure(f"{node.node_id} should have a conversation of {messages} messages, and has {found}")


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
            run(raftctl, "backup", backup, "--endpoints", source.url)
            run(raftctl, "restore", backup, node.data, "--advertise-addr", node.cluster_address)
            restored.start(timeout=HANG_SECONDS)
            expect_conversation([node], 2)
            if missing := keys - contents(node).keys():
                raise NodeFailure(f"the backup of {raftctl} lacks {len(missing)} keys, such as {min(missing)}")
            if wrong := conversations.verify([node]):
                raise NodeFailure(f"in the backup of {raftctl}, {wrong[0]}")
        node.wipe()
        backup.unlink()


def run(*words: str | Path) -> None:
    done = subprocess.run(words, check=False, capture_output=True, text=True, timeout=HANG_SECONDS)
    if done.returncode:
        raise NodeFailure(f"{words[0]} {words[1]} exited with {done.returncode}: {done.stderr}")


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    add_untimed(parser)
    add_size(parser)
    add_links(parser)
    parser.add_argument("--from", dest="old", type=Path, required=True, metavar="RAFTD", help="the older binary")
    parser.add_argument("--seed", type=int, default=1, metavar="S", help="of the load (default: 1)")
    return parser.parse_args()


if __name__ == "__main__":
    running.run(main)
