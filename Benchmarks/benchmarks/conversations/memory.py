"""The memory of nodes that hold many conversations."""

import asyncio
from collections.abc import Iterator
from random import Random

from raftd import AsyncClient
from raftd.openai_agents import RaftdSession
from testbed.cluster import Cluster
from testbed.support.metrics import peak_memory

from . import items

GOAL = 1.5
TURNS = 20
"""Of a conversation, which thus has 20 KB."""
WRITERS = 32
SAMPLES = 100
"""The number of conversations that are read back."""
SETTLE_SECONDS = 600.0


async def measure(cluster: Cluster, conversations: int, writes: int) -> bool:
    """Prints the table. True if each node meets the goal, both after the last write and after a restart."""
    async with AsyncClient(cluster.wait_leader().url, timeout=50) as client:
        stored = 0
        # All conversations grow side by side, as they do in use.
        for part in range(writes):
            numbers = iter(range(conversations))
            stored += sum(await asyncio.gather(*(_write(client, numbers, part, writes) for _ in range(WRITERS))))
        cluster.wait_caught_up(timeout=SETTLE_SECONDS)
        sizes = {node.node_id: [node.resident_bytes, peak_memory(node)] for node in cluster.nodes}
        cluster.stop()
        cluster.start(timeout=SETTLE_SECONDS)
        cluster.wait_caught_up(timeout=SETTLE_SECONDS)
        for node in cluster.nodes:
            sizes[node.node_id].append(node.resident_bytes)
        for number in range(0, conversations, max(1, conversations // SAMPLES)):
            expected = [item for part in range(writes) for item in _part(number, part, writes)]
            if await _session(client, number).get_items() != expected:
                raise SystemExit(f"conversation {number} does not have the items that were stored")
    print(f"{conversations:,} conversations, each in {writes} writes: {stored / 1e6:,.0f} MB of compact JSON.\n")
    print("| Resident size | After the last write | Peak | After a restart |\n| --- | --- | --- | --- |")
    for name, row in sizes.items():
        print(f"| {name} | {' | '.join(f'{size / 1e6:,.0f} MB ({size / stored:.2f} times)' for size in row)} |")
    return all(max(written, restarted) <= GOAL * stored for written, _, restarted in sizes.values())


async def _write(client: AsyncClient, numbers: Iterator[int], part: int, parts: int) -> int:
    """Appends this part to each conversation that no other writer takes. Returns the bytes of JSON."""
    size = 0
    for number in numbers:
        batch = _part(number, part, parts)
        await _session(client, number).add_items(batch)
        size += items.json_size(batch)
    return size


def _part(number: int, part: int, parts: int) -> list[items.Item]:
    return items.turns(Random(number * parts + part), len(range(part, TURNS, parts)))


def _session(client: AsyncClient, number: int) -> RaftdSession:
    return RaftdSession(client, f"user-{number // 10}/chat-{number}", ttl=30 * 86400)
