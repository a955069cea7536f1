"""Checks that every load has all earlier acknowledged writes, on a cluster with one distant follower."""

import asyncio
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import AsyncExitStack, asynccontextmanager, contextmanager
from itertools import product
from pathlib import Path
from random import Random
from typing import Self

import pytest
from raftd import AsyncClient
from raftd._adapters.conversations.history import MIN_CACHED_BYTES
from testbed.links import Link, Network
from testbed.namespaces import obstacle
from testbed.programs import Programs

PLACES = ("leader", "near", "far")
WRITERS = ("the holder", "a writer with the claim", "a writer without the lease")
FLAGS = ["--election-timeout-min=1000", "--election-timeout-max=1500"]
LEASE_TTL = 600


class Chat:
    """One conversation, through its own client of one node. Subclasses use another client, or an adapter."""

    def __init__(self, url: str, name: str):
        self.url = url
        self.name = name
        self.client = AsyncClient(url, timeout=50)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.client.close()

    @asynccontextmanager
    async def hold(self) -> AsyncIterator[str]:
        """Yields the claim of the conversation's lease."""
        async with self.client.lease(self.name, ttl=LEASE_TTL) as lease:
            yield lease.claim

    async def add(self, text: str, claim: str | None) -> None:
        await self.client.session(self.name).write(append=[text], lease=claim)

    async def load(self) -> list[str]:
        contents = await self.client.session(self.name).read(empty_if_absent=True)
        return [entry.data for entry in contents.entries]


@contextmanager
def distant_cluster(programs: Programs, data: Path) -> Iterator[dict[str, str]]:
    """Yields the URL of the node at each place."""
    if reason := obstacle():
        pytest.skip(reason)
    with Network(3) as network, network.cluster(programs, data, FLAGS) as cluster:
        cluster.start()
        leader = cluster.wait_leader()
        near, far = (node for node in cluster.nodes if node is not leader)
        network.set_around(far.site, Link(rtt_ms=60))
        yield {"leader": leader.url, "near": near.url, "far": far.url}


def check_loads(open_chat: Callable[[str, str], Chat], urls: dict[str, str], random: Random) -> None:
    async def converse_all() -> list[str]:
        chats = [_converse(open_chat, urls, *pair, Random(random.random())) for pair in product(PLACES, PLACES)]
        return [problem for problems in await asyncio.gather(*chats) for problem in problems]

    problems = asyncio.run(converse_all())
    assert not problems, "\n".join(problems)


async def _converse(
    open_chat: Callable[[str, str], Chat], urls: dict[str, str], held_at: str, written_at: str, random: Random
) -> list[str]:
    """Each kind of writer makes the first write of one hold. Describes the first loads that were wrong."""
    acknowledged: list[str] = []
    problems: list[str] = []
    read_at = random.choice(PLACES)

    async def check(chat: Chat, reader: str, writer: str) -> None:
        if (loaded := await chat.load()) != acknowledged:
            problems.append(f"{reader} loaded {len(loaded)} of {len(acknowledged)} messages after {writer}")

    async with AsyncExitStack() as stack:
        holder, other, reader = [
            await stack.enter_async_context(open_chat(urls[place], f"{held_at}-{written_at}"))
            for place in (held_at, written_at, read_at)
        ]
        for first in random.sample(WRITERS, len(WRITERS)):
            async with holder.hold() as claim:
                for writer in [first, *random.sample(WRITERS, random.randrange(2))]:
                    text = str(len(acknowledged)) + "x" * random.choice([0, MIN_CACHED_BYTES])
                    chat = holder if writer == "the holder" else other
                    await chat.add(text, None if writer == "a writer without the lease" else claim)
                    acknowledged.append(text)
                    await asyncio.gather(
                        check(holder, f"{holder.name}: the holder ({held_at})", writer),
                        check(reader, f"{holder.name}: a reader ({read_at})", writer),
                    )
                    if problems:
                        return problems
    return []
