"""The rate at which small heaps are written."""

import asyncio
import os
import time

from testbed.loop_client import LoopClient
from testbed.node import NodeFailure

from .bench import Bench, Figures

OBJECT_BYTES = 5_000


def small_objects(bench: Bench) -> Figures:
    """Writes a second, all different, at the leader."""
    with bench.cluster() as cluster:
        port = cluster.wait_leader().client_port
        return {
            f"{name}_per_s_by_{clients}": asyncio.run(_rate(port, path, clients, bench.seconds / 2))
            for name, path in [("keys", "/v1/kv"), ("heaps", "/v1/heaps")]
            for clients in (1, 64)
        }


async def _rate(port: int, path: str, clients: int, seconds: float) -> float:
    began, filling = time.monotonic(), os.urandom(OBJECT_BYTES - 8)

    async def write() -> int:
        count = 0
        async with LoopClient(port) as client:
            while time.monotonic() < began + seconds:
                name = os.urandom(8)
                reply = await client.request("PUT", f"{path}/{name.hex()}", name + filling)
                if reply.status != 201:
                    raise NodeFailure(f"PUT {path}: {reply}")
                count += 1
        return count

    return sum(await asyncio.gather(*(write() for _ in range(clients)))) / (time.monotonic() - began)
