"""The clients' process. Told by lines of JSON, {"epoch": N} and {"finish": true}, it answers each with one.

Its argument is a JSON document: `places` (lists of node id, host, port), `folder` for histories, `clients`, `rate`,
`seed`.
"""

import asyncio
import json
import sys
from collections.abc import Coroutine, Iterable
from dataclasses import dataclass
from itertools import pairwise, repeat
from pathlib import Path
from typing import Any

from testbed.linearizability.answers import WrongAnswer
from testbed.linearizability.history import REFUSED, UNKNOWN, History
from testbed.linearizability.requests import Request, entries, list_of, put, tags

from tools.torture.clients import Place, TortureClient
from tools.torture.watchers import TortureWatcher

WATCHED = ["", "t"]
ATTEMPTS = 1000
WATCH_SECONDS = 90.0
# Shorter ones are no news.
GAP_MICROSECONDS = 100_000


@dataclass
class Epoch:
    number: int
    prefix: str
    history: History
    is_over: asyncio.Event
    tasks: list[asyncio.Task]
    watchers: list[TortureWatcher]


class TortureLoad:
    def __init__(self, document: dict):
        self.places = [Place(*place) for place in document["places"]]
        self.folder = Path(document["folder"])
        self.seed = document["seed"]
        count = document["clients"]
        self.clients = [
            TortureClient(number, self.places, count / document["rate"], f"{self.seed}/client/{number}")
            for number in range(count)
        ]
        self.marker = TortureClient(count, self.places, 1.0, f"{self.seed}/marker")
        self.epoch: Epoch | None = None

    async def obey(self, order: dict) -> dict:
        return await self.begin(order["epoch"]) if "epoch" in order else await self.finish()

    async def begin(self, number: int) -> dict:
        prefix = f"e{number:04}/"
        history = History(self.folder / f"epoch-{number:04}.jsonl")
        first = await self.mark(f"{prefix}t!begin", history)
        watchers = [
            TortureWatcher(
                len(self.clients) + 1 + which,
                self.places,
                prefix + below,
                first,
                f"{prefix}t~end",
                f"{self.seed}/{number}/watcher/{which}",
            )
            for which, below in enumerate(WATCHED)
        ]
        for watcher in watchers:
            watcher.start()
        is_over = asyncio.Event()
        tasks = [asyncio.create_task(client.run(prefix, history, is_over)) for client in self.clients]
        self.epoch = Epoch(number, prefix, history, is_over, tasks, watchers)
        return {"began": number}

    async def finish(self) -> dict:
        """Everybody ends what is under way; the watchers see the last change."""
        epoch, self.epoch = self.epoch, None
        assert epoch is not None
        epoch.is_over.set()
        asked = await asyncio.gather(*epoch.tasks)
        sessions = sorted(set().union(*(one.sessions for one in asked)))
        heaps = sorted(set().union(*(one.heaps for one in asked)))
        # The reads that follow take many round trips, and must not count as a time without writes.
        await self.mark(f"{epoch.prefix}t!calm", epoch.history)
        times = list(epoch.history.written)
        # The final state must be explained by the operations.
        for read in [keys_below(epoch.prefix), *map(entries_of, sessions), *map(tags, heaps)]:
            await self.insist(repeat(read, ATTEMPTS), epoch.history)
        await self.mark(f"{epoch.prefix}t~end", epoch.history)
        whole = 0
        for watcher in epoch.watchers:
            await asyncio.to_thread(watcher.finish, WATCH_SECONDS)
            if watcher.failure:
                raise WrongAnswer(watcher.failure)
            whole += watcher.record(epoch.history)
        epoch.history.close()
        if whole < len(epoch.watchers):
            raise WrongAnswer(f"a watcher of {epoch.prefix} did not reach the last change within {WATCH_SECONDS:.0f} s")
        return {
            "finished": epoch.number,
            "path": str(epoch.history.path),
            "outcomes": epoch.history.outcomes,
            "gaps": [[one, other] for one, other in pairwise(times) if other - one >= GAP_MICROSECONDS],
            "events": sum(len(watcher.events) for watcher in epoch.watchers),
            "watches": sum(watcher.connections for watcher in epoch.watchers),
        }

    async def mark(self, key: str, history: History) -> int:
        """Puts a key, whatever it takes; the revision."""
        result = await self.insist((put(key, f"marker.{attempt}") for attempt in range(ATTEMPTS)), history)
        return result["revision"]

    async def insist(self, attempts: Iterable[Request], history: History) -> dict:
        """The answer to the first request that gets one."""
        for request in attempts:
            result = await self.marker.attempt(request, history)
            if result not in (None, UNKNOWN, REFUSED):
                return result
            await asyncio.sleep(0.05)
        raise WrongAnswer(f"nobody answers {request.method} {request.path} in {ATTEMPTS} attempts")

    async def failed(self) -> None:
        """Ends with the exception of the first client that has one; else never."""
        while True:
            for task in self.epoch.tasks if self.epoch else []:
                if task.done() and task.exception():
                    task.result()
            await asyncio.sleep(0.2)


def keys_below(prefix: str) -> Request:
    """An epoch has no more than one page of them."""
    return list_of(prefix, None, 1000)


def entries_of(session: str) -> Request:
    return entries(session, None, 1000)


async def serve(load: TortureLoad) -> None:
    orders = asyncio.StreamReader(limit=1 << 20)
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(orders), sys.stdin)
    failure = asyncio.create_task(load.failed())

    async def unless_failed(work: Coroutine) -> Any:
        task = asyncio.ensure_future(work)
        await asyncio.wait([task, failure], return_when=asyncio.FIRST_COMPLETED)
        if failure.done():
            failure.result()
        return task.result()

    while line := await unless_failed(orders.readline()):
        print(json.dumps(await unless_failed(load.obey(json.loads(line)))), flush=True)


def main() -> None:
    try:
        asyncio.run(serve(TortureLoad(json.loads(sys.argv[1]))))
    except WrongAnswer as wrong:
        print(json.dumps({"violation": str(wrong)}), flush=True)


if __name__ == "__main__":
    main()
