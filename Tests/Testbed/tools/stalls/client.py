"""Bursts of requests and streams to one port, with checked outcomes."""

import asyncio
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice

from . import tables
from .outcomes import OK, OPEN, expect, require, until
from .wire import etcd, mcp
from .wire.etcd import Message
from .wire.grpc import Call, Channel
from .wire.http import JSON, Connection, Request, Response

WATCH_CANCELED = 4


class Scope:
    """The connections of a case, which are closed together, and what was requested on them."""

    def __init__(self) -> None:
        self.requested: set[str] = set()
        self.connections: list[Connection | Channel] = []
        self.readers: list[asyncio.Task[None]] = []

    def close(self) -> None:
        for connection in self.connections:
            connection.close()
        self.connections.clear()
        self.readers.clear()


class Client:
    def __init__(self, scope: Scope, port: int, token: str | None = None):
        self._scope = scope
        self._port = port
        self._token = token

    async def connection(self) -> Connection:
        connection = await Connection.connect(self._port, self._token, self._scope.requested)
        self._scope.connections.append(connection)
        return connection

    async def channel(self) -> Channel:
        channel = await Channel.connect(self._port, self._token, self._scope.requested)
        self._scope.connections.append(channel)
        return channel

    # HTTP

    async def http(
        self,
        requests: Iterable[Request],
        expected: str = OK,
        tolerated: str | None = None,
        connections: int = 128,
        depth: int = 32,
    ) -> list[Response]:
        """Sends on all connections at once, with up to `depth` pipelined on each. The responses are in order.

        A node executes the writes of a connection one after the other."""
        pending = list(requests)
        opened = await asyncio.gather(*(self.connection() for _ in range(min(connections, len(pending)))))
        responses: dict[int, Response] = {}

        async def work(connection: Connection, places: Iterator[int]) -> None:
            while group := list(islice(places, depth)):
                for place, response in zip(group, connection.send([pending[at] for at in group]), strict=True):
                    await connection.receive(response)
                    responses[place] = response
            connection.close()

        shares = [iter(range(first, len(pending), len(opened))) for first in range(len(opened))]
        await asyncio.gather(*map(work, opened, shares))
        expect(responses.values(), expected, tolerated)
        return [responses[place] for place in range(len(pending))]

    async def one(self, request: Request, expected: str = OK) -> Response:
        return (await self.http([request], expected))[0]

    async def begin(self, requests: Sequence[Request]) -> list[Response]:
        """Sends each on its own connection. The responses are read in the background."""
        responses: list[Response] = []
        for at in range(0, len(requests), 1000):
            group = requests[at : at + 1000]
            opened = await asyncio.gather(*(self.connection() for _ in group))
            for connection, request in zip(opened, group, strict=True):
                responses += connection.send([request])
                self._scope.readers.append(asyncio.create_task(connection.receive(responses[-1])))
        return responses

    async def streams(self, requests: Sequence[Request]) -> list[Response]:
        """As `begin`, until each stream is established."""
        responses = await self.begin(requests)
        await until(lambda: all(response.status == 200 for response in responses), responses)
        return responses

    async def mcp_sessions(self, count: int) -> list[str]:
        return [response.header("mcp-session-id") or "" for response in await self.http([mcp.initialize()] * count)]

    # etcd

    async def grpc(
        self,
        method: str,
        messages: Iterable[Message],
        expected: str = OK,
        tolerated: str | None = None,
        connections: int = 1,
        depth: int = 10_000,
    ) -> list[Call]:
        """Unary calls, in groups of `depth` concurrent ones on each connection. The calls are in order."""
        channels = await asyncio.gather(*(self.channel() for _ in range(connections)))
        pending = iter(messages)
        calls: list[Call] = []
        while group := list(islice(pending, depth * connections)):
            started = [channels[at % connections].start(method, each.protobuf) for at, each in enumerate(group)]
            for call in started:
                await call.ended.wait()
            calls += started
        for channel in channels:
            channel.close()
        expect(calls, expected, tolerated)
        return calls

    async def call(self, method: str, message: Message = etcd.EMPTY, expected: str = OK) -> bytes:
        """The beginning of the response."""
        return b"".join((await self.grpc(method, [message], expected))[0].messages)

    async def gateway(
        self, method: str, messages: Iterable[Message], expected: str = OK, tolerated: str | None = None
    ) -> list[Response]:
        return await self.http([gateway_request(method, message) for message in messages], expected, tolerated)

    async def both(
        self, method: str, messages: Sequence[Message], expected: str = OK, tolerated: str | None = None
    ) -> None:
        """Over gRPC, then through the gateway."""
        await self.grpc(method, messages, expected, tolerated)
        await self.gateway(method, messages, expected, tolerated)

    async def write(self, operations: Iterable[Message]) -> None:
        """In transactions of 128."""
        pending = iter(operations)
        groups = iter(lambda: list(islice(pending, 128)), [])
        await self.grpc("KV/Txn", (etcd.Txn(success=group) for group in groups), depth=8)

    async def revision(self) -> int:
        return etcd.revision(await self.call("KV/Range", etcd.Range(key=b"-")))

    async def watch(self, requests: Sequence[Message], streams: int = 1, marker: bytes = b"") -> list[Call]:
        """Creates watches, spread over the streams of a new connection."""
        channel = await self.channel()
        calls = [channel.open("Watch/Watch", marker) for _ in range(min(streams, len(requests)))]
        shares = [(call, requests[first :: len(calls)]) for first, call in enumerate(calls)]
        for call, share in shares:
            channel.send(call, (request.protobuf for request in share))
        await until(lambda: all(len(call.messages) >= len(share) for call, share in shares), calls)
        expect(calls, OPEN)
        cancelled = [each for call in calls for each in call.messages if etcd.number(each, WATCH_CANCELED)]
        require(not cancelled, f"{len(cancelled)} watches were cancelled: {cancelled[:1]}")
        return calls


def gateway_request(method: str, *messages: Message, version: str = "v3", marker: bytes = b"") -> Request:
    body = b"".join(message.json for message in messages)
    return Request("POST", f"/{version}/{tables.etcd_methods()[method][0]}", body, JSON, marker)


async def marks(streams: Sequence[Call | Response], count: int) -> None:
    """Waits until the streams together have received their marker `count` times."""
    await until(lambda: sum(stream.body.marks for stream in streams) >= count, streams)
