"""etcd's reads of the large state."""

import asyncio

from ..case import Bench, case
from ..outcomes import require
from ..state import PODS, pod
from ..wire import etcd

ALL_KEYS = (30_000, 150_000)
COUNT = 4
"""A field of the response to a range."""


async def churn(bench: Bench, changes: int) -> int:
    """Changes up to 5,000 keys of the run again and again. Returns the revision before that."""
    before = await bench.client.revision()
    await bench.client.write(etcd.put(bench.key(at % 5000), b"%d" % at) for at in range(max(changes, 1)))
    return before


@case("etcd KV/Range", sizes=ALL_KEYS, grows=True)
async def sort_orders(bench: Bench, count: int) -> None:
    keys = bench.scale.pods(count)
    orders = [(order, target) for order in range(3) for target in etcd.SORT_TARGETS]
    ranges = [etcd.Range(**keys, sort_order=order, sort_target=target, limit=10) for order, target in orders]
    await bench.client.grpc("KV/Range", ranges)


@case(sizes=ALL_KEYS, grows=True)
async def full_sorts(bench: Bench, count: int) -> None:
    keys = bench.scale.pods(count)
    ranges = [etcd.Range(**keys, sort_order=etcd.DESCEND, sort_target=by, keys_only=True) for by in etcd.SORT_TARGETS]
    await bench.client.grpc("KV/Range", ranges)
    await bench.client.gateway("KV/Range", [ranges[etcd.MOD]])


@case(sizes=ALL_KEYS, grows=True)
async def filters(bench: Bench, count: int) -> None:
    """Each filter matches no key, so a small limit does not end the scan."""
    keys = bench.scale.pods(count)
    bounds = {"min_mod_revision": 1 << 40, "max_mod_revision": 1, "min_create_revision": 1 << 40}
    bounds["max_create_revision"] = 1
    await bench.client.both("KV/Range", [etcd.Range(**keys, limit=1, **{name: bounds[name]}) for name in bounds])
    counted = await bench.client.call("KV/Range", etcd.Range(**keys, count_only=True))
    require(etcd.number(counted, COUNT) == min(count, bench.scale.keys), "the state lacks keys")


@case(sizes=(20_000, 90_000), grows=True, is_exclusive=True)
async def past_revisions(bench: Bench, changes: int) -> None:
    before = await churn(bench, changes)
    everything = {"key": b"\0", "range_end": b"\0", "revision": before}
    async with bench.measured():
        pages = [etcd.Range(**everything, limit=500), etcd.Range(key=bench.key(0), revision=before)]
        await bench.client.grpc("KV/Range", pages * 10)
        await bench.client.call("KV/Range", etcd.Range(**everything, count_only=True))
        newest = etcd.Range(**everything, limit=1, sort_order=etcd.DESCEND, sort_target=etcd.MOD)
        await bench.client.call("KV/Range", newest)
    await bench.delete_keys()


@case(sizes=(1000, 3000), is_exclusive=True)
async def recent_revision_burst(bench: Bench, count: int) -> None:
    """Each read undoes few enough changes to be cheap alone."""
    before = await churn(bench, 900)
    await bench.client.grpc("KV/Range", [etcd.Range(key=pod(0), revision=before)] * count, connections=4)
    await bench.delete_keys()


@case(sizes=ALL_KEYS, grows=True)
async def unpaged(bench: Bench, count: int) -> None:
    """Three clients list everything, while another reads pages."""
    lists = bench.client.grpc("KV/Range", [etcd.Range(**bench.scale.pods(count))] * 3, connections=3)
    pages = bench.client.grpc("KV/Range", [etcd.Range(**bench.scale.pods(), limit=50)] * 100, depth=1)
    calls, _ = await asyncio.gather(lists, pages)
    least = min(count, bench.scale.keys) * bench.scale.value_bytes
    require(all(call.body.size > least for call in calls), "a list is incomplete")


@case("POST /v3/{call...}", sizes=(30_000, 60_000), grows=True)
async def unpaged_gateway(bench: Bench, count: int) -> None:
    await bench.client.gateway("KV/Range", [etcd.Range(**bench.scale.pods(count))] * 2)


@case(sizes=(4000, 10_000), grows=True)
async def many_pages(bench: Bench, count: int) -> None:
    page = etcd.Range(**etcd.under(PODS), limit=500, keys_only=True)
    await bench.client.grpc("KV/Range", [page] * count, connections=10)


@case(sizes=(500, 1000), grows=True)
async def many_gateway_pages(bench: Bench, count: int) -> None:
    await bench.client.gateway("KV/Range", [etcd.Range(**etcd.under(PODS), limit=200, serializable=True)] * count)


@case(sizes=(300, 1000), grows=True)
async def many_small_sorts(bench: Bench, count: int) -> None:
    keys = bench.scale.pods(900)
    last = etcd.Range(**keys, limit=1, sort_order=etcd.DESCEND, sort_target=etcd.VALUE)
    await bench.client.grpc("KV/Range", [last] * count, connections=4)


@case(sizes=(100, 1000), grows=True)
async def many_large_values(bench: Bench, count: int) -> None:
    await bench.client.grpc("KV/Range", [etcd.Range(key=b"few/0")] * count, connections=4)
    await bench.client.gateway("KV/Range", [etcd.Range(key=b"few/0")] * (count // 4))


@case("etcd Maintenance/Hash", "etcd Maintenance/HashKV", sizes=(5, 5), is_exclusive=True)
async def hashes(bench: Bench, count: int) -> None:
    before = await churn(bench, 20_000)
    await bench.client.grpc("Maintenance/Hash", [etcd.EMPTY] * count)
    await bench.client.grpc("Maintenance/HashKV", [etcd.Revision(revision=before), etcd.EMPTY] * count)
    await bench.delete_keys()


@case("etcd KV/Compact", sizes=(20_000, 90_000), is_exclusive=True)
async def compaction(bench: Bench, changes: int) -> None:
    before = await churn(bench, changes)
    revisions = range(before + 1, await bench.client.revision() + 1)
    await bench.client.grpc("KV/Compact", [etcd.Revision(revision=each) for each in revisions], tolerated="compacted")
    await bench.client.both("KV/Range", [etcd.Range(key=pod(0), revision=before)] * 1000, "has been compacted")
    await bench.delete_keys()
