"""Lets the concurrent searches of a prefix take turns, so that one refresh of its listing serves all that are waiting.

Each event loop has its own queues, and so have the blocking calls, since one of those may be blocking a loop."""

import asyncio
import threading
from collections.abc import Awaitable, Callable, Hashable
from dataclasses import dataclass
from os import getpid
from typing import Any
from weakref import WeakValueDictionary

from ... import Unavailable
from ..._core.steps import Steps, Task
from .listing import Listing


@dataclass(eq=False)
class Queue:
    """It exists while a search is in it."""

    lock: Any
    started: int = 0
    """The number of refreshes that have begun."""
    finished: int = 0
    """The number of the refresh that has produced `outcome`."""
    outcome: Listing | Unavailable | None = None


Queues = WeakValueDictionary[Hashable, Queue]


@dataclass(eq=False)
class Turn(Task):
    """A search uses only a refresh that began after it arrived, so it sees every write that was acknowledged before.
    If a refresh is cancelled, the next search begins another."""

    queues: Queues
    key: Hashable
    suffices: Callable[[Listing], bool]
    refresh: Callable[[Listing | None], Steps[tuple[Listing, bool]]]
    """Gets the queue's last listing, which the cache may be too small for. Also returns whether others may use it."""
    listing: Listing | None = None

    def run(self, execute: Callable[[Steps[None]], None]) -> None:
        queue = self.queues.setdefault((getpid(), self.key), Queue(threading.Lock()))
        arrival = queue.started
        with queue.lock:
            execute(self._take(queue, arrival))

    async def arun(self, execute: Callable[[Steps[None]], Awaitable[None]]) -> None:
        queue = self.queues.setdefault((getpid(), asyncio.get_running_loop(), self.key), Queue(asyncio.Lock()))
        arrival = queue.started
        async with queue.lock:
            await execute(self._take(queue, arrival))

    def _take(self, queue: Queue, arrival: int) -> Steps[None]:
        last = queue.outcome
        if queue.finished > arrival:
            # Otherwise the timeouts of all waiting searches would add up.
            if isinstance(last, Unavailable):
                raise last
            if last and self.suffices(last):
                self.listing = last
                return
        queue.started += 1
        try:
            self.listing, is_shareable = yield from self.refresh(last if isinstance(last, Listing) else None)
        except Unavailable as error:
            queue.outcome = error
            queue.finished = queue.started
            raise
        queue.outcome = self.listing if is_shareable else None
        queue.finished = queue.started
