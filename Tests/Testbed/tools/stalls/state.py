"""The large state that all cases run against."""

import random
from dataclasses import dataclass

from .client import Client
from .wire import etcd
from .wire.http import Request, with_json

MIB = 1 << 20
GIB = 1 << 30
PODS = b"/registry/pods/"
CONTROL = "\x01"
"""Takes six bytes in JSON."""
UPLOADED_SHARE = 10
"""Every tenth heap has a chunk of its own, and tags. The others are copies."""


@dataclass(frozen=True)
class Scale:
    is_short: bool
    nodes: int
    keys: int
    value_bytes: int
    heaps: int
    watches: int

    @property
    def state_bytes(self) -> int:
        """An estimate."""
        return self.keys * (self.value_bytes + 200) + self.heaps * 400

    @property
    def memory_cap(self) -> int:
        return 2 * GIB + 2 * self.state_bytes

    @property
    def uploads(self) -> int:
        return max(1, self.heaps // UPLOADED_SHARE)

    def pods(self, count: int | None = None) -> dict[str, bytes]:
        """The fields that select the first `count` keys of the state, or all."""
        return etcd.under(PODS) if count is None else {"key": PODS, "range_end": pod(count)}

    def value(self, number: int) -> bytes:
        """Values differ only at their end, which makes them expensive to compare."""
        return (b"%08x" % (number * 2_654_435_761 % (1 << 32))).rjust(self.value_bytes, b"x")


LONG = Scale(is_short=False, nodes=3, keys=150_000, value_bytes=6000, heaps=200_000, watches=100_000)
SHORT = Scale(is_short=True, nodes=1, keys=30_000, value_bytes=100, heaps=2000, watches=5000)


def pod(number: int) -> bytes:
    return b"%b%07d" % (PODS, number)


def heap(number: int) -> str:
    return f"heap-{number:07}"


async def fill_keys(client: Client, scale: Scale) -> None:
    # Shuffled, so that the order of revisions is not that of the keys.
    numbers = random.Random(0).sample(range(scale.keys), scale.keys)
    await client.write(etcd.put(pod(number), scale.value(number)) for number in numbers)
    # Two kinds of full pages: a few values of the largest size, and the largest number of values.
    await client.grpc("KV/Put", [etcd.Put(key=b"few/%d" % at, value=CONTROL.encode() * (MIB - 64)) for at in range(5)])
    await client.write(etcd.put(b"many/%04d" % at, CONTROL.encode() * 4200) for at in range(1000))


async def fill_sessions(client: Client) -> None:
    for name, count, size in ("few", 13, 340_000), ("many", 1000, 4200):
        entry = {"code": CONTROL * size, "output_heap": heap(0)}
        await client.http([with_json("POST", f"/v1/sessions/{name}/entries", entry)] * count, connections=4, depth=16)


async def fill_heaps(client: Client, scale: Scale) -> None:
    uploaded = range(scale.uploads)
    await client.http((Request("PUT", f"/v1/heaps/{heap(at)}", b"%d" % at) for at in uploaded), depth=4)
    # A query for two of these tags finds long lists that have no heap in common.
    await client.http(
        with_json("PUT", f"/v1/heaps/{heap(at)}/tags", {"all": "1", "odd" if at % 2 else "even": "1"})
        for at in uploaded
    )
    await client.http(
        (
            with_json("POST", f"/v1/heaps/{heap(at)}/compose", {"parts": [heap(at % scale.uploads)]})
            for at in range(scale.uploads, scale.heaps)
        ),
        connections=512,
    )


def held_watches(count: int) -> list[etcd.Message]:
    """Half on one key each, half on a prefix each. No case writes there."""
    names = (b"/held/%d/" % number for number in range(count))
    return [etcd.watch(**etcd.under(name)) if at % 2 else etcd.watch(key=name) for at, name in enumerate(names)]
