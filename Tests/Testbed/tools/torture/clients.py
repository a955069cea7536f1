"""Clients: each does one operation after the other at the node it is on, at another one when that does not answer."""

import asyncio
import random
import time
from dataclasses import dataclass

from testbed.linearizability.answers import WrongAnswer, heard_in, result_of
from testbed.linearizability.history import REFUSED, UNKNOWN, History, now
from testbed.linearizability.requests import Request
from testbed.loop_client import LoopClient

from .operations import KEYED_SHARE, Operations
from .resources import Resources

TIMEOUT_SECONDS = 2.5
CONNECT_SECONDS = 0.5
PAUSE_SECONDS = 0.03
MOVE_SHARE = 0.01
KEYED_ATTEMPTS = 6
COPIES_SHARE = 0.3
COPIES = 3


@dataclass(frozen=True)
class Place:
    node_id: str
    host: str
    port: int


class Line:
    """A connection to one of the nodes at a time."""

    def __init__(self, places: list[Place], place: Place, dice: random.Random):
        self.places = places
        self.place = place
        self.dice = dice
        self.connection: LoopClient | None = None

    async def connect(self) -> bool:
        if self.connection is not None:
            return True
        connection = LoopClient(self.place.port, self.place.host)
        try:
            await asyncio.wait_for(connection.open(), CONNECT_SECONDS)
        except (OSError, TimeoutError):
            return False
        self.connection = connection
        return True

    def move(self, place: Place | None = None) -> None:
        """Goes to another node, or to this one."""
        if self.connection is not None:
            self.connection.close()
            self.connection = None
        self.place = place or self.dice.choice(self.places)

    async def pause(self) -> None:
        self.move()
        await asyncio.sleep(self.dice.uniform(0.5, 1.5) * PAUSE_SECONDS)


class TortureClient:
    def __init__(self, number: int, places: list[Place], interval: float, seed: str):
        """`interval`: seconds from one operation to the next."""
        self.number = number
        self.interval = interval
        self.dice = random.Random(seed)
        self.places = places
        self.lines = [Line(places, places[(number + copy) % len(places)], self.dice) for copy in range(COPIES)]
        self.keyed = 0

    async def run(self, prefix: str, history: History, is_over: asyncio.Event) -> Resources:
        """Asks until it is over. Returns the session logs and heaps that it has named."""
        operations = Operations(prefix, self.number, self.dice)
        due = time.monotonic() + self.dice.uniform(0, self.interval)
        while not is_over.is_set():
            await asyncio.sleep(max(0.0, due - time.monotonic()))
            request = operations.next()
            if request.is_write and self.dice.random() < KEYED_SHARE:
                await self.keyed_write(request, history, operations, is_over)
            else:
                result = await self.attempt(request, history)
                self.learn(operations, request, result)
            if self.dice.random() < MOVE_SHARE:
                self.lines[0].move()
            due = max(due + self.interval, time.monotonic() - 0.2)
        for line in self.lines:
            line.move()
        return operations.resources

    async def keyed_write(
        self, request: Request, history: History, operations: Operations, is_over: asyncio.Event
    ) -> None:
        """Asks again, elsewhere, until it knows the outcome; now and then once more although it does. Some writes go to
        several nodes at once."""
        self.keyed += 1
        key = f"{request.operation.get('txn') is not None:d}-{history.path.stem}-{self.number}-{self.keyed}"
        lines = self.lines if self.dice.random() < COPIES_SHARE else self.lines[:1]
        for _ in range(KEYED_ATTEMPTS):
            results = await asyncio.gather(*(self.attempt(request, history, key, line) for line in lines))
            for result in results:
                self.learn(operations, request, result)
            is_known = any(result not in (None, UNKNOWN, REFUSED) for result in results)
            if (is_known and self.dice.random() < 0.8) or is_over.is_set():
                return
            for line, place in zip(lines, self.dice.sample(self.places, len(lines)), strict=True):
                line.move(place)

    def learn(self, operations: Operations, request: Request, result: dict | None) -> None:
        for key, revision, value in heard_in(request.operation, result or {}):
            operations.heard(key, revision, value)
        operations.resources.heard(request.operation, result or {})

    async def attempt(
        self, request: Request, history: History, key: str | None = None, line: Line | None = None
    ) -> dict | None:
        """None when nothing was sent."""
        line = line or self.lines[0]
        if not await line.connect():
            await line.pause()
            return None
        assert line.connection is not None
        headers = dict(request.headers or {})
        if key is not None:
            headers["Idempotency-Key"] = f'"{key}"'
        node_id, start = line.place.node_id, now()
        try:
            reply = await asyncio.wait_for(
                line.connection.request(request.method, request.path, request.body, headers), TIMEOUT_SECONDS
            )
            result = result_of(request.operation, reply)
        except (OSError, EOFError, TimeoutError):
            line.move()
            result = UNKNOWN
        except WrongAnswer as wrong:
            raise WrongAnswer(f"{node_id}: {wrong}") from None
        history.add(self.number, node_id, start, request.operation, result, key)
        if result is REFUSED:
            await line.pause()
        return result
