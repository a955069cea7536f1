"""etcd's watches."""

from ..case import Bench, case
from ..client import gateway_request, marks
from ..outcomes import until
from ..wire import etcd
from .ranges import churn

MOST_DELETED = (25_000, 25_000)
WATCH_ID, CREATED = 2, 3
"""Fields of responses."""


@case("etcd Watch/Watch", sizes=MOST_DELETED, grows=True, is_exclusive=True)
async def delete_with_previous(bench: Bench, count: int) -> None:
    """One revision with all deleted values, for several watchers."""
    await bench.put_keys(count, b"v" * max(1000, bench.scale.value_bytes))
    requests = [etcd.watch(**etcd.under(bench.prefix), prev_kv=True, fragment=at % 2 == 1) for at in range(4)]
    calls = [call for request in requests for call in await bench.client.watch([request], marker=bench.prefix)]
    (gateway,) = await bench.client.streams([gateway_request("Watch/Watch", requests[0], marker=b'"DELETE"')])
    await until(lambda: gateway.body.size, [gateway])
    async with bench.measured():
        await bench.delete_keys()
        await marks(calls, 2 * count * len(calls))
        await marks([gateway], count)


@case(sizes=MOST_DELETED, grows=True)
async def delete_under_narrow_watches(bench: Bench, count: int) -> None:
    """Each watch gets one event of a large revision. A third each are of a key, a prefix and a range."""
    await bench.put_keys(count)
    requests = []
    for at in range(0, count, 5):
        key = bench.key(at)
        shapes = [{"key": key}, etcd.under(key), {"key": key, "range_end": key + b"-"}]
        requests.append(etcd.watch(**shapes[at % 3]))
    calls = await bench.client.watch(requests, 20, bench.prefix)
    async with bench.measured():
        await bench.delete_keys()
        await marks(calls, len(requests))


@case(sizes=(1000, 1000), grows=True)
async def prefix_lengths(bench: Bench, count: int) -> None:
    """Every changed key must be looked up under each length of prefix."""
    stem = bench.prefix.ljust(1016, b"k")
    lengths = range(1016 - count, 1016)
    await bench.client.watch([etcd.watch(**etcd.under(stem[:length] + b"-")) for length in lengths], 10)
    calls = await bench.client.watch([etcd.watch(**etcd.under(stem))], marker=bench.prefix)
    async with bench.measured():
        await bench.client.write(etcd.put(stem + b"%d" % at) for at in range(5000))
        await bench.delete_keys()
        await marks(calls, 10_000)


@case(sizes=(5000, 20_000), grows=True)
async def overlapping_ranges(bench: Bench, count: int) -> None:
    """Ranges that are no prefixes, and contain none of the changed keys."""
    await bench.client.watch(
        [etcd.watch(key=bench.key(count + at), range_end=bench.key(3 * count)) for at in range(count)]
    )
    async with bench.measured():
        await bench.put_keys(count)
        await bench.delete_keys()


@case(sizes=(20_000, 100_000), grows=True)
async def fan_out(bench: Bench, count: int) -> None:
    calls = await bench.client.watch([etcd.watch(key=bench.key(0))] * count, 100, bench.prefix)
    await bench.put_keys(1)
    await bench.delete_keys()
    await marks(calls, 2 * count)


@case(sizes=(100, 1000), grows=True)
async def fan_out_large_value(bench: Bench, count: int) -> None:
    calls = await bench.client.watch([etcd.watch(key=bench.key(0))] * count, count, bench.prefix)
    await bench.put_keys(1, b"v" * 1_000_000)
    await marks(calls, count)
    await bench.delete_keys()


@case(sizes=(20_000, 90_000), grows=True, is_exclusive=True)
async def catch_up(bench: Bench, changes: int) -> None:
    """Watches that are far behind have each missed one event. Their number grows with the history."""
    start = await churn(bench, changes) + 1
    names = [b"%bown/%d/" % (bench.prefix, at) for at in range(changes // 20)]
    await bench.client.write(etcd.put(name + b"missed") for name in names)
    async with bench.measured():
        requests = [etcd.watch(**etcd.under(name), start_revision=start) for name in names]
        await marks(await bench.client.watch(requests, 4, b"missed"), len(names))
    await bench.delete_keys()


@case(sizes=(20_000, 90_000), grows=True, is_exclusive=True)
async def replay(bench: Bench, changes: int) -> None:
    request = etcd.watch(**etcd.under(bench.prefix), start_revision=await churn(bench, changes) + 1)
    async with bench.measured():
        await marks(await bench.client.watch([request] * 20, 20, bench.prefix), 20 * changes)
    await bench.delete_keys()


@case(sizes=(5000, 50_000))
async def progress_notifications(bench: Bench, count: int) -> None:
    """Every idle watch must be notified."""
    requests = [etcd.watch(key=bench.key(at), progress_notify=True) for at in range(count)]
    (call,) = await bench.client.watch(requests)
    notified: set[int] = set()

    def are_all_notified() -> bool:
        notified.update(etcd.number(each, WATCH_ID) for each in call.messages if not etcd.number(each, CREATED))
        call.messages.clear()
        return len(notified) == count

    await until(are_all_notified, [call])


@case(sizes=(5000, 20_000), grows=True)
async def progress_requests(bench: Bench, count: int) -> None:
    """Each request concerns all watches of its stream. Requests that wait together may share a response."""
    channel = await bench.client.channel()
    call = channel.open("Watch/Watch")
    channel.send(call, [etcd.watch(key=bench.key(at)).protobuf for at in range(count)])
    await until(lambda: len(call.messages) == count, [call])
    channel.send(call, [etcd.WatchRequest(progress_request=etcd.EMPTY).protobuf] * (count // 5))
    await until(lambda: len(call.messages) > count, [call])


@case(sizes=(20_000, 100_000), grows=True)
async def cancel_all(bench: Bench, count: int) -> None:
    channel = await bench.client.channel()
    call = channel.open("Watch/Watch")
    ids = range(1, count + 1)
    channel.send(call, (etcd.watch(key=bench.key(0), watch_id=id).protobuf for id in ids))
    await until(lambda: len(call.messages) == count, [call])
    async with bench.measured():
        channel.send(call, (etcd.WatchRequest(cancel_request=etcd.WatchCancel(watch_id=id)).protobuf for id in ids))
        await until(lambda: len(call.messages) == 2 * count, [call])


@case(sizes=(100_000, 100_000), grows=True, is_exclusive=True)
async def disconnect(bench: Bench, count: int) -> None:
    """A connection closes with all its watches: of one key, and of a prefix each."""
    distinct = [etcd.watch(**etcd.under(bench.key(at))) for at in range(count // 2)]
    for requests in [etcd.watch(key=bench.key(0))] * count, distinct:
        await bench.client.watch(requests, 100)
        async with bench.measured():
            bench.scope.close()


@case(sizes=(10_000, 10_000), grows=True)
async def gateway_stream(bench: Bench, count: int) -> None:
    """One body creates all watches."""
    requests = [etcd.watch(key=bench.key(at)) for at in range(count)]
    await marks(await bench.client.streams([gateway_request("Watch/Watch", *requests, marker=b'"created"')]), count)
