"""What a case is, and what it works with."""

import itertools
import random
from collections.abc import AsyncIterator, Callable, Coroutine, Iterable
from contextlib import asynccontextmanager
from dataclasses import dataclass

from testbed.node import Node

from .client import Client, Scope
from .meters import cpu_seconds
from .nodes import Nodes
from .state import Scale
from .wire import etcd

_numbers = itertools.count(1)


class Bench:
    """One run of a case."""

    def __init__(self, nodes: Nodes, scope: Scope, seed: str):
        self.nodes = nodes
        self.scale = nodes.scale
        self.scope = scope
        self.random = random.Random(seed)
        self.client = self.at(nodes.leader)
        self._number = next(_numbers)
        self.name = f"run{self._number:04}-"
        """The prefix of all that this run creates."""
        self.prefix = self.name.encode()
        self.measured_seconds: float | None = None

    def at(self, node: Node, token: str | None = None) -> Client:
        return Client(self.scope, node.client_port, token)

    @property
    def follower(self) -> Client:
        """Of the leader, if that is the only node."""
        return self.at((self.nodes.followers or [self.nodes.leader])[0])

    def key(self, number: int) -> bytes:
        return b"%b%07d" % (self.prefix, number)

    async def put_keys(self, count: int, value: bytes = b"v", **fields: int) -> None:
        await self.client.write(etcd.put(self.key(number), value, **fields) for number in range(count))

    async def delete_keys(self) -> None:
        """Deletes the keys of this run."""
        await self.client.call("KV/DeleteRange", etcd.DeleteRange(**etcd.under(self.prefix)))

    async def grant(self, count: int, seconds: int = 3600) -> range:
        """The ids of new etcd leases."""
        ids = range(self._number << 32, (self._number << 32) + count)
        await self.client.grpc("Lease/LeaseGrant", (etcd.LeaseGrant(TTL=seconds, ID=id) for id in ids), depth=1000)
        return ids

    async def revoke(self, ids: Iterable[int]) -> None:
        await self.client.grpc("Lease/LeaseRevoke", (etcd.Lease(ID=id) for id in ids), depth=1000)

    @asynccontextmanager
    async def measured(self) -> AsyncIterator[None]:
        """Limits the check of growth to a part of the case, so that linear preparation cannot hide it."""
        await self.nodes.settle()
        before = cpu_seconds(self.nodes.members)
        yield
        await self.nodes.settle()
        self.measured_seconds = (self.measured_seconds or 0) + cpu_seconds(self.nodes.members) - before


class MixedBench(Bench):
    """One of several concurrent runs. The nodes are never idle then, and growth is not checked."""

    @asynccontextmanager
    async def measured(self) -> AsyncIterator[None]:
        yield


Body = Callable[[Bench, int], Coroutine[None, None, None]]


@dataclass(frozen=True)
class Case:
    name: str
    body: Body
    covers: tuple[str, ...]
    """Rows of the tables. The case fails if it does not request each of them."""
    sizes: tuple[int, int]
    """In the short and in the long run."""
    grows: bool = False
    """It also runs at a tenth of its size, and its CPU time must grow about linearly."""
    is_exclusive: bool = False
    """It cannot run concurrently with other cases."""
    is_slow: bool = False
    """It takes too long for the sample of the short run."""
    ends_watches: bool = False
    """It ends the watches that are held open."""

    def size(self, scale: Scale) -> int:
        return self.sizes[0 if scale.is_short else 1]


CASES: list[Case] = []


def case(*covers: str, sizes: tuple[int, int] = (1, 1), **traits: bool) -> Callable[[Body], Body]:
    """Registers a function of a bench and a size as a case. `traits` are the Boolean fields of `Case`."""

    def register(body: Body) -> Body:
        group = body.__module__.rpartition(".")[2]
        CASES.append(Case(f"{group}/{body.__name__}".replace("_", "-"), body, covers, sizes, **traits))
        return body

    return register
