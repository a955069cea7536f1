"""Usage: application.py AUTHORITY TOKEN_FILE URL...

Uses both Python clients until its stdin ends, and fails at the first error. Each round writes a key under a lease,
receives that change from a watch, and has a worker run a job. It then prints its number."""

import asyncio
import sys
from itertools import count
from pathlib import Path

from raftd import AsyncClient, Client

LEASE_SECONDS = 30.0


async def main(authority: str, token_file: str, *urls: str) -> None:
    token = Path(token_file)
    # Each has only its own traffic to learn from.
    client, worker = (AsyncClient(*urls, token=token, authority=authority) for _ in range(2))
    blocking = Client(*urls, token=token, authority=authority)
    done: asyncio.Queue[int] = asyncio.Queue()
    stop = asyncio.Event()
    is_over = asyncio.Event()
    asyncio.get_running_loop().add_reader(sys.stdin, is_over.set)
    working = asyncio.create_task(worker.queue("python").work(lambda job: done.put(job.data), stop=stop))
    async with client.lease("python", ttl=LEASE_SECONDS) as lease, client.watch("python") as changes:
        for number in count():
            await client.put("python", str(number), lease=lease)
            assert (await anext(changes)).value == str(number).encode()
            found = await asyncio.to_thread(blocking.get, "python")
            assert found and found.value == str(number).encode()
            await client.queue("python").add(number)
            # A job may run twice.
            while await done.get() != number:
                pass
            print(f"round {number}", flush=True)
            if is_over.is_set():
                break
    stop.set()
    await working


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
