"""The smoke tests, written for AsyncClient. For Client, program.py removes each `async` and `await`."""

import os
import signal
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any

from raftd import AsyncClient, Conflict
from raftd._http.lanes import LIMITS, Lane

POLL_SECONDS = 0.02


@dataclass(frozen=True)
class Setup:
    client: AsyncClient
    tls_client: AsyncClient
    named_client: AsyncClient
    two_address_client: AsyncClient
    """The first address of its host name drops connection attempts."""
    node_pid: int
    """Of the node of `client`."""
    prefix: str
    """Of all names that this process writes."""
    sleep: Callable[[float], Awaitable[None]]
    concurrently: Callable[..., Awaitable[list[Any]]]
    """Calls each function in its own task or thread, and returns the results."""


async def round_trip(client: AsyncClient, key: str, value: bytes = b"value") -> None:
    revision = await client.put(key, value)
    found = await client.get(key)
    assert found and (found.value, found.revision) == (value, revision)


async def test_keys(setup: Setup) -> None:
    key = f"{setup.prefix}key"
    await round_trip(setup.client, key)
    try:
        await setup.client.put(key, "other", expected_revision=0)
    except Conflict:
        assert [found.value async for found in setup.client.list(key)] == [b"value"]
    else:
        raise AssertionError("a conditional put replaced the key")
    assert await setup.client.delete(key)


async def test_conversations(setup: Setup) -> None:
    chat = setup.client.session(f"{setup.prefix}chat")
    messages = [{"role": "user", "content": str(number)} for number in range(3)]
    await chat.write(append=messages, set={"title": "Greeting"})
    await chat.pop()
    contents = await chat.read()
    assert contents and [entry.data for entry in contents.entries] == messages[:-1]
    assert contents.state == {"title": "Greeting"}


async def test_uploads(setup: Setup) -> None:
    # Larger than a socket's buffers, so that writes have to wait.
    data = Random(1).randbytes(5_000_000)
    heap = setup.client.heaps[f"{setup.prefix}heap"]
    with TemporaryDirectory() as folder:
        source, copy = Path(folder, "source"), Path(folder, "copy")
        source.write_bytes(data)
        await heap.write(source)
        await heap.save(copy)
        assert copy.read_bytes() == data


async def test_watch(setup: Setup) -> None:
    key = f"{setup.prefix}watched"
    received: list[bytes | None] = []

    async def watch(revision: int) -> None:
        async with setup.client.watch(key, from_revision=revision) as changes:
            async for change in changes:
                received.append(change.value)
                if len(received) == 2:
                    return

    async def change() -> None:
        await until(setup, lambda: bool(received))
        await setup.client.put(key, "second")

    await setup.concurrently(partial(watch, await setup.client.put(key, "first")), change)
    assert received == [b"first", b"second"]


async def test_lease_is_renewed(setup: Setup) -> None:
    name = f"{setup.prefix}lease"
    async with setup.client.lease(name, ttl=15) as lease:
        before = lease.seconds_left
        while (left := lease.seconds_left) <= before:
            lease.check()
            before = left
            await setup.sleep(0.2)
        await setup.client.put(f"{name}/fenced", "value", lease=lease)
    assert await setup.client.holder(name) is None


async def test_writer_and_follower(setup: Setup) -> None:
    log = setup.client.session(f"{setup.prefix}reply")
    received: list[int] = []

    async def write() -> None:
        async with log.writer() as writer:
            await writer.write(0)
            await until(setup, lambda: bool(received))
            for token in range(1, 100):
                await writer.write(token)

    async def follow() -> None:
        async for entry in log.follow(wait=60):
            received.append(entry.data)

    await setup.concurrently(follow, write)
    assert received == list(range(100))


async def test_tls(setup: Setup) -> None:
    # Many TLS records.
    await round_trip(setup.tls_client, f"{setup.prefix}tls", bytes(200_000))


async def test_host_name(setup: Setup) -> None:
    await round_trip(setup.named_client, f"{setup.prefix}named")


async def test_unreachable_first_address(setup: Setup) -> None:
    await round_trip(setup.two_address_client, f"{setup.prefix}second-address")


async def test_calls_queue_while_the_node_is_paused(setup: Setup) -> None:
    count = 2 * int(LIMITS[Lane.CALL])
    started: list[int] = []

    async def put(number: int) -> int:
        started.append(number)
        return await setup.client.put(f"{setup.prefix}queued/{number}", "value")

    async def resume() -> None:
        """Completes only if the waiting calls let other tasks run."""
        await until(setup, lambda: len(started) == count)
        await setup.sleep(10 * POLL_SECONDS)
        os.kill(setup.node_pid, signal.SIGCONT)

    os.kill(setup.node_pid, signal.SIGSTOP)
    *revisions, _ = await setup.concurrently(*(partial(put, number) for number in range(count)), resume)
    assert len(set(revisions)) == count


async def until(setup: Setup, condition: Callable[[], bool]) -> None:
    while not condition():
        await setup.sleep(POLL_SECONDS)
