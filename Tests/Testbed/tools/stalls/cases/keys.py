"""Keys and watches of the REST API."""

from ..case import Bench, case
from ..client import marks
from ..outcomes import OVERLOADED, require
from ..state import CONTROL, MIB, PODS, pod
from ..wire import etcd
from ..wire.http import Request, delete, get, with_json

PUT_EVENT = b"event: put"


@case("GET /v1/kv", sizes=(10, 40), grows=True)
async def escaped_pages(bench: Bench, count: int) -> None:
    """Pages of 4 MiB that take 24 MiB in JSON."""
    pages = await bench.client.http(
        [get("/v1/kv?prefix=few/"), get("/v1/kv?prefix=many/&limit=1000")] * (count // 2 + 1)
    )
    require(all(page.body.size > 16 * MIB for page in pages), "a page is not full")


@case(sizes=(500, 2000), grows=True)
async def many_pages(bench: Bench, count: int) -> None:
    pods = f"/v1/kv?prefix={PODS.decode()}&limit=1000"
    await bench.client.http(
        [get(f"{pods}&values=false"), get(f"{pods}&values=false&consistency=stale")] * count, depth=128
    )
    await bench.client.http([get(pods)] * (count // 20))


@case(sizes=(500, 2000), grows=True)
async def delimiters(bench: Bench, count: int) -> None:
    """A delimiter that folds all keys into one, one that folds them into many, and one that no key has."""
    lists = [get(f"/v1/kv?prefix=/&values=false&limit=1000&delimiter={each}") for each in ("/", "7", "~")]
    await bench.client.http(lists * (count // 3))


@case("PUT /v1/kv/{key...}", "GET /v1/kv/{key...}", "DELETE /v1/kv/{key...}", sizes=(5000, 10_000), grows=True)
async def bursts(bench: Bench, count: int) -> None:
    paths = [f"/v1/kv/{bench.name.ljust(1000, 'k')}{at}" for at in range(count)]
    await bench.client.http(Request("PUT", path, b"v", {"Idempotency-Key": path[-100:] + bench.name}) for path in paths)
    await bench.client.http(map(get, paths), connections=100, depth=128)
    await bench.client.http(map(delete, paths))


@case(sizes=(30, 200), grows=True)
async def large_values_through_follower(bench: Bench, count: int) -> None:
    path = f"/v1/kv/{bench.name}"
    await bench.follower.http(
        [Request("PUT", path, b"v" * MIB)] * count, tolerated=OVERLOADED, connections=100, depth=1
    )
    await bench.follower.http([get(path), Request("HEAD", path)] * count * 2)
    await bench.delete_keys()


@case("DELETE /v1/kv", sizes=(10_000, 10_000), grows=True)
async def prefix_deletes(bench: Bench, count: int) -> None:
    prefixes = [f"{bench.name}{at}/" for at in range(3 if bench.scale.is_short else 5)]
    await bench.client.write(etcd.put(f"{prefix}{at}".encode()) for prefix in prefixes for at in range(count))
    async with bench.measured():
        await bench.client.http(delete(f"/v1/kv?prefix={prefix}") for prefix in prefixes)


@case("POST /v1/txn", sizes=(30, 100), grows=True)
async def transactions(bench: Bench, count: int) -> None:
    """The longest lists with the longest keys, and the largest response."""
    keys = [f"{bench.name.ljust(1020, 'k')}{at}" for at in range(128)]
    puts = [{"put": {"key": key, "value": CONTROL * 500}} for key in keys]
    longest = {"compare": [{"key": key, "exists": False} for key in keys], "then": puts, "else": puts}
    await bench.client.http([with_json("POST", "/v1/txn", longest)] * count, tolerated=OVERLOADED, depth=1)
    reads = [{"get": {"key": key}} for key in ("few/0", "few/1", "few/2", pod(0).decode())]
    await bench.follower.http([with_json("POST", "/v1/txn", {"then": [puts[0], *reads]})] * (count // 10 + 1))
    await bench.delete_keys()


@case("GET /v1/watch", sizes=(1000, 5000), grows=True)
async def watch_fan_out(bench: Bench, count: int) -> None:
    streams = await bench.client.streams([get(f"/v1/watch?prefix={bench.name}&sessions=-&heaps=-", PUT_EVENT)] * count)
    await bench.put_keys(32)
    await marks(streams, 32 * count)
    await bench.delete_keys()


@case(sizes=(20, 100), grows=True)
async def watch_escaped_value(bench: Bench, count: int) -> None:
    streams = await bench.client.streams([get(f"/v1/watch?prefix={bench.name}", PUT_EVENT)] * count)
    await bench.put_keys(1, CONTROL.encode() * (MIB - 64))
    await bench.client.write([etcd.put(bench.key(1))])
    await marks(streams, 2 * count)
    await bench.delete_keys()


@case(sizes=(200, 1000), grows=True, is_exclusive=True)
async def watch_catch_up(bench: Bench, count: int) -> None:
    """Each stream has missed one of many events."""
    start = (await bench.client.one(Request("PUT", f"/v1/kv/{bench.name}"))).json()["revision"]
    await bench.put_keys(9000)
    async with bench.measured():
        names = [bench.key(8999 - at).decode() for at in range(count)]
        streams = await bench.client.streams(
            [get(f"/v1/watch?prefix={name}&from_revision={start}", PUT_EVENT) for name in names]
        )
        await marks(streams, count)
    await bench.delete_keys()


@case("GET /v1/changes", sizes=(100, 1000), grows=True, is_exclusive=True)
async def changes(bench: Bench, count: int) -> None:
    """Pages that skip many changes, full pages, and pages of values that take six times their size in JSON."""
    start = (await bench.client.one(Request("PUT", f"/v1/kv/{bench.name}"))).json()["revision"]
    await bench.put_keys(9000)
    large = (await bench.client.one(Request("PUT", f"/v1/kv/{bench.name}"))).json()["revision"]
    for _ in range(5):
        await bench.put_keys(1, CONTROL.encode() * (MIB - 64))
    async with bench.measured():
        await bench.client.http([get(f"/v1/changes?prefix=none&from_revision={start}")] * count, depth=128)
        await bench.client.http([get(f"/v1/changes?limit=1000&from_revision={start}")] * (count // 10))
        pages = await bench.client.http([get(f"/v1/changes?from_revision={large}")] * (count // 50 + 1))
    require(all(page.body.size > 16 * MIB for page in pages), "a page is not full")
    await bench.delete_keys()


@case(sizes=(1000, 1000), grows=True)
async def watch_prefix_lengths(bench: Bench, count: int) -> None:
    stem = bench.name.ljust(1016, "k")
    await bench.client.streams([get(f"/v1/watch?prefix={stem[:length]}-") for length in range(1016 - count, 1016)])
    async with bench.measured():
        await bench.client.write(etcd.put(f"{stem}{at}".encode()) for at in range(5000))
        await bench.delete_keys()
