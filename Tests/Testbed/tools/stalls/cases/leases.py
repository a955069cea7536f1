"""etcd's leases, the leases of the REST API, and keys with a TTL."""

import asyncio

from ..case import Bench, case
from ..outcomes import OK, all_ended, expect, require
from ..state import CONTROL
from ..wire import etcd
from ..wire.http import Request, delete, get, with_json
from .ranges import COUNT

TTL, GRANTED_TTL = 3, 4
"""Fields of responses."""
POLL_SECONDS = 0.05


async def keys_expire(bench: Bench) -> None:
    counting = etcd.Range(**etcd.under(bench.prefix), count_only=True)
    while etcd.number(await bench.client.call("KV/Range", counting), COUNT):
        await asyncio.sleep(POLL_SECONDS)


async def acquire(bench: Bench, count: int, seconds: int = 3600, value: str = "") -> dict[str, int]:
    """The tokens of new REST leases, by name."""
    names = [f"{bench.name}{at}" for at in range(count)]
    body = {"owner": "owner", "ttl": seconds, "value": value}
    responses = await bench.client.http(with_json("PUT", f"/v1/leases/{name}", body) for name in names)
    return {name: response.json()["token"] for name, response in zip(names, responses, strict=True)}


async def release(bench: Bench, tokens: dict[str, int]) -> None:
    await bench.client.http(delete(f"/v1/leases/{name}?token={token}") for name, token in tokens.items())


@case(
    "etcd Lease/LeaseGrant",
    "etcd Lease/LeaseKeepAlive",
    "etcd Lease/LeaseLeases",
    "etcd Lease/LeaseRevoke",
    sizes=(5000, 50_000),
    grows=True,
)
async def keep_alives(bench: Bench, count: int) -> None:
    """All leases are renewed on one stream, and listed."""
    ids = await bench.grant(count)
    async with bench.measured():
        for client in bench.client, bench.follower:
            channel = await client.channel()
            call = channel.open("Lease/LeaseKeepAlive")
            channel.send(call, (etcd.Lease(ID=id).protobuf for id in ids), is_last=True)
            await call.ended.wait()
            renewed = sum(etcd.number(each, TTL) > 0 for each in call.messages)
            require(renewed == count, f"{renewed} of {count} leases were renewed: {call.outcome}")
        await bench.client.both("Lease/LeaseLeases", [etcd.EMPTY] * 20)
    await bench.revoke(ids)


@case("etcd Lease/LeaseTimeToLive", sizes=(10_000, 10_000), grows=True)
async def most_keys(bench: Bench, count: int) -> None:
    """Leases with the most keys are inspected, and revoked together."""
    ids = await bench.grant(3 if bench.scale.is_short else 10)
    await bench.client.write(etcd.put(bench.key(at), lease=ids[at % len(ids)]) for at in range(count * len(ids)))
    async with bench.measured():
        await bench.follower.both("Lease/LeaseTimeToLive", [etcd.Lease(ID=ids[0], keys=True)] * 100)
        await bench.revoke(ids)


@case(sizes=(5000, 50_000), is_slow=True)
async def mass_expiry(bench: Bench, count: int) -> None:
    """Many etcd leases expire within moments."""
    ids = await bench.grant(count, seconds=2)
    while etcd.number(await bench.client.call("Lease/LeaseTimeToLive", etcd.Lease(ID=ids[-1])), GRANTED_TTL):
        await asyncio.sleep(POLL_SECONDS)


@case(sizes=(3, 10), is_slow=True)
async def expiry_with_most_keys(bench: Bench, count: int) -> None:
    """The leases are renewed together until all have their keys."""
    ids = await bench.grant(count, seconds=5)
    channel = await bench.client.channel()
    renewals = channel.open("Lease/LeaseKeepAlive")
    for first in range(0, 10_000 * count, 1000):
        await bench.client.write(etcd.put(bench.key(at), lease=ids[at % count]) for at in range(first, first + 1000))
        channel.send(renewals, (etcd.Lease(ID=id).protobuf for id in ids))
    await keys_expire(bench)


@case(sizes=(20_000, 100_000))
async def key_ttl_expiry(bench: Bench, count: int) -> None:
    groups = [range(first, min(first + 128, count)) for first in range(0, count, 128)]
    puts = ([{"put": {"key": bench.key(at).decode(), "value": "v"}} for at in group] for group in groups)
    await bench.client.http((with_json("POST", "/v1/txn?ttl=1", {"then": each}) for each in puts), depth=2)
    await keys_expire(bench)


@case(
    "PUT /v1/leases/{name}",
    "GET /v1/leases/{name}",
    "GET /v1/leases",
    "POST /v1/leases",
    "POST /v1/leases/{name}/renew",
    "DELETE /v1/leases/{name}",
    sizes=(1000, 1000),
    grows=True,
)
async def rest_bursts(bench: Bench, count: int) -> None:
    tokens = await acquire(bench, count, value=CONTROL * 4096)
    await bench.client.http(get(f"/v1/leases/{name}") for name in tokens)
    await bench.client.http([get(f"/v1/leases?prefix={bench.name}&limit=1000")] * 4)
    await bench.client.http(with_json("POST", f"/v1/leases/{name}/renew", {"token": tokens[name]}) for name in tokens)
    claims = [{"name": name, "token": token} for name, token in tokens.items()]
    await bench.follower.http([with_json("POST", "/v1/leases", {"renew": claims})] * 100)
    await release(bench, tokens)


@case(sizes=(20, 40), grows=True)
async def rest_most_keys(bench: Bench, count: int) -> None:
    tokens = await acquire(bench, count)
    requests: list[Request] = []
    for name, token in tokens.items():
        for first in range(0, 1000, 125):
            puts = [{"put": {"key": f"{name}/{at}", "value": "v"}} for at in range(first, first + 125)]
            requests.append(with_json("POST", f"/v1/txn?lease={name};{token}", {"then": puts}))
    await bench.client.http(requests, depth=2)
    async with bench.measured():
        await release(bench, tokens)


@case(sizes=(1000, 4000), grows=True, is_exclusive=True)
async def rest_waiters(bench: Bench, count: int) -> None:
    """Clients wait for one lease: half to acquire it, half to learn its next holder."""
    ((name, token),) = (await acquire(bench, 1)).items()
    contenders = [
        with_json("PUT", f"/v1/leases/{name}", {"owner": f"o{at}", "ttl": 1, "wait": 50}) for at in range(count // 2)
    ]
    await bench.client.begin(contenders)
    observers = await bench.client.begin([get(f"/v1/leases/{name}?after={token}&wait=50")] * (count // 2))
    await bench.nodes.settle()
    await release(bench, {name: token})
    await all_ended(observers)
    expect(observers, OK)
