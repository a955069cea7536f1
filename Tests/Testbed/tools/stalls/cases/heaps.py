"""Tags and contents of heaps, and their garbage collection."""

import asyncio
import hashlib
import os
import re

from ..case import Bench, case
from ..outcomes import require
from ..state import CONTROL, MIB, heap
from ..wire.http import Request, delete, get, with_json

MOST_PARTS = 1000
POLL_SECONDS = 0.5


def most_tags(bench: Bench) -> dict[str, str]:
    """256 tags of almost 64 KiB together."""
    return {f"{bench.name}{at:03}".ljust(40, "t"): CONTROL * 200 for at in range(256)}


def compose(name: str, parts: list[str]) -> Request:
    return with_json("POST", f"/v1/heaps/{name}/compose", {"parts": parts})


@case(
    *(f"{method} /v1/heaps/{{name}}/tags" for method in ("PUT", "PATCH", "GET", "DELETE")), sizes=(50, 200), grows=True
)
async def largest_tags(bench: Bench, count: int) -> None:
    paths = [f"/v1/heaps/{bench.name}{at}/tags" for at in range(count)]
    tags = most_tags(bench)
    for method, body in ("PUT", tags), ("PATCH", dict.fromkeys(tags, "v" * 200)), ("PUT", tags):
        await bench.client.http((with_json(method, path, body) for path in paths), depth=2)
    await bench.client.http(map(get, paths))
    query = "&".join(f"tag={name}={'%01' * 200}" for name in list(tags)[:20])
    await bench.client.http([get(f"/v1/heaps?limit=1000&{query}")] * 4)
    await bench.client.http(map(delete, paths))


@case("GET /v1/heaps", sizes=(200, 400), grows=True)
async def queries(bench: Bench, count: int) -> None:
    """Full pages, and tags that many heaps have, but none together."""
    each = ["tag=all=1", "contents=true", "tag=odd=1&tag=even=1&tag=all=1", "tag=all=1&contents=true&prefix=heap-"]
    await bench.client.http([get(f"/v1/heaps?limit=1000&{query}") for query in each] * count)


@case("PUT /v1/heaps/{name}", "GET /v1/heaps/{name}", "DELETE /v1/heaps/{name}", sizes=(20, 100), grows=True)
async def large_transfers(bench: Bench, count: int) -> None:
    paths = [f"/v1/heaps/{bench.name}{at}" for at in range(count)]
    data = bench.random.randbytes(2 * MIB)
    uploads = (Request("PUT", path, path.encode() + data) for path in paths)
    await bench.follower.http(uploads, connections=100, depth=1)
    downloads = await bench.client.http(map(get, paths * 2), connections=200, depth=1)
    require(all(download.body.size > len(data) for download in downloads), "a download is incomplete")
    await bench.client.http(map(delete, paths))


@case("GET /v1/chunks/{name}", sizes=(1000, 5000), grows=True)
async def small_reads(bench: Bench, count: int) -> None:
    numbers = [at % bench.scale.uploads for at in range(count)]
    await bench.client.http(get(f"/v1/chunks/{hashlib.sha256(b'%d' % at).hexdigest()}") for at in numbers)
    await bench.client.http((get(f"/v1/heaps/{heap(at)}") for at in numbers), connections=200)


@case("POST /v1/heaps/{name}/compose", sizes=(30, 100), grows=True)
async def largest_compositions(bench: Bench, count: int) -> None:
    """Heaps of 32,000 chunks, from the most parts and from few."""
    small, large = f"{bench.name}small", f"{bench.name}large"
    await bench.client.one(compose(small, [heap(at % bench.scale.uploads) for at in range(32)]))
    await bench.client.one(compose(large, [heap(at % bench.scale.uploads) for at in range(MOST_PARTS)]))
    names = [f"{bench.name}{at}" for at in range(count)]
    for parts in [small] * MOST_PARTS, [large] * 32:
        async with bench.measured():
            await bench.client.http((compose(name, parts) for name in names), connections=100)
    await bench.client.http([Request("GET", f"/v1/heaps/{names[0]}", headers={"Range": "bytes=-10"})] * count * 10)
    await bench.client.http(delete(f"/v1/heaps/{name}") for name in [small, large, *names])


@case(is_exclusive=True, is_slow=True)
async def garbage_collection(bench: Bench, _: int) -> None:
    """Deletes all heaps of the state, those with the last references to the chunks last."""
    # A failed case may have left compositions of those chunks.
    leftovers = get("/v1/heaps?contents=true&prefix=run")
    while names := re.findall(rb'"(run\d+-\w*)"', (await bench.client.one(leftovers)).body.head):
        await bench.client.http(delete(f"/v1/heaps/{name.decode()}") for name in names)
    deletes = (delete(f"/v1/heaps/{heap(at)}") for at in reversed(range(bench.scale.heaps)))
    await bench.client.http(deletes, connections=512)
    chunks = {hashlib.sha256(b"%d" % at).hexdigest() for at in range(bench.scale.uploads)}
    for node in bench.nodes.members:
        while not chunks.isdisjoint(os.listdir(node.directory / "contents")):
            await asyncio.sleep(POLL_SECONDS)
