"""Usage: scripts/prove/upgrade --from RAFTD [--rounds N] [--mb N] [--seed S] [--links RTT,MBIT] [--untimed]

Upgrades a cluster of three under load, node by node, from an older program to this one; on the way one node goes back
to the old one, as operators do who have doubts. From release 0.4 on, the load includes etcd's API and uploads of heap
contents: every node must serve both after each restart, and never reject them for its release. With an older one,
uploads must be rejected until the last node is upgraded, and then be accepted, also by a cluster with tokens. Exit
status 1 if that fails, an acknowledged write or upload is lost, a watch misses a revision, or nodes differ. With
--mb, the conversations must survive, streams and a purge must work afterwards, and only handovers may cause elections.
"""

import argparse
import subprocess
from pathlib import Path

from testbed.client import Answer
from testbed.cluster import Cluster
from testbed.forked_conversations import ForkedConversations, send
from testbed.node import Node
from testbed.programs import Programs
from testbed.purging import purge, remains
from testbed.running import Arguments, conclude, fresh_folder, run
from testbed.timings import HANG_SECONDS, add_untimed, election_flags

from tools.promises.load import Load
from tools.promises.mixed_load import MixedLoad
from tools.promises.rolling import Restarts, add_size
from tools.slow_links import add_links, three_nodes
from tools.torture.comparison import agreement

CLIENTS = 8
HEAP = "/v1/heaps/upgraded"
CONTENTS = b"contents" * 100_000


def main() -> int:
    options = parse()
    programs = Programs.find()
    old = Programs(options.old, programs.raftctl)
    for number in range(options.rounds):
        folder = fresh_folder("upgrade")
        violations = upgrade(old, programs, folder, options, options.seed + number)
        upgrade_with_tokens(old, programs, folder / "closed", election_flags(options))
        if conclude(folder, violations):
            return 1
    return 0


def upgrade(old: Programs, new: Programs, folder: Path, options: argparse.Namespace, seed: int) -> list[str]:
    """The violations of one upgrade."""
    with three_nodes(old, folder, election_flags(options), options.links) as cluster:
        cluster.start()
        first, second, third = cluster.nodes
        # Release 0.4 brought both contents and etcd's API.
        are_contents_new = "putHeap" not in third.get("/openapi.json").text
        conversations = write_conversations(cluster, options.mb)
        restarts = Restarts(cluster)
        mixed = None if are_contents_new else start_mixed_load(cluster, seed)
        load = Load(cluster, cluster.nodes, CLIENTS, 400, seed)
        load.start()

        def restart(node: Node, programs: Programs) -> None:
            restarts.restart(node, programs)
            if mixed:
                mixed.wait_served(f"after {node.node_id} restarted with {programs.raftd}")

        for node, programs in [(first, new), (second, new), (first, old), (first, new)]:
            restart(node, programs)
        violations = refusal_of_contents(first, third) if are_contents_new else []
        restart(third, new)
        cluster.wait_for("contents to be taken", lambda: put_heap(first).status in (200, 201))
        if options.mb:
            violations += stream_reply(cluster)
            deleted = conversations.delete_some(first)
            purge(cluster)
            violations += remains(cluster, deleted)
        # Whoever leads now is the last to be started again with what all know by now.
        restart(cluster.wait_leader(), new)
        if options.mb:
            print(agreement(cluster, cluster.nodes), flush=True)
        violations += restarts.judge(options)
        load.stop()
        violations += (mixed.finish() if mixed else []) + load.verify() + conversations.verify(cluster.nodes)
        violations += [f"{node.node_id} lacks the heap" for node in cluster.nodes if node.get(HEAP).body != CONTENTS]
        if not violations:
            print(f"seed {seed}: {load.summary}, none lost", mixed.summary if mixed else "", sep="\n", flush=True)
        return violations + (refusal_of_directory(third, old) if are_contents_new else [])


def write_conversations(cluster: Cluster, megabytes: int) -> ForkedConversations:
    conversations = ForkedConversations(megabytes)
    if megabytes:
        cluster.wait_upgraded()
        conversations.write(cluster.wait_leader())
        cluster.wait_caught_up()
    return conversations


def stream_reply(cluster: Cluster) -> list[str]:
    """Waits until logs can be closed. Then every node must stream a bound writer's reply to its end."""
    first = cluster.nodes[0]
    with first.client(first.client_port, HANG_SECONDS) as client:
        close = ("POST", "/v1/sessions/probe", b'{"close": true}', {"Content-Type": "application/json"})
        cluster.wait_for("the new format", lambda: client.request(*close).status != 503, HANG_SECONDS)
    lease = f"reply;{send(first, 'PUT', '/v1/leases/reply', {'owner': 'upgrade', 'ttl': 600})['token']}"
    write = {"writer": True, "append": [{"data": "a token"}]}
    send(first, "POST", "/v1/sessions/reply", write, {"If-Lease": lease})
    send(first, "POST", "/v1/sessions/reply", write | {"close": True}, {"End-Lease": lease})
    streams = {node.node_id: node.get("/v1/sessions/reply/stream?live=sse").text for node in cluster.nodes}
    return [
        f"{node_id} streams an incomplete reply: {text}"
        for node_id, text in streams.items()
        if text.count("a token") != 2 or '"streamClosed":true' not in text
    ]


def start_mixed_load(cluster: Cluster, seed: int) -> MixedLoad:
    """A new cluster rejects it until each node knows that all have confirmed their release."""
    cluster.wait_for("/health", lambda: all(node.get("/health").status == 200 for node in cluster.nodes))
    mixed = MixedLoad(cluster, seed)
    mixed.wait_served("before the upgrade")
    return mixed


def upgrade_with_tokens(old: Programs, new: Programs, folder: Path, flags: list[str]) -> None:
    """Members show each other no token. Does nothing if the old program has none."""
    if b"--cluster-ca" not in subprocess.check_output([old.raftd, "--help"]):
        return
    authority = folder.with_suffix(".pem")
    subprocess.run([new.raftctl, "cert", "new", authority], capture_output=True, check=True)
    flags = [*flags, f"--cluster-ca={authority}", "--http-cert=auto"]
    with Cluster.on_free_ports(old, folder, flags, authorities=authority) as cluster:
        cluster.start()
        first = cluster.nodes[0]
        create = [str(new.raftctl), "token", "create", "administrator", "--admin", "--endpoints", first.url]
        environment = {"RAFTCTL_TOKEN": first.operator_token.read_text().strip(), "RAFTCTL_CA": str(authority)}
        subprocess.run(create, env=environment, capture_output=True, check=True)
        for node in cluster.nodes:
            cluster.restart(node, new.raftd)
        cluster.wait_for("contents to be taken with tokens", lambda: put_heap(first).status in (200, 201))


def put_heap(node: Node) -> Answer:
    with node.client(node.client_port, 30) as client:
        return client.put(HEAP, CONTENTS)


def refusal_of_contents(upgraded: Node, old: Node) -> list[str]:
    """A violation unless an upload is refused with the name of the old member."""
    answer = put_heap(upgraded)
    if answer.status == 503 and "needs release" in answer.text and old.node_id in answer.text:
        return []
    return [f"while {old.node_id} is old, an upload gets {answer.status} {answer.text}"]


def refusal_of_directory(node: Node, old: Programs) -> list[str]:
    """A violation unless the old program refuses the node's directory for its format."""
    node.stop()
    node.arguments[0] = str(old.raftd)
    node.start()
    if node.wait_stopped() > 0 and "written by a newer raftd" in node.logged:
        return []
    return [f"the old program does not refuse a directory with contents: {node.last_words()}"]


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    add_untimed(parser)
    add_size(parser)
    add_links(parser)
    parser.add_argument("--from", dest="old", type=Path, required=True, metavar="RAFTD", help="the older program")
    parser.add_argument(
        "--rounds", type=int, default=5, metavar="N", help="upgrades, each of a new cluster (default: 5)"
    )
    parser.add_argument("--seed", type=int, default=1, metavar="S", help="of the first load (default: 1)")
    return parser.parse_args()


if __name__ == "__main__":
    run(main)
