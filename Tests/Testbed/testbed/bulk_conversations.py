"""Gigabytes of conversations, which are written and compared as bytes, and through failures of nodes."""

import asyncio
import json
import time
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from functools import partial
from itertools import accumulate, cycle
from random import Random
from uuid import uuid4

from .client import Answer
from .loop_client import LoopClient
from .node import Node, NodeFailure

HANG_SECONDS = 120.0
JSON = {"Content-Type": "application/json"}
PLACEHOLDER = b"@"


@dataclass(frozen=True)
class Shape:
    messages: int
    message_bytes: int
    connections: int

    @property
    def size(self) -> int:
        return self.messages * self.message_bytes


TRANSCRIPT = Shape(messages=500, message_bytes=4000, connections=4)
CHAT = Shape(messages=40, message_bytes=500, connections=64)


@dataclass
class Call:
    method: str
    target: str
    """Relative to /v1/sessions/."""
    body: bytes = b""
    headers: dict[str, str] = field(default_factory=dict)
    is_right: Callable[[Answer], bool] = lambda answer: answer.status == 200


class BulkConversations:
    """Every message has the name of its conversation and its index, so no two blocks are equal."""

    def __init__(self, prefix: str, shape: Shape, seed: int = 0):
        self.prefix = prefix
        self.shape = shape
        self.created = 0
        self.logs: dict[str, list[tuple[str, int]]] = {}
        """The expected entries: runs of the first so many messages of a name. A deleted log has none."""
        self.erasable: list[str] = []
        """The deleted conversations that have no fork."""
        self._random = Random(seed)
        self._changed = {self.name(0)}
        head = b'{"data":{"role":"user","content":"<%b> %04d ' % (PLACEHOLDER, 0)
        filler = (shape.message_bytes - len(head) - len(self.name(0)) + 8) // 2
        messages = [
            head.replace(b"0000", b"%04d" % index) + self._random.randbytes(filler).hex().encode() + b'"}},'
            for index in range(shape.messages)
        ]
        self._template = b"".join(messages)
        self._ends = [0, *accumulate(map(len, messages))]

    def name(self, number: int) -> str:
        return f"{self.prefix}-{number:06}"

    def marker(self, name: str) -> str:
        """A text that only the messages of this conversation have."""
        return f"<{name}>"

    def create(self, nodes: list[Node], count: int) -> None:
        """Writes to the first node, and to the others after a failure."""
        _send(nodes, (self._creation() for _ in range(count)), min(count, self.shape.connections))

    def change(self, nodes: list[Node], count: int) -> None:
        """Forks, truncates and deletes `count` random conversations each, but never the first one."""
        unchanged = [name for name in map(self.name, range(self.created)) if name not in self._changed]
        names = self._random.sample(unchanged, 3 * count)
        self._changed.update(names)
        for forked, truncated, deleted in zip(names[::3], names[1::3], names[2::3], strict=True):
            kept = self._random.randrange(1, self.shape.messages)
            fork = f"{forked}-fork"
            more = json.loads(b"[%b]" % self._messages(fork, 5))
            calls = [
                _once("POST", f"{forked}/fork", to=fork, through=kept - 1),
                _once("POST", fork, append=more),
                _once("POST", truncated, truncate=kept, append=more),
                _once("DELETE", deleted),
            ]
            self.logs[fork] = [(forked, kept), (fork, 5)]
            self.logs[truncated] = [(truncated, kept), (fork, 5)]
            self.logs[deleted] = []
            if self._random.random() < 0.3:
                calls.append(_once("DELETE", forked))
                self.logs[forked] = []
            _send(nodes, iter(calls), 1)
            self.erasable.append(deleted)

    def verify(self, node: Node, names: Iterable[str] | None = None) -> None:
        """Reads all logs, or these, from the state of a node that has caught up. Raises NodeFailure."""
        query = "entries?limit=1000&fields=data&consistency=stale"
        calls = (Call("GET", f"{name}/{query}", is_right=partial(self._is_equal, name)) for name in names or self.logs)
        _send([node], calls, self.shape.connections)

    def _messages(self, name: str, count: int) -> bytes:
        return self._template[: self._ends[count] - 1].replace(PLACEHOLDER, name.encode())

    def _creation(self) -> Call:
        name = self.name(self.created)
        self.created += 1
        self.logs[name] = [(name, self.shape.messages)]
        body = b'{"append":[%b]}' % self._messages(name, self.shape.messages)
        # A retry gets 412 if the first attempt has succeeded.
        return Call("POST", name, body, JSON | {"If-None-Match": "*"}, lambda answer: answer.status in (200, 412))

    def _is_equal(self, name: str, answer: Answer) -> bool:
        entries = b",".join(self._messages(*run) for run in self.logs[name])
        return answer.body.startswith(b'{"entries":[%b],"next":null,' % entries)


def _once(method: str, target: str, **fields: object) -> Call:
    return Call(method, target, json.dumps(fields).encode() if fields else b"", JSON | {"Idempotency-Key": uuid4().hex})


def _send(nodes: list[Node], calls: Iterator[Call], connections: int) -> None:
    async def work() -> None:
        await asyncio.gather(*(_drive(nodes, calls) for _ in range(connections)))

    asyncio.run(work())


async def _drive(nodes: list[Node], calls: Iterator[Call]) -> None:
    """One connection. It retries writes, but no reads."""
    candidates = cycle(nodes)
    call = next(calls, None)
    progressed = time.monotonic()
    while call:
        node = next(candidates)
        try:
            async with LoopClient(node.client_port) as client, asyncio.timeout(HANG_SECONDS) as timeout:
                while True:
                    answer = await client.request(call.method, f"/v1/sessions/{call.target}", call.body, call.headers)
                    if not call.is_right(answer):
                        break
                    if (following := next(calls, None)) is None:
                        return
                    call = following
                    if time.monotonic() > progressed + 1:
                        progressed = time.monotonic()
                        timeout.reschedule(progressed + HANG_SECONDS)
            problem = f"{answer.status} with {len(answer.body)} bytes: {answer.text[:300]}"
            is_transient = answer.status in (503, 504)
        except (OSError, EOFError) as error:
            problem = repr(error)
            is_transient = True
        if not is_transient or call.method == "GET" or time.monotonic() > progressed + HANG_SECONDS:
            raise NodeFailure(f"{node.node_id} has a wrong response to {call.method} {call.target}: {problem}")
        await asyncio.sleep(0.1)
