"""The worker of examples/chat, without its page."""

import asyncio
from collections.abc import AsyncIterator
from importlib import import_module

import pytest
from guide import REPOSITORY
from raftd import ReplyInfo
from testbed.node import Node


def test_a_shutdown_finishes_the_reply(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    async def model(_: object) -> AsyncIterator[str]:
        has_begun.set()
        await is_stopping.wait()
        # Time for a worker that would cancel its handlers.
        await store.queue.stats()
        yield "Hello"

    async def main() -> None:
        async with store.client:
            chat = store.client.session("chats/ada/1")
            await store.ask(chat, "Hi", 0)
            reply = await chat.current_reply()
            async with import_module("app").lifespan(None):
                await has_begun.wait()
                is_stopping.set()
            assert await reply.read() == ReplyInfo("complete", None, "Hello")

    has_begun, is_stopping = asyncio.Event(), asyncio.Event()
    monkeypatch.setenv("CHAT_NODES", node.url)
    monkeypatch.syspath_prepend(REPOSITORY / "examples/chat")
    store = import_module("store")
    monkeypatch.setattr(store.model, "reply", model)
    asyncio.run(main())
