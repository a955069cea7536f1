"""Access tokens. The first token makes the cluster reject clients without one, which ends the held watches."""

import hashlib
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from ..case import Bench, case
from ..client import Client
from ..outcomes import all_ended, expect
from ..wire import etcd
from ..wire.http import Request, delete, get, with_json


class Token:
    def __init__(self, bench: Bench, number: int):
        self.name = f"token{number}"
        id = bench.random.randbytes(8).hex()
        self.text = f"raftd_{id}_{bench.random.randbytes(16).hex()}"
        self.secret = {"id": id, "sha256": hashlib.sha256(self.text.encode()).hexdigest()}

    def create(self, rules: list[str]) -> Request:
        return with_json("POST", "/v1/tokens", {"name": self.name, "write": rules, **self.secret})


@asynccontextmanager
async def administrator(bench: Bench) -> AsyncIterator[Client]:
    """Deletes all tokens afterwards."""
    leader = bench.nodes.leader
    client = bench.at(leader, leader.operator_token.read_text().strip())
    try:
        yield client
    finally:
        await client.one(delete("/v1/tokens?confirm=open"))


def longest_rules(bench: Bench) -> list[str]:
    return [f"kv/{bench.name.ljust(1000, 'k')}{at:02}*" for at in range(64)]


@case(
    "POST /v1/tokens",
    "GET /v1/tokens",
    "POST /v1/tokens/{name}/rotate",
    "DELETE /v1/tokens",
    "etcd Auth/Authenticate",
    sizes=(2000, 10_000),
    grows=True,
    is_exclusive=True,
    ends_watches=True,
)
async def most_tokens(bench: Bench, count: int) -> None:
    """A twentieth of them have the most rules, of the largest size."""
    tokens = [Token(bench, at) for at in range(count)]
    async with administrator(bench) as client:
        await client.http((token.create(longest_rules(bench)) for token in tokens[: count // 20]), depth=2)
        await client.http(token.create(["kv/*"]) for token in tokens[count // 20 :])
        await client.http([get("/v1/tokens")] * 4)
        logins = [etcd.Login(name=token.name.encode(), password=token.text.encode()) for token in tokens]
        await bench.client.grpc("Auth/Authenticate", logins)
        await client.http(
            with_json("POST", f"/v1/tokens/{token.name}/rotate", Token(bench, 0).secret) for token in tokens
        )


@case(sizes=(5000, 5000), grows=True, is_exclusive=True, ends_watches=True)
async def most_rules(bench: Bench, count: int) -> None:
    """Every operation is checked against all rules, and only the last one matches."""
    token = Token(bench, 0)
    rules = longest_rules(bench)
    key = rules[-1].removeprefix("kv/").removesuffix("*").encode()
    async with administrator(bench) as client:
        await client.one(token.create(rules))
        request = etcd.Txn(success=etcd.tree([etcd.read(key=key)] * (count // 4)))
        await bench.at(bench.nodes.leader, token.text).grpc("KV/Txn", [request] * 8)
        await bench.at(bench.nodes.leader, token.text).grpc("KV/Range", [etcd.Range(key=key)] * count)


@case("DELETE /v1/tokens/{name}", sizes=(10_000, 50_000), grows=True, is_exclusive=True, ends_watches=True)
async def revocation(bench: Bench, count: int) -> None:
    """Other tokens change while the calls are open, and then their own is revoked."""
    token = Token(bench, 0)
    async with administrator(bench) as client:
        await client.one(token.create(["kv/*"]))
        holder = bench.at(bench.nodes.leader, token.text)
        watches = [etcd.watch(key=bench.key(at)) for at in range(count // 5)]
        calls = [call for _ in range(5) for call in await holder.watch(watches, len(watches))]
        streams = await holder.streams([get(f"/v1/watch?prefix={bench.name}")] * (count // 20))
        async with bench.measured():
            await client.http((Token(bench, at).create(["kv/*"]) for at in range(1, 20)), connections=1, depth=1)
            await client.one(delete(f"/v1/tokens/{token.name}"))
            await all_ended([*streams, *calls])
    expect(calls, "^Unauthenticated")
