"""A writer, and clients that listen to what it changes and read only when they are told to, or when they begin a
stream."""

import asyncio
import math
import re
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field

from mcp.client.subscriptions import ResourceUpdated, SubscriptionLost
from mcp.shared.exceptions import MCPError
from mcp.types import ResourceUpdatedNotification

from .caller import Caller, Endpoint
from .wire import Wire

WRITE_SECONDS = 1.0
RESOURCES = 4
NUMBER = re.compile(r'"(?:code|number)":"(\d+)"')
URIS = [f"{['session', 'heap'][number % 2]}:///watched-{number}" for number in range(RESOURCES)]


@dataclass(frozen=True)
class Write:
    uri: str
    number: int
    """Rises with each write of a resource."""
    began: float


class Writer:
    """Changes one of the resources every second, each through whichever node is next: session logs and tags of heaps in
    turn."""

    def __init__(self) -> None:
        self.writes: list[Write] = []
        self.is_ready = asyncio.Event()

    async def run(
        self, endpoint: Endpoint, is_over: asyncio.Event, wait_read: Callable[[Write], Awaitable[None]]
    ) -> None:
        """Creates all resources, then changes them until it is over. `wait_read` precedes each change."""
        async with endpoint.connect("writer", "auto") as caller:
            number = 0
            while not is_over.is_set():
                if number >= RESOURCES:
                    await wait_read(self.writes[-RESOURCES])
                await self._write(caller, URIS[number % RESOURCES], number // RESOURCES)
                number += 1
                if number >= RESOURCES:
                    self.is_ready.set()
                    await asyncio.sleep(WRITE_SECONDS)

    async def _write(self, caller: Caller, uri: str, number: int) -> None:
        kind, name = uri.split(":///")
        key = f"{name}/{number}"
        began = time.monotonic()
        if kind == "session":
            await caller.tool(
                "append_session_entry", session=name, code=str(number), output_heap="h", idempotency_key=key
            )
        else:
            await caller.tool("merge_heap_tags", heap=name, tags={"number": str(number)}, idempotency_key=key)
        self.writes.append(Write(uri, number, began))


@dataclass(frozen=True)
class Sight:
    """A value that a listener found when it read."""

    when: float
    uri: str
    number: int


@dataclass
class Stream:
    """One stream of changes, as its client saw it."""

    node: str | None
    requested: float
    caught_up: float | None = None
    """Everything was read after it began."""
    ended: float = math.inf
    """When the listener noticed it, which is only after its pending reads."""
    error: str = ""


@dataclass
class Listener:
    name: str
    mode: str
    sights: list[Sight] = field(default_factory=list)
    streams: list[Stream] = field(default_factory=list)
    is_ready: asyncio.Event = field(default_factory=asyncio.Event)
    wire: Wire | None = None
    """Only before revision 2026-07-28, where the SDK renews its stream without telling the listener."""

    def will_see(self, write: Write) -> bool:
        """It has not read the write yet, and has a stream or will renew it."""
        has_seen = any(sight.uri == write.uri and sight.number >= write.number for sight in self.sights)
        return not has_seen and bool(self.streams) and not (self.wire and self.wire.has_given_up)

    async def run(self, endpoint: Endpoint) -> None:
        """Listens until it is cancelled."""
        told: asyncio.Queue[str] = asyncio.Queue()

        async def take(message: object) -> None:
            if isinstance(message, ResourceUpdatedNotification):
                told.put_nowait(message.params.uri)

        async with (
            endpoint.connect(self.name, self.mode, take) as subscriber,
            endpoint.connect(f"{self.name}-reader", self.mode) as caller,
        ):
            if subscriber.client.session.protocol_version == "2026-07-28":
                await self._listen(subscriber, caller)
            else:
                await self._subscribe(subscriber, caller, told)

    async def _listen(self, subscriber: Caller, caller: Caller) -> None:
        wire = subscriber.wire
        while True:
            tried = time.monotonic()
            wire.forget()
            try:
                async with subscriber.client.listen(resource_subscriptions=URIS) as events:
                    stream = Stream(wire.stream_node, tried)
                    self.streams.append(stream)
                    try:
                        await self._read_all(caller, stream)
                        async for event in events:
                            assert isinstance(event, ResourceUpdated)
                            await self._read(caller, event.uri)
                    except SubscriptionLost as lost:
                        stream.error = f"{type(lost).__name__}: {lost.__cause__}"
                    finally:
                        stream.ended = time.monotonic()
            except (MCPError, SubscriptionLost, TimeoutError) as error:
                subscriber.record("listen", tried, error)
                await asyncio.sleep(subscriber.random.uniform(0.05, 0.15))

    async def _subscribe(self, subscriber: Caller, caller: Caller, told: asyncio.Queue[str]) -> None:
        self.wire = wire = subscriber.wire
        for uri in URIS:
            await subscriber.subscribe(uri)
        # The SDK opens the stream in the background, and earlier changes are not notified.
        await wire.has_stream.wait()
        stream = Stream(wire.stream_node, wire.stream_requests[0].sent)
        self.streams.append(stream)
        await self._read_all(caller, stream)
        while True:
            await self._read(caller, await told.get())

    async def _read_all(self, caller: Caller, stream: Stream) -> None:
        for uri in URIS:
            await self._read(caller, uri)
        stream.caught_up = time.monotonic()
        self.is_ready.set()

    async def _read(self, caller: Caller, uri: str) -> None:
        numbers = NUMBER.findall(await caller.read(uri))
        self.sights.append(Sight(time.monotonic(), uri, max(map(int, numbers))))
