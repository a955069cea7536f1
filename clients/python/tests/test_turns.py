"""The requests of a held conversation, and when it renews its TTL."""

import asyncio
import json
import re
import threading
from collections.abc import Awaitable, Callable, Iterator
from contextlib import AbstractAsyncContextManager, nullcontext
from dataclasses import replace
from math import inf
from types import SimpleNamespace
from typing import Any
from urllib.parse import unquote
from uuid import uuid4

import anyio
import pytest
from raftd import AsyncClient, SessionChanged
from raftd._adapters.conversations import Conversations
from raftd._adapters.conversations.history import MIN_CACHED_BYTES
from servers import Request, Response, forward, serving
from testbed.node import Node
from virtual import hastened

DAY = 86400


class Follower:
    """A proxy that plays a node whose local state can lag."""

    def __init__(self, node: Node):
        self.url = ""
        self.node = node
        self.name = str(uuid4())
        self.requests: list[str] = []
        """The kind of each."""
        self.rewrite: Callable[[Request, Response], Response] = lambda _, response: response
        self._stale: dict[str, Request] = {}
        self._frozen: dict[str, Response] = {}
        self._lagging_reads = 0.0

    def freeze(self, reads: float = inf) -> None:
        """So many stale reads get the present state. It must have seen their paths before."""
        self._frozen = {path: forward(request, self.node.url) for path, request in self._stale.items()}
        self._lagging_reads = reads

    def respond(self, request: Request) -> Response:
        kind = kind_of(request)
        response = self.rewrite(request, forward(request, self.node.url))
        if kind == "stale":
            self._stale[request.path] = request
            self._lagging_reads -= 1
            if self._lagging_reads >= 0:
                response = self._frozen.get(request.path, response)
        if kind:
            self.requests.append(kind)
        return response

    def report(self, **members: float) -> None:
        """Changes these members in the metadata of each log that a stale read returns."""

        def rewrite(request: Request, response: Response) -> Response:
            body = response.body.decode()
            for name, value in members.items():
                body = re.sub(f'"{name}":[0-9.]+', f'"{name}":{json.dumps(value)}', body)
            return replace(response, body=body.encode()) if kind_of(request) == "stale" else response

        self.rewrite = rewrite


def kind_of(request: Request) -> str | None:
    if request.path.startswith("/v1/leases"):
        return {"PUT": "acquire", "DELETE": "release"}.get(request.method)
    if not request.path.startswith("/v1/sessions"):
        return None
    if request.method == "GET":
        return "stale" if "consistency=stale" in request.path else "read"
    return "renew" if request.body == b"{}" else "write"


@pytest.fixture
def follower(node: Node) -> Iterator[Follower]:
    follower = Follower(node)
    with serving(follower.respond) as follower.url:
        yield follower


class Scene:
    """A client behind the follower, and another one."""

    def __init__(self, follower: Follower, client: AsyncClient, other: AsyncClient):
        self.name = follower.name
        self.client = client
        self.other = other
        self.foreign = other.session(self.name)

    def holding(
        self, is_prefix: bool = False, ttl: float | None = DAY, lease_ttl: float = 600
    ) -> AbstractAsyncContextManager[Conversations]:
        conversations = Conversations(self.client, "", ttl, None)
        return conversations.exclusive(
            self.name, wait=0, lease_ttl=lease_ttl, owner=None, on_lost=None, is_prefix=is_prefix
        )

    async def load(self, held: Conversations, last: int | None = None) -> list[Any] | None:
        view = await held.log(self.name, "").load(last)
        return None if view is None else view.data()

    async def turn(self, *entries: Any, is_prefix: bool = False, last: int | None = None) -> list[Any] | None:
        async with self.holding(is_prefix) as held:
            loaded = await self.load(held, last)
            for entry in entries:
                await held.log(self.name, "").write(append=[entry])
        return loaded


@pytest.fixture
def client(follower: Follower) -> AsyncClient:
    return AsyncClient(follower.url, timeout=50)


@pytest.fixture
def other(node: Node) -> AsyncClient:
    return AsyncClient(node.url)


@pytest.fixture
def scene(follower: Follower, client: AsyncClient, other: AsyncClient) -> Scene:
    return Scene(follower, client, other)


@pytest.mark.parametrize("is_prefix", [False, True])
@pytest.mark.parametrize("last", [None, 5])
async def test_a_turn_takes_four_commits_and_a_linearizable_load(
    scene: Scene, follower: Follower, is_prefix: bool, last: int | None
) -> None:
    # The log is absent, then read whole, then cached.
    for _ in range(3):
        follower.requests.clear()
        await scene.turn("x" * MIN_CACHED_BYTES, "output", is_prefix=is_prefix, last=last)
        assert follower.requests == ["acquire", "stale", "read", "write", "write", "release"]


@pytest.mark.parametrize(
    ("lagging_reads", "expected"),
    [(1, ["stale", "stale", "read"]), (inf, ["stale", "stale", "read", "read"])],
    ids=["briefly", "long"],
)
@pytest.mark.parametrize("first", ["small", "x" * MIN_CACHED_BYTES], ids=["whole", "cached"])
async def test_a_state_before_the_grant_is_rejected(
    scene: Scene, follower: Follower, first: str, lagging_reads: float, expected: list[str]
) -> None:
    await scene.foreign.write(append=[first])
    for _ in range(2):
        await scene.turn()
    follower.freeze(lagging_reads)
    await scene.foreign.write(append=["previous turn"])
    follower.requests.clear()
    assert await scene.turn() == [first, "previous turn"]
    assert follower.requests == ["acquire", *expected, "release"]


async def own_write(scene: Scene) -> None:
    await scene.client.session(scene.name).write(append=["new"])


async def foreign_write(scene: Scene) -> None:
    await scene.foreign.write(append=["new"])


@pytest.mark.parametrize("change", [own_write, foreign_write])
async def test_the_first_load_is_linearizable(
    scene: Scene, follower: Follower, change: Callable[[Scene], Awaitable[None]]
) -> None:
    await scene.turn()
    async with scene.holding() as held:
        follower.freeze()
        await change(scene)
        assert await scene.load(held) == ["new"]


async def test_a_second_load_and_one_after_the_run_are_linearizable(scene: Scene, follower: Follower) -> None:
    async with scene.holding() as held:
        await scene.load(held)
        follower.freeze()
        await scene.foreign.write(append=[1])
        assert await scene.load(held) == [1]
    async with scene.holding() as held:
        pass
    follower.freeze()
    await scene.foreign.write(append=[2])
    assert await scene.load(held) == [1, 2]


async def test_a_response_without_a_revision_is_rejected(scene: Scene, follower: Follower) -> None:
    def without_revision(_: Request, response: Response) -> Response:
        response.headers.pop("raftd-revision", None)
        return response

    follower.rewrite = without_revision
    await scene.turn()
    assert follower.requests.count("read") == 2


@pytest.mark.parametrize("is_prefix", [False, True])
@pytest.mark.parametrize("expires_in", [0, 60, 150, 3000])
async def test_the_first_renewal_comes_before_the_expiry(
    scene: Scene, follower: Follower, monkeypatch: pytest.MonkeyPatch, is_prefix: bool, expires_in: float
) -> None:
    pauses: asyncio.Queue[tuple[float, asyncio.Event]] = asyncio.Queue()

    async def sleep(seconds: float) -> None:
        pauses.put_nowait((seconds, is_over := asyncio.Event()))
        await is_over.wait()

    patched = SimpleNamespace(**vars(asyncio) | {"sleep": sleep})
    monkeypatch.setattr("raftd._adapters.conversations.conversations.asyncio", patched)
    await scene.foreign.write(ttl=DAY)
    follower.report(expires_in=expires_in)
    async with asyncio.timeout(60), scene.holding(is_prefix):
        pause, is_over = await pauses.get()
        is_short = expires_in <= 60
        assert follower.requests.count("renew") == is_short
        # The cluster's clock may lag by 30 s, and jump by 60 s.
        assert 0 < pause <= (DAY if is_short else expires_in - 90) / 2
        is_over.set()
        pause, _ = await pauses.get()
        assert follower.requests.count("renew") == is_short + 1 and pause <= DAY / 2


@pytest.mark.parametrize("is_prefix", [False, True])
@pytest.mark.parametrize(
    ("ttl", "expected"),
    [(DAY, "stale read renew"), (100, "stale renew read"), (None, "stale read")],
    ids=["long", "short", "none"],
)
async def test_a_hold_that_only_reads_restarts_the_ttl_once(
    scene: Scene, follower: Follower, is_prefix: bool, ttl: float | None, expected: str
) -> None:
    await scene.foreign.write(append=["kept"], ttl=ttl)
    assert await scene.turn(is_prefix=is_prefix) == ["kept"]
    assert follower.requests == ["acquire", *expected.split(), "release"]


async def test_a_hold_renews_the_logs_that_it_has_not_written(scene: Scene, follower: Follower) -> None:
    renewed: list[str] = []

    def record(request: Request, response: Response) -> Response:
        if kind_of(request) == "renew" and response.status == 200:
            renewed.append(unquote(request.path).rpartition("/")[2])
        return response

    for suffix in ("", "/idle", "/popped", "/deleted"):
        await scene.other.session(scene.name + suffix).write(append=[1], ttl=DAY)
    follower.rewrite = record
    async with scene.holding(is_prefix=True) as held:
        await held.log(scene.name, "").write(append=[2])
        await held.log(f"{scene.name}/popped", "").pop(lambda _: None)
        await held.log(f"{scene.name}/deleted", "").delete()
    assert renewed == ["idle"]
    assert await scene.other.session(f"{scene.name}/deleted").info() is None


async def test_a_rejected_write_does_not_count_as_a_renewal(scene: Scene, follower: Follower) -> None:
    await scene.foreign.write(ttl=DAY)
    with pytest.raises(SessionChanged):
        async with scene.holding() as held:
            await held.log(scene.name, "").write(append=[1], if_revision=0)
    assert follower.requests[-2:] == ["renew", "release"]


async def test_a_cancelled_hold_restarts_the_ttl(scene: Scene, follower: Follower) -> None:
    await scene.foreign.write(ttl=DAY)
    with anyio.CancelScope() as scope:
        async with scene.holding():
            scope.cancel()
            await asyncio.Event().wait()
    assert follower.requests == ["acquire", "stale", "renew", "release"]


@pytest.mark.parametrize("body_fails", [False, True])
async def test_a_failed_last_renewal_is_only_logged(
    scene: Scene, follower: Follower, caplog: pytest.LogCaptureFixture, body_fails: bool
) -> None:
    await scene.foreign.write(ttl=DAY)
    hastened(scene.client)
    follower.rewrite = lambda request, response: Response(502) if kind_of(request) == "renew" else response
    with pytest.raises(KeyError) if body_fails else nullcontext():
        async with scene.holding():
            if body_fails:
                raise KeyError
    assert follower.requests[-2:] == ["renew", "release"]
    assert await scene.other.holder(scene.name) is None
    assert "could not restart the TTL" in caplog.text


async def test_a_last_renewal_that_hangs_is_abandoned(
    scene: Scene, follower: Follower, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    is_over = threading.Event()
    limits: list[float] = []

    def timeout(seconds: float) -> asyncio.Timeout:
        limits.append(seconds)
        return asyncio.timeout(0.2)

    def hang(request: Request, response: Response) -> Response:
        if kind_of(request) == "renew":
            is_over.wait(60)
        return response

    patched = SimpleNamespace(**vars(asyncio) | {"timeout": timeout})
    monkeypatch.setattr("raftd._adapters.conversations.conversations.asyncio", patched)
    try:
        await scene.foreign.write(ttl=DAY)
        follower.rewrite = hang
        with pytest.raises(KeyError):
            async with scene.holding(lease_ttl=600):
                raise KeyError
        assert follower.requests == ["acquire", "stale", "release"]
        assert "could not restart the TTL" in caplog.text
        assert len(limits) == 1 and 0 < limits[0] <= 600 / 2
    finally:
        is_over.set()


@pytest.mark.extended
async def test_an_idle_conversation_does_not_expire_while_it_is_held(scene: Scene, follower: Follower) -> None:
    """The proxy makes it look like one with a long TTL, whose renewal can wait for the keeper."""
    await scene.foreign.write(append=["kept"], ttl=20)
    follower.report(ttl=DAY, expires_in=120)
    async with scene.holding(ttl=None) as held:
        assert "renew" not in follower.requests
        unheld = scene.other.session(f"{scene.name}-unheld")
        await unheld.write(ttl=20)
        while await unheld.info():
            await asyncio.sleep(0.1)
        assert await scene.load(held) == ["kept"]
