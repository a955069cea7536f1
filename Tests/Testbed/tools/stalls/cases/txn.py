"""etcd's writes and transactions."""

import asyncio

from ..case import Bench, case
from ..client import marks
from ..outcomes import OK, OVERLOADED, TOO_COSTLY, TOO_MANY_VALUES, require
from ..state import MIB, pod
from ..wire import etcd
from .ranges import ALL_KEYS, churn

OK_OR_TOO_COSTLY = f"{OK}|{TOO_COSTLY}"
MOST_READS = (10_000, 10_000)
"""With three fields each, just within the 32,768 fields of a request."""


@case("etcd KV/Txn", sizes=MOST_READS, grows=True)
async def nested_reads(bench: Bench, count: int) -> None:
    reads = etcd.tree([etcd.read(key=pod(0), keys_only=True)] * (count * 3 // 4))
    await bench.client.both("KV/Txn", [etcd.Txn(success=reads)] * 4)


@case(sizes=MOST_READS, grows=True)
async def nested_reads_with_put(bench: Bench, count: int) -> None:
    await bench.put_keys(1)
    request = etcd.Txn(success=[etcd.put(bench.key(1)), *etcd.tree([etcd.read(key=bench.key(0))] * count)])
    await bench.client.both("KV/Txn", [request] * 2)
    await bench.delete_keys()


@case(sizes=(7000, 7000), grows=True)
async def nested_reads_of_writes(bench: Bench, count: int) -> None:
    """Each read spans keys that the same transaction writes."""
    puts = [etcd.put(bench.key(at)) for at in range(count // 7)]
    reads = [etcd.read(**etcd.under(bench.prefix))] * (count // 100)
    absent = [etcd.read(key=bench.prefix)] * count
    await bench.client.both("KV/Txn", [etcd.Txn(success=etcd.tree(puts + reads + absent))], OK_OR_TOO_COSTLY)
    await bench.delete_keys()


@case(sizes=(200, 1000), grows=True)
async def deepest_nesting(bench: Bench, count: int) -> None:
    """A write may have 30 transactions within each other. JSON allows 64 levels, and a transaction takes three."""
    for send, depth in (bench.client.grpc, 29), (bench.client.gateway, 19):
        for innermost in etcd.read(key=bench.key(0)), etcd.put(bench.key(0), b"v" * 1000):
            operation = innermost
            for _ in range(depth):
                operation = etcd.nested(success=[operation, etcd.read(key=bench.key(1))])
            await send("KV/Txn", [etcd.Txn(success=[operation])] * count, OK, OVERLOADED)
    await bench.delete_keys()


@case(sizes=(1024, 1024), grows=True)
async def long_keys(bench: Bench, count: int) -> None:
    """The most writes, with keys of the largest size that differ only at their end."""
    keys = [bench.prefix.ljust(1020, b"k") + b"%04d" % at for at in range(count)]
    puts = [etcd.put(key) for key in keys]
    deletes = [etcd.remove(key=key) for key in keys]
    mixed = puts[::2] + deletes[1::2]
    await bench.client.both("KV/Txn", [etcd.Txn(success=etcd.tree(each)) for each in (puts, mixed, deletes)])
    await bench.delete_keys()


@case(sizes=ALL_KEYS, grows=True)
async def sorts_with_put(bench: Bench, count: int) -> None:
    for target in etcd.SORT_TARGETS:
        for limit in 1, 0:
            keys = bench.scale.pods(count)
            last = etcd.read(**keys, limit=limit, keys_only=True, sort_order=etcd.DESCEND, sort_target=target)
            await bench.client.call("KV/Txn", etcd.Txn(success=[etcd.put(bench.key(0)), last]), OK_OR_TOO_COSTLY)
    await bench.delete_keys()


@case()
async def costliest_writes(bench: Bench, _: int) -> None:
    """Increases the keys that a write examines until it is rejected, wherever the limit is."""
    shapes: list[dict[str, int]] = [
        {"limit": 1, "min_mod_revision": 1 << 40},
        {"keys_only": True},
        {},
        {"limit": 1, "sort_order": etcd.DESCEND, "sort_target": etcd.VALUE},
        {"keys_only": True, "sort_order": etcd.ASCEND, "sort_target": etcd.VALUE},
        {"keys_only": True, "sort_order": etcd.ASCEND, "sort_target": etcd.MOD},
    ]
    for shape in shapes:
        for step in range(21):
            total = int(100 * 1.5**step)
            count = min(127, total // bench.scale.keys + 1)
            scan = etcd.read(**bench.scale.pods(total // count), **shape)
            request = etcd.Txn(success=[etcd.put(bench.key(0)), *[scan] * count])
            (call,) = await bench.client.grpc("KV/Txn", [request], OK_OR_TOO_COSTLY if step else OK)
            if call.outcome != "ok":
                break
    await bench.delete_keys()


@case(sizes=(20, 50), grows=True)
async def costly_write_burst(bench: Bench, count: int) -> None:
    """Many entries that are each within the limit commit together."""
    scan = etcd.read(**bench.scale.pods(20_000), limit=1, min_mod_revision=1 << 40)
    request = etcd.Txn(success=[etcd.put(bench.key(0)), *[scan] * 5])
    await bench.client.grpc("KV/Txn", [request] * count, tolerated=OVERLOADED)
    await bench.delete_keys()


@case(sizes=(100, 400), grows=True)
async def many_last_keys(bench: Bench, count: int) -> None:
    """A small response, for which each range may collect all keys."""
    last = etcd.read(**bench.scale.pods(), limit=1, sort_order=etcd.DESCEND)
    await bench.client.call("KV/Txn", etcd.Txn(success=etcd.tree([last] * count)))


@case(sizes=ALL_KEYS, grows=True)
async def range_comparisons(bench: Bench, count: int) -> None:
    keys = bench.scale.pods(count)
    for target in etcd.COMPARE_TARGETS:
        operand = bench.scale.value(0)[:-1] + b"-" if target == "value" else 1 << 40
        compare = [etcd.differs(target, operand, **keys)]
        await bench.client.call("KV/Txn", etcd.Txn(compare=compare * 4, success=[etcd.read(key=pod(0))]))
        await bench.client.call("KV/Txn", etcd.Txn(compare=compare, success=[etcd.put(bench.key(0))]), OK_OR_TOO_COSTLY)
    await bench.delete_keys()


@case(sizes=(200, 200), grows=True)
async def large_value_comparisons(bench: Bench, count: int) -> None:
    """Few keys, but each comparison reads a megabyte."""
    value = b"x" * (MIB - 64)
    await bench.client.grpc("KV/Put", (etcd.Put(key=bench.key(at), value=value) for at in range(count // 4)), depth=4)
    compare = [etcd.differs("value", value[:-1] + b"y", **etcd.under(bench.prefix))]
    by_value = etcd.read(**etcd.under(bench.prefix), keys_only=True, sort_order=etcd.ASCEND, sort_target=etcd.VALUE)
    async with bench.measured():
        await bench.client.grpc("KV/Txn", [etcd.Txn(compare=compare), etcd.Txn(success=[by_value] * 4)] * 4)
        writes = [etcd.Txn(compare=compare, success=[etcd.put(bench.prefix)])]
        writes.append(etcd.Txn(success=[etcd.put(bench.prefix), *[by_value] * 16]))
        await bench.client.grpc("KV/Txn", writes, OK_OR_TOO_COSTLY)
    await bench.delete_keys()


@case(sizes=(20_000, 90_000), grows=True, is_exclusive=True)
async def past_reads_with_put(bench: Bench, changes: int) -> None:
    before = await churn(bench, changes)
    past = etcd.read(**etcd.under(bench.prefix), revision=before + 1, limit=1)
    async with bench.measured():
        for count in 1, 2, 12, 127:
            request = etcd.Txn(success=[etcd.put(bench.prefix), *[past] * count])
            await bench.client.call("KV/Txn", request, OK_OR_TOO_COSTLY)
    await bench.delete_keys()


@case(sizes=(15, 15))
async def largest_write_response(bench: Bench, mebibytes: int) -> None:
    """Through a follower, the response also travels between the nodes."""
    request = etcd.Txn(success=[etcd.put(bench.key(0)), *[etcd.read(key=b"few/0")] * mebibytes])
    await bench.follower.both("KV/Txn", [request])
    await bench.delete_keys()


@case("etcd KV/DeleteRange", sizes=(25_000, 25_000), grows=True)
async def largest_deletes(bench: Bench, count: int) -> None:
    keys = etcd.under(bench.prefix)
    await bench.put_keys(count, b"v" * 200)
    async with bench.measured():
        overlapping = etcd.Txn(success=etcd.tree([etcd.remove(**keys)] * 1024))
        await bench.client.call("KV/Txn", overlapping, OK_OR_TOO_COSTLY)
        await bench.follower.call("KV/DeleteRange", etcd.DeleteRange(**keys, prev_kv=True))


@case(sizes=(30_000, 500_000), grows=True, is_exclusive=True)
async def delete_on_a_worker(bench: Bench, count: int) -> None:
    """One revision deletes all keys within a transaction, through a follower, under a watch of all of them."""
    keys = etcd.under(bench.prefix)
    await bench.put_keys(count)
    calls = await bench.client.watch([etcd.watch(**keys)], marker=bench.prefix)
    before = await bench.client.revision()
    async with bench.measured():
        await bench.follower.call("KV/Txn", etcd.Txn(success=[etcd.remove(**keys)]))
        await marks(calls, count)
    require(await bench.client.revision() == before + 1, "the delete took several revisions")


@case(sizes=(10, 20))
async def too_many_operations(bench: Bench, count: int) -> None:
    request = etcd.Txn(success=[etcd.EMPTY] * 500_000)
    await bench.client.grpc("KV/Txn", [request] * count, "too many operations", connections=count)
    await bench.client.gateway("KV/Txn", [request] * count, f"too many operations|{TOO_MANY_VALUES}")


@case(sizes=(10, 20))
async def too_many_fields(bench: Bench, count: int) -> None:
    request = etcd.Txn(success=etcd.tree([etcd.read(key=b"k")] * 60_000))
    await bench.client.both("KV/Txn", [request] * count, TOO_MANY_VALUES)


@case("etcd KV/Put", sizes=(10_000, 40_000), grows=True)
async def put_burst(bench: Bench, count: int) -> None:
    puts = (etcd.Put(key=bench.key(at % 1000), value=b"v", prev_kv=True) for at in range(count))
    await bench.client.grpc("KV/Put", puts, tolerated=OVERLOADED, connections=4)
    await bench.delete_keys()


@case(sizes=(30, 200), grows=True)
async def large_puts_through_follower(bench: Bench, count: int) -> None:
    large = etcd.Put(key=bench.key(0), value=b"v" * (MIB - 64), prev_kv=True)
    await asyncio.gather(
        bench.follower.grpc("KV/Put", [large] * count, tolerated=OVERLOADED, connections=4, depth=16),
        bench.follower.gateway("KV/Put", [large] * (count // 3), tolerated=OVERLOADED),
        bench.follower.grpc("KV/Put", [etcd.Put(key=bench.key(1))] * count, tolerated=OVERLOADED, depth=4),
    )
    await bench.delete_keys()
