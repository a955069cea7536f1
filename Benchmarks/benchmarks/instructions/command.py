"""Usage: scripts/measure instructions [--requests N] [--record] [--stages]

The instructions and heap allocations that a request takes outside the kernel, counted by callgrind on three nodes: on
the leader, and the mean of the followers. Requests come from one REST client, over gRPC with 1,000 in flight, and from
streamed replies with two readers each, alone and 48 at once. They are counted in batches, and the lowest count is
taken: the others have more of the node's own work in them, which depends on how busy the machine is. Exit status 1 if
a count is missing from docs/benchmarks/instructions.json, or more than a tenth above it.
--record never raises a figure: to accept a higher one, delete it from the file first. Needs valgrind and a C compiler.
"""

import json
import os
import re
import shutil
import subprocess
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path

from testbed.client import Answer, Client
from testbed.cluster import Cluster
from testbed.files import replace
from testbed.node import Node, Site
from testbed.packages import require_debian
from testbed.programs import Programs
from testbed.running import Arguments, fresh_folder, run

from benchmarks.instructions import callgrind, record, stages
from benchmarks.instructions.record import ALLOCATIONS, RECORD, Figures
from benchmarks.instructions.replies import Reply, stream
from benchmarks.instructions.slow_clock import SlowClock
from benchmarks.loadgen.driver import Generator, Load, build

BATCH = 250
"""The requests between two counts."""
HEARTBEATS = 5_000
"""A node that has fewer a request has no part in it."""
VALUE = bytes(256)
LOG = "/v1/sessions/instructions-log"
APPEND = json.dumps({"append": [{"data": "x" * len(VALUE)}]}).encode()
REQUESTS = {
    "put": lambda client: client.put("/v1/kv/instructions-key", VALUE),
    "linearizable read": lambda client: client.get("/v1/kv/instructions-key"),
    "stale read": lambda client: client.get("/v1/kv/instructions-key?consistency=stale"),
    "append": lambda client: client.request("POST", LOG, APPEND, {"Content-Type": "application/json"}),
    "tail read": lambda client: client.get(f"{LOG}/entries?fields=index,id,data,timestamp&order=desc&limit=2"),
    "load": lambda client: client.get(f"{LOG}/entries?fields=index,id,data,timestamp&limit=50"),
}
CONCURRENT_REQUESTS = {
    "batched put": (Load("grpc", "put", 20, 50, keys=1_000_000), ["leader", "follower"]),
    # It reads keys that the row above wrote.
    "batched linearizable read": (Load("grpc", "get", 20, 50, keys=1000), ["leader"]),
}
"""The load of each row, and the nodes that are counted."""
CONCURRENT_BATCHES = 2
"""Each has as many requests as are in flight."""
REPLIES = 48
STREAMS = {"streamed batch": 1, "grouped streamed batch": REPLIES}
"""The batches of tokens that are in flight."""
LAN_SECONDS = 0.004
"""From this round trip on, nodes send other messages."""

Roles = dict[str, list[Node]]
lowest_batches: dict[str, dict[str, tuple[int, list[callgrind.Counts]]]] = {}
"""By request and role: the number of requests in the batch that was counted, and the counts of its nodes."""


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument(
        "--requests",
        type=int,
        default=1000,
        metavar="N",
        help=f"of each kind from the single client, in steps of {BATCH} (default: 1000)",
    )
    parser.add_argument("--record", action="store_true", help="record the counts that are missing or lower")
    parser.add_argument("--stages", action="store_true", help="also print each request by stage; needs swift")
    options = parser.parse_args()
    require_debian("valgrind")
    folder = fresh_folder("instructions")
    counted = count_all(folder, options.requests)
    if options.stages:
        print_stages(counted)
    shutil.rmtree(folder)
    records = json.loads(RECORD.read_text()) if RECORD.exists() else {}
    recorded = records.get("release", {})
    print(record.comparison(counted, recorded))
    if options.record:
        recorded = record.lowest(counted, recorded)
        replace(RECORD, json.dumps(records | {"release": recorded}, indent=1) + "\n")
    grown = record.grown(counted, recorded)
    print(f"more than a tenth above the record: {'; '.join(grown) or 'none'}")
    if missing := record.missing(counted, recorded):
        print(f"{len(missing)} counts are not in the record: add them with --record")
    return 1 if grown or missing else 0


def print_stages(counted: Figures) -> None:
    for name, batches in lowest_batches.items():
        by_role = {}
        for role, (requests, counts) in batches.items():
            if f"{name}, {role}" in counted:
                calls = sum((stages.calls(each.dump.read_text().splitlines()) for each in counts), stages.Calls())
                costs = stages.split(stages.demangled(calls), sum(each.instructions for each in counts))
                by_role[role] = {stage: cost // requests for stage, cost in costs.items()}
        print(stages.comparison(name, by_role), end="\n\n")


def count_all(folder: Path, requests: int) -> Figures:
    """The counts per request of each kind, on the leader and per follower."""
    found = Programs.find()
    programs = Programs(folder / "raftd", found.raftctl)
    # valgrind cannot read the debug information of Swift.
    subprocess.run(["strip", "--strip-debug", "-o", programs.raftd, found.raftd], check=True)
    generator = build(folder)
    clock = SlowClock(folder)
    sites = [Site(launcher=clock.launcher + callgrind.launcher(folder, is_counting=False))] * 3
    patient = ["--heartbeat-interval=1000", "--election-timeout-min=3000", "--election-timeout-max=5000"]
    with Cluster.on_free_ports(programs, folder, patient, sites=sites) as cluster:
        cluster.start(timeout=120.0)
        leader = cluster.wait_leader()
        nodes = {"leader": [leader], "follower": [node for node in cluster.nodes if node is not leader]}
        cluster.wait_for("round trips of a LAN", lambda: all(map(is_on_lan, cluster.nodes)) or None, timeout=120.0)
        clock.engage()
        try:
            for node in cluster.nodes:
                callgrind.start_counting(node.process.pid)
            with on_one_core(cluster.nodes):
                counted = count_single_client(nodes, folder, requests)
            counted |= count_concurrent(nodes, folder, generator)
            # Last, since a follower that has had readers gets more messages.
            with on_one_core(cluster.nodes):
                return counted | count_streams(nodes, folder)
        finally:
            for node in cluster.running:
                node.kill()


def is_on_lan(node: Node) -> bool:
    round_trips = re.findall(r"^raftd_link_round_trip_seconds\S* (\S+)$", node.get("/metrics").text, re.MULTILINE)
    return sum(float(seconds) < LAN_SECONDS for seconds in round_trips) == 2


@contextmanager
def on_one_core(nodes: list[Node]) -> Iterator[None]:
    """Fixes the number of the leader's turns per request.

    On several cores, it handles the followers' responses in one turn or in two, depending on the machine's load. That
    changes its counts by up to a tenth.
    """
    cores = os.sched_getaffinity(0)

    def allow(allowed: set[int]) -> None:
        for node in nodes:
            for thread in Path(f"/proc/{node.process.pid}/task").iterdir():
                os.sched_setaffinity(int(thread.name), allowed)

    allow({max(cores)})
    yield
    allow(cores)


def count_single_client(nodes: Roles, folder: Path, requests: int) -> Figures:
    counted: Figures = {}
    with Client(nodes["leader"][0].client_port, timeout=30.0) as client:

        def send(request: Callable[[Client], Answer], count: int) -> None:
            for _ in range(count):
                response = request(client)
                assert response.status < 300, response

        for name, request in REQUESTS.items():
            # The first ones find empty caches.
            send(request, 50)
            counted |= count_batches(name, partial(send, request), BATCH, max(1, requests // BATCH), nodes, folder)
    return {name: count for name, count in counted.items() if counted[name.removesuffix(ALLOCATIONS)] > HEARTBEATS}


def count_concurrent(nodes: Roles, folder: Path, binary: Path) -> Figures:
    def send(generator: Generator, count: int) -> None:
        generator.send(count).check()
        # A linearizable read makes a follower apply the last entries within this batch.
        for follower in nodes["follower"]:
            follower.get("/v1/kv/instructions-key", timeout=60.0)

    counted: Figures = {}
    for name, (load, roles) in CONCURRENT_REQUESTS.items():
        with Generator(binary, load, [nodes["leader"][0].client_port]) as generator:
            # Keeps the handshakes and empty caches out of the counts.
            send(generator, 100)
            chosen = {role: nodes[role] for role in roles}
            counted |= count_batches(name, partial(send, generator), load.in_flight, CONCURRENT_BATCHES, chosen, folder)
    return counted


def count_streams(nodes: Roles, folder: Path) -> Figures:
    ports = [node.client_port for node in nodes["leader"] + nodes["follower"]]
    counted: Figures = {}
    with ExitStack() as stack:
        replies = [Reply(f"reply-{n}", ports[n % 3 :] + ports[: n % 3], stack) for n in range(REPLIES)]
        stream(replies, REPLIES, REPLIES)
        for name, at_once in STREAMS.items():
            counted |= count_batches(name, partial(stream, replies, at_once), 4 * REPLIES, 2, nodes, folder)
    return counted


def count_batches(
    name: str, send: Callable[[int], None], size: int, batches: int, nodes: Roles, folder: Path
) -> Figures:
    """The lowest counts per request and node of each role, over `batches` calls of `send` with `size` requests."""
    pids = [node.process.pid for members in nodes.values() for node in members]
    callgrind.take_counts(pids, folder)
    counted: Figures = {}
    for _ in range(batches):
        send(size)
        taken = dict(zip(pids, callgrind.take_counts(pids, folder), strict=True))
        for role, members in nodes.items():
            counts = [taken[node.process.pid] for node in members]
            requests = size * len(members)
            batch = {
                f"{name}, {role}": sum(each.instructions for each in counts) // requests,
                f"{name}, {role}{ALLOCATIONS}": round(sum(each.allocations for each in counts) / requests, 1),
            }
            counted = record.lowest(batch, counted)
            if counted[f"{name}, {role}"] == batch[f"{name}, {role}"]:
                lowest_batches.setdefault(name, {})[role] = (requests, counts)
    return counted


if __name__ == "__main__":
    run(main)
