"""When `write_all` closes its source."""

import asyncio
from collections.abc import AsyncIterator

import pytest
from raftd import AsyncClient, Client, LogClosed
from replies import LONG, stored
from testbed.node import Node


def test_a_source_continues_after_an_invalid_message(node: Node) -> None:
    source = (item for item in ["a", object(), "b", object(), "c"])
    with Client(node.url) as client:
        log = client.session("invalid")
        with pytest.raises(TypeError), log.writer(lease_ttl=LONG) as writer:
            with pytest.raises(TypeError):
                writer.write_all(source)
            writer.write_all(source)
        with log.writer(lease_ttl=LONG, take_over=True) as writer:
            writer.write_all(source)
        assert stored(log) == ["a", "b", "c"]


def test_a_closed_writer_closes_the_source(node: Node) -> None:
    source = (item for item in "ab")
    with Client(node.url) as client, client.session("closed").writer(lease_ttl=LONG) as writer:
        writer.close()
        with pytest.raises(LogClosed):
            writer.write_all(source)
        assert list(source) == []


async def test_a_cancellation_closes_the_source_only_if_it_ends_the_writer(node: Node) -> None:
    async def cancelling() -> AsyncIterator[str]:
        for _ in range(2):
            assert (task := asyncio.current_task())
            task.cancel()
            yield "cancelled"
        yield "unread"

    source = cancelling()
    with pytest.raises(asyncio.CancelledError):
        async with AsyncClient(node.url) as client, client.session("cancelled").writer(lease_ttl=LONG) as writer:
            with pytest.raises(asyncio.CancelledError):
                await writer.write_all(source)
            await writer.write_all(source)
    assert await anext(source, None) is None


def test_the_end_of_the_block_closes_a_failed_source(node: Node) -> None:
    source = (item for item in ["a", object(), "b"])
    with (
        Client(node.url) as client,
        client.session("ended").writer(lease_ttl=LONG) as writer,
        pytest.raises(TypeError),
    ):
        writer.write_all(source)
    assert list(source) == []
