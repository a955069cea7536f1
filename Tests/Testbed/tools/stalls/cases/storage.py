"""Purges, usage reports, and small changes to large session logs."""

import asyncio

from ..case import Bench, case
from ..outcomes import OVERLOADED, require
from ..wire.http import Request, delete, get, with_json


@case(sizes=(400, 4000), grows=True)
async def very_long_log(bench: Bench, thousands: int) -> None:
    """Each request shares or frees almost all blocks of a log of tokens."""
    log = f"/v1/sessions/{bench.name}"
    append = with_json("POST", log, {"append": [{"data": "tok"}] * 1000})
    await bench.client.http([append] * thousands, connections=4)
    async with bench.measured():
        await bench.client.http(with_json("POST", f"{log}/fork", {"to": f"{bench.name}{at}"}) for at in range(8))
        await bench.client.one(with_json("POST", f"{log}0", {"truncate": 1}))
        await bench.client.one(delete(f"{log}1/entries?before={1000 * thousands - 1}"))
        await bench.client.one(with_json("POST", f"{log}2", {"append": [{"data": 1}] * 1000}))
        await bench.client.one(delete(log))
        await bench.client.one(delete(f"/v1/sessions?prefix={bench.name}"))


@case(sizes=(20_000, 20_000), grows=True)
async def one_name_of_a_large_state(bench: Bench, names: int) -> None:
    """The updates grow in number with the state, so they are quadratic if each costs as much as the state."""
    log = f"/v1/sessions/{bench.name}"
    for first in range(0, names, 1000):
        facts = {f"fact-{at:06}": "x" * 35 for at in range(first, first + 1000)}
        await bench.client.one(with_json("POST", log, {"set": facts}))
    async with bench.measured():
        await bench.client.http(with_json("POST", log, {"set": {f"fact-{at:06}": at}}) for at in range(0, names, 10))
    await bench.client.one(delete(log))


@case("GET /v1/usage", sizes=(5000, 50_000), grows=True, is_exclusive=True)
async def usage(bench: Bench, count: int) -> None:
    """Each log has its own long prefix."""
    names = (f"{bench.name.ljust(490, 's')}{at}:" for at in range(count))
    await bench.client.http(with_json("POST", f"/v1/sessions/{name}", {"append": [{"data": 1}]}) for name in names)
    targets = [f"/v1/usage?limit=1000&prefix={prefix}" for prefix in ("", bench.name, "/registry/pods/")]
    async with bench.measured():
        await bench.client.http(map(get, targets * 10), tolerated=OVERLOADED)
    report = await bench.client.one(get(f"/v1/usage?limit=1&prefix={bench.name}"))
    require(report.json()["sessions"]["count"] == count, "the report misses logs")
    await bench.client.http([delete(f"/v1/sessions?prefix={bench.name}")] * (count // 1000 + 1))


@case("POST /v1/purge", "GET /v1/purge", sizes=(20_000, 100_000), is_exclusive=True, is_slow=True)
async def purge(bench: Bench, count: int) -> None:
    """Of full histories, many remembered outcomes, and a lease whose keys were deleted."""
    (lease,) = await bench.grant(1)
    await bench.put_keys(count // 10, b"v" * 2500, lease=lease)
    await bench.delete_keys()
    await bench.follower.http(
        Request("PUT", f"/v1/kv/{bench.name}", b"v", {"Idempotency-Key": f"{bench.name}{at}"}) for at in range(count)
    )
    log = f"/v1/sessions/{bench.name}"
    await bench.client.http([with_json("POST", log, {"append": [{"data": 1}] * 1000})] * (count // 1000), connections=4)
    await bench.client.one(delete(log))
    await bench.delete_keys()
    await bench.follower.http([Request("POST", "/v1/purge"), get("/v1/purge")] * 500)
    while not (await bench.client.one(get("/v1/purge"))).json()["done"]:
        await asyncio.sleep(0.5)
    await bench.revoke([lease])
