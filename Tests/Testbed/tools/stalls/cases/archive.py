"""Archiving, and requests for archived entries, on a separate node that archives every entry."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from testbed.archive import wait_archived

from ..case import Bench, case
from ..client import Client
from ..nodes import START_SECONDS
from ..outcomes import OVERLOADED, require
from ..wire.http import Request, delete, get, with_json
from .conversations import LARGEST

LOG = "/v1/sessions/log"


@asynccontextmanager
async def archived(bench: Bench, writes: list[Request], connections: int = 4) -> AsyncIterator[Client]:
    """Yields a client of a new node that has archived these writes."""
    with bench.nodes.archiving as cluster:
        (node,) = cluster.nodes
        node.wipe()
        cluster.start(timeout=START_SECONDS)
        client = bench.at(node)
        await client.http(writes, connections=connections)
        require(await asyncio.to_thread(wait_archived, node) > 0, "nothing was archived")
        yield client
        # A purge rewrites or removes the packs that have deleted entries.
        await client.one(Request("POST", "/v1/purge"))
        while not (await client.one(get("/v1/purge"))).json()["done"]:
            await asyncio.sleep(0.1)


def tokens(thousands: int) -> list[Request]:
    return [with_json("POST", LOG, {"append": [{"data": 1}] * 1000})] * thousands


@case(sizes=(100, 1000), is_exclusive=True, is_slow=True)
async def tiny_entries(bench: Bench, thousands: int) -> None:
    """Concurrent reads load different blocks, each with the most entries."""
    async with archived(bench, tokens(thousands)) as client:
        for query in "entries?limit=1", "entries?limit=1000", "entries?contains=absent", "stream?values=true":
            reads = (get(f"{LOG}/{query}&start_after={1000 * at}") for at in range(thousands))
            await client.http(reads, tolerated=OVERLOADED)


@case(sizes=(2, 16), is_exclusive=True, is_slow=True)
async def huge_messages(bench: Bench, count: int) -> None:
    text = "é" * (LARGEST // 2 - 4)
    writes = [with_json("POST", f"{LOG}{at}", {"append": [{"data": f"{at}{text}"}]}) for at in range(count)]
    async with archived(bench, writes, connections=1) as client:
        targets = ["entries", "entries/latest", "entries?contains=absent", "stream"]
        await client.http((get(f"{LOG}{at}/{each}") for at in range(count) for each in targets), tolerated=OVERLOADED)


@case(sizes=(400, 4000), is_exclusive=True, is_slow=True)
async def very_long_log(bench: Bench, thousands: int) -> None:
    """Each request shares or frees almost all blocks."""
    async with archived(bench, tokens(thousands)) as client:
        await client.http(with_json("POST", f"{LOG}/fork", {"to": f"log{at}"}) for at in range(8))
        await client.one(with_json("POST", f"{LOG}/fork", {"to": "kept", "through": 10}))
        await client.one(with_json("POST", f"{LOG}0", {"truncate": 1}))
        await client.one(delete(f"{LOG}1/entries?before={1000 * thousands - 1}"))
        await client.one(delete(LOG))
        await client.one(delete("/v1/sessions?prefix=log"))


@case(sizes=(5000, 100_000), is_exclusive=True, is_slow=True)
async def many_small_logs(bench: Bench, count: int) -> None:
    """Packs have the most blocks, and every second block is deleted."""
    logs = [f"{LOG}{at % 2}{at:06}" for at in range(count)]
    writes = [with_json("POST", log, {"append": [{"data": log}]}) for log in logs]
    async with archived(bench, writes, connections=128) as client:
        await client.http((get(f"{log}/entries") for log in logs[::5]), tolerated=OVERLOADED)
        await client.http([get("/v1/sessions?limit=1000&detail=true")] * 20)
        await client.http([delete("/v1/sessions?prefix=log0")] * (count // 2000 + 1))
