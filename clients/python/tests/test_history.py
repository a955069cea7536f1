"""A load that uses cached entries returns what a full read does."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import replace
from typing import Any
from uuid import uuid4

import pytest
from raftd import AsyncClient, AsyncSession
from raftd._adapters.cache import MAX_BYTES, Cache
from raftd._adapters.conversations import Conversations
from raftd._adapters.conversations.history import MIN_CACHED_BYTES, History
from servers import Request, Response, forward, serving
from testbed.node import Node
from testbed.proxy import HTTPProxy

ENTRIES = [{"text": "x" * MIN_CACHED_BYTES}, {"text": "b"}, {"text": "c"}]
CHANGES: dict[str, Callable[[AsyncSession], Awaitable[object]]] = {
    "nothing": lambda log: log.info(),
    "append": lambda log: log.write(append=[float("inf")], set={"title": "new"}),
    "many pages": lambda log: log.write(append=list(range(20))),
    "trim": lambda log: log.trim(1),
    "trim all": lambda log: log.trim(3),
    "replace": lambda log: log.replace(["other", *ENTRIES[1:]]),
    "pop": lambda log: log.pop(),
    "delete": lambda log: log.delete(),
}


@pytest.mark.parametrize("change", CHANGES)
def test_it_sees_the_changes_of_others(node: Node, change: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("raftd._adapters.conversations.history.PAGE_ENTRIES", 10)

    async def main() -> None:
        async with AsyncClient(traffic.url) as client, AsyncClient(node.url) as other:
            log = other.session(str(uuid4()))
            conversation = Conversations(client, "", None, None).log(log.name, "")
            await log.write(append=ENTRIES)
            for _ in range(2):
                assert (loaded := await conversation.load())
                loaded.data()[0].clear()
            traffic.take()
            await CHANGES[change](log)
            if info := await log.info():
                await conversation.write(append=["own"], if_revision=info.revision)
            whole = await log.read()
            for _ in range(2):
                view = await conversation.load()
                expected = whole and ([entry.data for entry in whole.entries], whole.state, whole.revision)
                assert (view and (view.data(), view.state, view.revision)) == expected
            assert change not in ("nothing", "append") or traffic.take()[2] < MIN_CACHED_BYTES

    with HTTPProxy(node.client_port) as traffic:
        asyncio.run(main())


def test_it_notices_a_log_that_has_diverged_after_a_restore(node: Node) -> None:
    """The proxy plays the restored cluster: the same epoch, revision and length, but other timestamps."""
    is_restored = False

    def respond(request: Request) -> Response:
        response = forward(request, node.url)
        diverged = response.body.replace(b'"b"', b'"B"').replace(b'"timestamp":"2', b'"timestamp":"3')
        return replace(response, body=diverged) if is_restored else response

    async def main() -> Any:
        nonlocal is_restored
        async with AsyncClient(url) as client:
            await client.session("restored").write(append=ENTRIES)
            history = History(client._transport, "restored")
            await history.load()
            is_restored = True
            return await history.load()

    with serving(respond) as url:
        assert asyncio.run(main()).data()[1] == {"text": "B"}


def test_the_cache_is_bounded() -> None:
    cache: Cache[str] = Cache()
    for key in "abac":
        cache.put(key, key, MAX_BYTES // 3)
    cache.put("d", "d", MAX_BYTES + 1)
    assert [cache.get(key) for key in "abcd"] == ["a", None, "c", None]
