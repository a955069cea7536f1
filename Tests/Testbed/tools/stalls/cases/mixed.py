"""Seeded random combinations."""

import asyncio

from ..case import CASES, Bench, MixedBench, case
from ..outcomes import Unexpected
from ..state import pod
from ..wire import etcd
from ..wire.etcd import Message, Value
from .txn import OK_OR_TOO_COSTLY

CONCURRENT_CASES = 4
SIZE_DIVISOR = 5
KEYS_PER_TRANSACTION = 300_000
"""About the most that a random transaction examines: a little more than a write may."""


class Transactions:
    """Makes random transactions within the limits on their shape."""

    def __init__(self, bench: Bench, oldest_revision: int):
        self._bench = bench
        self._random = bench.random
        self._oldest_revision = oldest_revision
        self._written = 0

    def make(self) -> Message:
        count = self._magnitude(1500)
        span = max(1, KEYS_PER_TRANSACTION // count)
        operations = [self._read(span) for _ in range(count)]
        if self._random.random() < 0.6:
            operations += [self._write() for _ in range(self._magnitude(1000))]
        self._random.shuffle(operations)
        width = self._random.randint(14, 40)
        compare = [self._comparison(span) for _ in range(self._random.randint(0, min(count, width)))]
        return etcd.Txn(compare=compare, success=etcd.tree(operations, width))

    def _magnitude(self, largest: int) -> int:
        """Uniform in its logarithm, with extra weight on the limit."""
        return min(largest, int((2 * largest) ** self._random.random()))

    def _keys(self, span: int) -> dict[str, bytes]:
        first = self._random.randrange(self._bench.scale.keys)
        return {"key": pod(first), "range_end": pod(first + self._magnitude(span))}

    def _read(self, span: int) -> Message:
        options: dict[str, Value] = {
            "limit": self._magnitude(1000),
            "revision": self._oldest_revision,
            "sort_order": self._random.randrange(3),
            "sort_target": self._random.choice(etcd.SORT_TARGETS),
            "keys_only": True,
            "count_only": self._random.random() < 0.2,
            "min_mod_revision": self._random.randrange(self._oldest_revision),
            "max_create_revision": self._random.randrange(self._oldest_revision),
        }
        chosen = {name: value for name, value in options.items() if self._random.random() < 0.5}
        return etcd.read(**self._keys(span), **chosen)

    def _write(self) -> Message:
        self._written += 1
        key = self._bench.key(self._written).ljust(self._magnitude(1024), b"k")
        if self._random.random() < 0.2:
            return etcd.remove(key=key, prev_kv=True)
        return etcd.put(key, b"v" * self._magnitude(400), prev_kv=True)

    def _comparison(self, span: int) -> Message:
        target = self._random.choice(list(etcd.COMPARE_TARGETS))
        return etcd.differs(target, b"-" if target == "value" else 1 << 40, **self._keys(span))


@case(sizes=(20, 60), is_exclusive=True)
async def random_transactions(bench: Bench, count: int) -> None:
    transactions = Transactions(bench, await bench.client.revision())
    for _ in range(count // 4):
        client = bench.random.choice([bench.client, bench.follower])
        requests = [transactions.make() for _ in range(4)]
        if bench.random.random() < 0.5:
            await client.grpc("KV/Txn", requests, OK_OR_TOO_COSTLY)
        else:
            await client.gateway("KV/Txn", requests, OK_OR_TOO_COSTLY)
    await bench.delete_keys()


@case(sizes=(1, 8), is_exclusive=True)
async def concurrent_cases(bench: Bench, rounds: int) -> None:
    """Other cases run concurrently, at a fraction of their size."""
    candidates = sorted((each for each in CASES if each.grows and not each.is_exclusive), key=lambda each: each.name)
    for _ in range(rounds):
        chosen = bench.random.sample(candidates, CONCURRENT_CASES)
        runs = [
            each.body(
                MixedBench(bench.nodes, bench.scope, str(bench.random.random())), each.size(bench.scale) // SIZE_DIVISOR
            )
            for each in chosen
        ]
        for each, result in zip(chosen, await asyncio.gather(*runs, return_exceptions=True), strict=True):
            if result is not None:
                raise Unexpected(f"{each.name}, among {[other.name for other in chosen]}: {result!r}")
        bench.scope.close()
