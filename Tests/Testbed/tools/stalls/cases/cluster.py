"""Status, administration, backups, and nodes that join or restart."""

import asyncio

from testbed.members import join, leave

from ..case import Bench, case
from ..client import Client, gateway_request
from ..nodes import START_SECONDS
from ..outcomes import OK, all_ended, expect, require, until
from ..wire import etcd
from ..wire.http import Request, delete, get, with_json

BURST = (500, 3000)
STATUS_ROWS = ["/version", "/health", "/", "/ui[/]", "/openapi.json", "/raft/status", "/livez", "/readyz", "/metrics"]
STATUS_METHODS = [
    "Cluster/MemberList",
    "Maintenance/Status",
    "Maintenance/Alarm",
    "Maintenance/Defragment",
    "Auth/AuthStatus",
    "grpc.health.v1.Health/Check",
]
UNIMPLEMENTED = ["Cluster/MemberAdd", "Cluster/MemberUpdate", "Maintenance/Downgrade"]
UNKNOWN_MEMBER = 1 << 62
QUEUED_CHANGES = 60
"""Within the number of administrative requests that a node queues."""


def cluster_port(bench: Bench) -> Client:
    return Client(bench.scope, bench.nodes.leader.cluster_port)


@case(
    *(f"GET {path}" for path in STATUS_ROWS),
    "GET /v1/cluster",
    "GET /v1/cluster/timeline",
    "GET /raft/report",
    "GET /raft/timeline",
    "ANY /.well-known/{path...}",
    sizes=BURST,
    grows=True,
)
async def http_status(bench: Bench, count: int) -> None:
    for path in [*STATUS_ROWS, "/v1/cluster", "/v1/cluster/timeline"]:
        await bench.client.http([get(path.removesuffix("[/]"))] * count, connections=100)
    for path in ("/raft/report", "/raft/timeline"):
        await cluster_port(bench).http([get(path)] * count, connections=16)
    await bench.client.http([get("/.well-known/oauth-authorization-server"), get("/unknown")] * count, "^404 ")


@case(sizes=(1024, 1024))
async def deepest_pipelines(bench: Bench, count: int) -> None:
    """A node handles the pipelined requests of a connection in one turn."""
    for path in [*STATUS_ROWS, "/v1/cluster"]:
        await bench.client.http([get(path.removesuffix("[/]"))] * count, connections=1, depth=count)


@case(
    *(f"etcd {method}" for method in STATUS_METHODS + UNIMPLEMENTED),
    "etcd grpc.health.v1.Health/Watch",
    "etcd Auth/",
    "etcd unknown",
    "POST /v3beta/{call...}",
    sizes=(2000, 10_000),
    grows=True,
)
async def etcd_status(bench: Bench, count: int) -> None:
    for method in STATUS_METHODS:
        await bench.client.grpc(method, [etcd.EMPTY] * count)
    for method in [*UNIMPLEMENTED, "Auth/UserList", "KV/Unknown"]:
        await bench.client.grpc(method, [etcd.EMPTY] * count, "^Unimplemented")
    await bench.client.http([gateway_request("Maintenance/Status", etcd.EMPTY, version="v3beta")] * count)
    channel = await bench.client.channel()
    calls = [channel.start("grpc.health.v1.Health/Watch", b"") for _ in range(count)]
    await until(lambda: all(call.messages for call in calls), calls)


@case(
    *(f"POST /raft/{change}" for change in ("join", "leave", "replace", "transfer")),
    *(f"etcd {method}" for method in ("Cluster/MemberRemove", "Cluster/MemberPromote", "Maintenance/MoveLeader")),
    sizes=(5, 20),
    is_exclusive=True,
)
async def membership_requests(bench: Bench, rounds: int) -> None:
    """Requests that change nothing: they name an unknown member, or ask for what is already so."""
    leader = bench.nodes.leader
    changes = {
        "join": ({"node_id": leader.node_id, "addr": leader.cluster_address}, OK),
        "leave": ({"node_id": "unknown"}, "not_found"),
        "replace": ({"node_id": "unknown"}, "not_found"),
        "transfer": ({"to": leader.node_id}, OK),
    }
    for change, (body, expected) in changes.items():
        requests = [with_json("POST", f"/raft/{change}", body)] * QUEUED_CHANGES * rounds
        await cluster_port(bench).http(requests, expected, connections=QUEUED_CHANGES, depth=1)
    for method in "Cluster/MemberRemove", "Cluster/MemberPromote":
        await bench.client.grpc(method, [etcd.Member(ID=UNKNOWN_MEMBER)] * 500 * rounds, "member not found")
    own_id = etcd.number(await bench.client.call("Maintenance/Status"), 1, 2)
    moves = [etcd.MoveLeader(targetID=own_id)] * QUEUED_CHANGES * rounds
    await bench.client.grpc("Maintenance/MoveLeader", moves, depth=QUEUED_CHANGES)


@case("GET /v1/backup", "etcd Maintenance/Snapshot", is_exclusive=True)
async def backups(bench: Bench, _: int) -> None:
    """The most concurrent backups of the whole state."""
    channel = await bench.client.channel()
    calls = [channel.start("Maintenance/Snapshot", b"") for _ in range(2)]
    responses = await bench.client.http([get("/v1/backup")] * 2)
    await all_ended(calls)
    expect(calls)
    least = bench.scale.keys * bench.scale.value_bytes
    bodies = [call.body for call in calls] + [response.body for response in responses]
    require(all(body.size > least for body in bodies), "a backup is incomplete")


@case(
    "PUT /v1/backups/{name}",
    "POST /v1/backups/{name}/renew",
    "POST /v1/backups/{name}/complete",
    "DELETE /v1/backups/{name}",
    "DELETE /v1/backup/schedule",
    sizes=(10, 50),
    is_exclusive=True,
)
async def backup_holds(bench: Bench, rounds: int) -> None:
    paths = [f"/v1/backups/{at + 1:016x}" for at in range(60)]
    record = {"revision": 1, "size": 1, "location": "l" * 1024, "scheduled": False}
    requests: list[list[Request]] = [
        [with_json("PUT", path, {}) for path in paths],
        [with_json("POST", f"{path}/renew", {"revision": 1}) for path in paths] * rounds,
        [with_json("POST", f"{path}/complete", record) for path in paths[::2]] * rounds,
        [delete(path) for path in paths] * rounds,
        [delete("/v1/backup/schedule")] * 60 * rounds,
    ]
    for burst in requests:
        await bench.client.http(burst)


@case("GET /v1/log", "PUT /v1/backup/shipment", is_exclusive=True)
async def shipped_log(bench: Bench, _: int) -> None:
    """Full pages of the log, which the members keep meanwhile."""
    first = (await bench.client.one(with_json("POST", f"/v1/sessions/{bench.name}", {}))).json()["revision"]
    shipment = {"shipper": 1, "host": "h" * 1024, "location": "l" * 1024, "interval": 60, "chain": 1, "time": 0}
    await bench.client.http([with_json("PUT", "/v1/backup/shipment", shipment | {"through": first - 1})] * 60)
    rewrite = {"truncate": 0, "append": [{"data": "x" * 900}] * 1000}
    await bench.client.http([with_json("POST", f"/v1/sessions/{bench.name}", rewrite)] * 20, connections=1)
    pages = await bench.client.http([get(f"/v1/log?from={first}")] * 4)
    require(all(page.body.size > 16_000_000 for page in pages), "a page of the log is not full")
    await bench.client.http([delete("/v1/backup/schedule"), delete(f"/v1/sessions/{bench.name}")])


@case(is_exclusive=True, is_slow=True)
async def node_joins(bench: Bench, _: int) -> None:
    """A learner receives the state and all chunks, and leaves again."""
    nodes = bench.nodes
    join(nodes.cluster, nodes.spare, nodes.leader, as_learner=True, timeout=START_SECONDS)
    try:
        nodes.cluster.wait_caught_up([nodes.leader, nodes.spare], START_SECONDS)
        chunks = nodes.spare.directory / "contents"
        while sum(1 for _ in chunks.iterdir()) < bench.scale.uploads:
            nodes.spare.check_running()
            await asyncio.sleep(0.5)
    finally:
        leave(nodes.spare, nodes.leader)
        nodes.spare.wipe()


@case(is_exclusive=True, is_slow=True, ends_watches=True)
async def node_restarts(bench: Bench, _: int) -> None:
    """A killed node loads its snapshot and replays the expensive entries of the cases before."""
    nodes = bench.nodes
    node = (nodes.followers or nodes.members)[0]
    node.kill()
    node.start()
    nodes.cluster.wait_ready([node], START_SECONDS)
