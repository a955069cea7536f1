"""Usage: queue_program.py old|produce|late|new URL...

A worker or producer, for the client of the last release and the current one. Producers print each added job's id.
"""

import asyncio
import signal
import sys
from itertools import count
from typing import Any

import raftd


async def main(role: str, urls: list[str]) -> None:
    stop = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
    async with raftd.AsyncClient(*urls, timeout=50) as client:
        queue = client.queue("upgrade")

        async def add(name: str, **options: Any) -> None:
            await queue.add({"for": name}, id=name, **options)
            print("added", name, flush=True)

        async def handle(job: Any) -> None:
            assert job.data == {"for": job.id}
            if role == "old" and job.id == "hangs":
                await asyncio.Event().wait()
            if role == "old" and job.id == "fails":
                raise raftd.ReplyError("only a new worker can run it")
            await client.put(f"done/{job.id}", role, lease=job.lease)

        match role:
            case "produce":
                await add("hangs")
                await add("fails")
                numbers = count()
                while not stop.is_set():
                    await add(f"load-{next(numbers)}")
                    await asyncio.sleep(0.05)
            case "late":
                async for failed in queue.failed():
                    await failed.retry()
                await add("waits")
                await add("delayed", delay=2)
            case "old":
                await queue.work(handle, concurrency=4, stop=stop, grace=0.5)
            case "new":
                await queue.work(handle, concurrency=4, stop=stop)


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1], sys.argv[2:]))
