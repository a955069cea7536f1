"""MCP's methods and tools: without a session, within one, in batches, and over HTTP+SSE."""

import base64
import re

from ..case import Bench, case
from ..client import marks
from ..nodes import START_SECONDS
from ..outcomes import OVERLOADED, require, until
from ..state import CONTROL, MIB, heap
from ..wire import mcp
from ..wire.http import RPC_ERROR, Request, delete, encode, get, with_json
from ..wire.mcp import Message, message, tool
from .heaps import most_tags

BATCH = 256
ENDPOINT = re.compile(rb"data: (/\S+)\s")
UPDATED = b"notifications/resources/updated"


def tools(*names: str) -> list[str]:
    return [f"tool {name}" for name in names]


async def send(bench: Bench, calls: list[Message], tolerated: str | None = None) -> None:
    """Sends every call three times: without a session, within one, and in a batch."""
    (session,) = await bench.client.mcp_sessions(1)
    for each in None, session:
        await bench.client.http([mcp.request(call, each) for call in calls], tolerated=tolerated)
    await send_batches(bench, calls, session, tolerated)


async def send_batches(bench: Bench, calls: list[Message], session: str, tolerated: str | None = None) -> None:
    size = max(1, min(BATCH, 2 * MIB // (len(encode(calls[0])) + 100)))
    batches = [mcp.batch(calls[at : at + size], session) for at in range(0, len(calls), size)]
    responses = await bench.client.http(batches, tolerated=tolerated)
    require(tolerated or sum(each.body.marks for each in responses) == len(calls), "a batch lacks responses")


@case(
    "ANY /mcp[/]",
    "mcp tools/call",
    *tools("list_keys", "get_key", "list_session_snapshots", "get_latest_session_entry"),
    sizes=(1, 2),
)
async def escaped_pages(bench: Bench, count: int) -> None:
    """A result has its data twice, once as JSON within JSON. A batch rejects the responses beyond its size limit."""
    pages = [tool("list_keys", prefix=prefix, limit=1000) for prefix in ("few/", "many/")]
    pages += [tool("list_session_snapshots", session=name, limit=1000) for name in ("few", "many")]
    values = [tool("get_key", key="few/0"), tool("get_latest_session_entry", session="few")]
    await send(bench, (values + pages) * count)


@case(sizes=(20, 100), grows=True)
async def batch_of_large_results(bench: Bench, count: int) -> None:
    (session,) = await bench.client.mcp_sessions(1)
    await send_batches(bench, [tool("get_key", key="few/0")] * count, session)


@case(*tools("put_key", "delete_key"), sizes=(500, 2000), grows=True)
async def key_writes(bench: Bench, count: int) -> None:
    await send(bench, [tool("put_key", key=bench.name, value=CONTROL * 340_000)] * (count // 200 + 1), OVERLOADED)
    await send(bench, [tool("put_key", key=f"{bench.name}{at}", value="v") for at in range(count)])
    await send(bench, [tool("delete_key", key=f"{bench.name}{at}") for at in range(count)])
    await bench.delete_keys()


@case(*tools("append_session_entry", "fork_session", "trim_session", "list_sessions"), sizes=(200, 2000), grows=True)
async def session_logs(bench: Bench, count: int) -> None:
    await send(bench, [tool("append_session_entry", session=bench.name, code="x", output_heap=heap(0))] * count)
    names = [f"{bench.name}{at}" for at in range(count)]
    await bench.client.http(mcp.request(tool("fork_session", **{"from": bench.name, "to": name})) for name in names)
    await send(bench, [tool("list_sessions", limit=1000)] * 100)
    await send(bench, [tool("trim_session", session=name, before=count) for name in names])
    await bench.client.http(delete(f"/v1/sessions/{name}") for name in [bench.name, *names])


@case(*tools("acquire_lease", "get_lease", "renew_lease", "release_lease"), sizes=(300, 1000), grows=True)
async def leases(bench: Bench, count: int) -> None:
    names = [f"{bench.name}{at}" for at in range(count)]
    calls = (tool("acquire_lease", name=name, owner="owner", ttl=3600, value=CONTROL * 4096) for name in names)
    granted = await bench.client.http(map(mcp.request, calls), depth=4)
    tokens = [response.json()["result"]["structuredContent"]["token"] for response in granted]
    claims = [{"name": name, "token": token} for name, token in zip(names, tokens, strict=True)]
    await send(bench, [tool("get_lease", name=name) for name in names])
    await send(bench, [tool("renew_lease", **claim) for claim in claims])
    await bench.client.http(mcp.request(tool("release_lease", **claim)) for claim in claims)


@case(
    *tools("set_heap_tags", "merge_heap_tags", "get_heap_tags", "query_heaps_by_tags", "delete_heap_tags"),
    sizes=(10, 50),
    grows=True,
)
async def tags(bench: Bench, count: int) -> None:
    names = [f"{bench.name}{at}" for at in range(count)]
    most = most_tags(bench)
    for name in "set_heap_tags", "merge_heap_tags":
        await send(bench, [tool(name, heap=each, tags=most) for each in names], OVERLOADED)
    await send(bench, [tool("get_heap_tags", heap=name) for name in names])
    # A longer page would exceed the response limit of a batch.
    await send(bench, [tool("query_heaps_by_tags", tags=dict(list(most.items())[:32]), limit=40)])
    await send(bench, [tool("query_heaps_by_tags", tags={"odd": "1", "even": "1"})] * count)
    await send(bench, [tool("delete_heap_tags", heap=name, keys=",".join(most)) for name in names])


@case(*tools("write_heap", "read_heap"), "mcp resources/read", sizes=(4, 10))
async def contents(bench: Bench, count: int) -> None:
    data = base64.b64encode(bench.random.randbytes(MIB)).decode()
    await send(bench, [tool("write_heap", heap=bench.name, base64=data)] * count, OVERLOADED)
    await send(bench, [message("resources/read", uri=f"heap:///{bench.name}")] * count)
    await bench.client.one(Request("PUT", f"/v1/heaps/{bench.name}", b"\n" * MIB))
    await send(bench, [tool("read_heap", heap=bench.name, length=MIB)] * count)
    await send(bench, [message("resources/read", uri="session:///many")] * count)
    await bench.client.one(delete(f"/v1/heaps/{bench.name}"))


@case(
    *(f"mcp {name}/list" for name in ("tools", "resources", "resources/templates", "prompts")),
    *(f"mcp {name}" for name in ("prompts/get", "server/discover", "ping", "logging/setLevel")),
    sizes=(500, 2000),
    grows=True,
)
async def small_methods(bench: Bench, count: int) -> None:
    for name in "tools", "resources", "resources/templates", "prompts":
        await send(bench, [message(f"{name}/list")] * count)
    await bench.client.http([mcp.request(message("prompts/get", name="any"))] * count, "there are no prompts")
    await bench.client.http([mcp.request(message("server/discover"))] * count)
    (session,) = await bench.client.mcp_sessions(1)
    await send_batches(bench, [message("logging/setLevel", level="info"), message("ping")] * count * 5, session)


@case("mcp initialize", sizes=(2000, 10_000), grows=True)
async def many_sessions(bench: Bench, count: int) -> None:
    sessions = await bench.client.mcp_sessions(count)
    await bench.follower.http(mcp.request(message("ping"), session) for session in sessions)
    await bench.client.http(Request("DELETE", "/mcp", headers={"Mcp-Session-Id": session}) for session in sessions)


async def change_sessions(bench: Bench, names: list[str]) -> None:
    entry = {"code": "x", "output_heap": heap(0)}
    await bench.client.http(with_json("POST", f"/v1/sessions/{name}/entries", entry) for name in names)


@case("mcp resources/subscribe", "mcp resources/unsubscribe", sizes=(1000, 1000), grows=True, is_slow=True)
async def subscriptions(bench: Bench, count: int) -> None:
    """Sessions with the most subscriptions, all of which are notified."""
    names = [f"{bench.name.ljust(45, 's')}{at}" for at in range(count)]
    sessions = await bench.client.mcp_sessions(2)
    for session in sessions:
        await send_batches(bench, [message("resources/subscribe", uri=f"session:///{name}") for name in names], session)
    streams = await bench.client.streams([mcp.changes(session, UPDATED) for session in sessions])
    await change_sessions(bench, names)
    await marks(streams, count * len(sessions))
    for session in sessions:
        await send_batches(
            bench, [message("resources/unsubscribe", uri=f"session:///{name}") for name in names], session
        )
    await bench.client.http(delete(f"/v1/sessions/{name}") for name in names)


@case("mcp subscriptions/listen", sizes=(1000, 1000), grows=True)
async def listeners(bench: Bench, count: int) -> None:
    """Streams with the most URIs, of the largest size, that differ only at their end."""
    names = [f"{bench.name.ljust(500, 's')}{at:04}" for at in range(count)]
    wanted = {"resourcesListChanged": True, "resourceSubscriptions": [f"session:///{name}" for name in names]}
    listen = mcp.request(message("subscriptions/listen", notifications=wanted), marker=UPDATED)
    streams = await bench.client.streams([listen] * (10 if bench.scale.is_short else 100))
    await change_sessions(bench, names)
    await marks(streams, count * len(streams))
    await bench.client.http(delete(f"/v1/sessions/{name}") for name in names)


@case("GET /sse[/]", "POST /message[/]", sizes=(100, 1000), is_exclusive=True, is_slow=True)
async def over_sse(bench: Bench, count: int) -> None:
    """On two separate nodes. One gets the messages, and relays them to the other, which has the streams."""
    with bench.nodes.sse as cluster:
        cluster.start(timeout=START_SECONDS)
        holder, relay = map(bench.at, cluster.nodes)
        await holder.http(Request("PUT", f"/v1/kv/{at}", CONTROL.encode() * 4200) for at in range(100))
        streams = await holder.streams([get("/sse", b'"result":')] * count)
        await until(lambda: all(ENDPOINT.search(stream.body.head) for stream in streams), streams)
        endpoints = [ENDPOINT.findall(stream.body.head)[0].decode() for stream in streams]
        for done, call in enumerate([mcp.handshake(), tool("list_keys", limit=1000)], 1):
            await relay.http((with_json("POST", endpoint, call) for endpoint in endpoints), depth=1)
            await marks(streams, done * count)
        require(not any(RPC_ERROR.search(stream.body.head) for stream in streams), "a call has failed")
