"""Clients that connect or disconnect together, do not read, or leave in the middle of a request."""

import asyncio

from ..case import Bench, case
from ..client import gateway_request
from ..meters import cpu_seconds
from ..outcomes import all_ended, expect, require, until
from ..state import MIB, pod
from ..wire import etcd, mcp
from ..wire.http import Request, get

ABANDONED_CPU_SECONDS = 1.0


@case(sizes=(3000, 8000), grows=True, is_exclusive=True)
async def mass_connect(bench: Bench, count: int) -> None:
    """Half speak HTTP/1.1 and half HTTP/2. All disconnect together."""
    responses = await bench.client.begin([get("/livez")] * (count // 2))
    calls = []
    for first in range(0, count // 2, 1000):
        channels = await asyncio.gather(*(bench.client.channel() for _ in range(min(1000, count // 2 - first))))
        calls += [channel.start("KV/Range", etcd.Range(key=pod(0)).protobuf) for channel in channels]
    await all_ended([*responses, *calls])
    expect([*responses, *calls])


@case(sizes=(10_000, 10_000), grows=True, is_exclusive=True)
async def most_streams(bench: Bench, count: int) -> None:
    """Connections with the most streams close together."""
    for _ in range(2 if bench.scale.is_short else 8):
        await bench.client.watch([etcd.watch(key=bench.key(at)) for at in range(count)], count)
    async with bench.measured():
        bench.scope.close()


@case(sizes=(900, 900), grows=True)
async def cancelled_calls(bench: Bench, count: int) -> None:
    """Within the number of resets that a connection may send in a burst."""
    scan = etcd.Range(**bench.scale.pods(), limit=1, sort_order=etcd.DESCEND, sort_target=etcd.MOD)
    channel = await bench.client.channel()
    calls = [channel.start("KV/Range", scan.protobuf) for _ in range(count)]
    await calls[0].ended.wait()
    expect(calls[:1])
    for call in calls:
        if not call.ended.is_set():
            channel.cancel(call)
    last = channel.start("KV/Range", scan.protobuf)
    await last.ended.wait()
    expect([last])


@case(is_exclusive=True)
async def abandoned_reads(bench: Bench, _: int) -> None:
    """Work ends when its caller has gone. These reads would take many seconds."""
    scan = etcd.read(**bench.scale.pods(), limit=1, sort_order=etcd.DESCEND, sort_target=etcd.MOD)
    request = etcd.Txn(success=etcd.tree([scan] * 1000))
    await bench.client.call("KV/Txn", etcd.Txn(success=[scan]))

    async def work_after_leaving() -> float:
        channel = await bench.client.channel()
        calls = [channel.start("KV/Txn", request.protobuf) for _ in range(8)]
        responses = await bench.client.begin([gateway_request("KV/Txn", request)] * 8)
        await asyncio.sleep(0.1)
        expect([*calls, *responses], "^(open|ok)$")
        bench.scope.close()
        before = cpu_seconds([bench.nodes.leader])
        await bench.nodes.settle()
        return cpu_seconds([bench.nodes.leader]) - before

    # Background work, such as a snapshot, may coincide with the first attempt.
    if await work_after_leaving() > ABANDONED_CPU_SECONDS:
        seconds = await work_after_leaving()
        require(seconds <= ABANDONED_CPU_SECONDS, f"{seconds:.1f} s of CPU time were used after the clients had gone")


@case(sizes=(10, 100), is_exclusive=True)
async def clients_do_not_read(bench: Bench, count: int) -> None:
    """Together their responses exceed the memory cap of the long run. Small requests must still be served."""
    page = get("/v1/kv?prefix=few/")
    for request in page, mcp.request(mcp.tool("get_key", key="few/0")):
        for _ in range(count):
            (await bench.client.connection()).send([request] * 2)
    for _ in range(count // 10):
        channel = await bench.client.channel()
        channel.transport.pause_reading()
        for _ in range(100):
            channel.start("KV/Range", etcd.Range(**etcd.under(b"few/")).protobuf)
    await bench.nodes.settle()
    await bench.client.call("KV/Range", etcd.Range(key=pod(0)))
    await bench.client.one(get(f"/v1/kv/{pod(0).decode()}"))
    bench.scope.close()
    await bench.client.one(page)


@case(sizes=(30, 200), is_exclusive=True)
async def watchers_do_not_read(bench: Bench, count: int) -> None:
    channels = [await bench.client.channel() for _ in range(count)]
    for channel in channels:
        call = channel.open("Watch/Watch")
        channel.send(call, [etcd.watch(**etcd.under(bench.prefix), prev_kv=True).protobuf])
        await until(call.messages.__len__, [call])
        channel.transport.pause_reading()
        (await bench.client.connection()).send([get(f"/v1/watch?prefix={bench.name}")])
    await bench.client.grpc("KV/Put", [etcd.Put(key=bench.key(0), value=b"v" * (MIB - 64))] * 30, depth=1)
    await bench.nodes.settle()
    bench.scope.close()
    await bench.delete_keys()


@case(sizes=(50, 300), grows=True, is_exclusive=True)
async def incomplete_requests(bench: Bench, count: int) -> None:
    """Clients send all but the last byte of a large request, and leave."""
    for target in f"/v1/kv/{bench.name}", f"/v1/heaps/{bench.name}":
        for _ in range(count):
            (await bench.client.connection()).send([Request("PUT", target, b"v" * MIB)], withheld=1)
    await bench.nodes.settle()
    bench.scope.close()
    await bench.client.http([get(f"/v1/kv/{bench.name}"), get(f"/v1/heaps/{bench.name}")], "^404 ")


@case(sizes=(300, 2000), grows=True)
async def largest_heads(bench: Bench, count: int) -> None:
    headers = {f"X-Header-{at}": "h" * 300 for at in range(95)}
    target = "/v1/heaps?" + "&".join(f"tag=t{at}={'%01' * 160}" for at in range(32))
    await bench.client.http([Request("GET", target, headers=headers)] * count, connections=200)
