"""A lease ends with its holder, however the holder ends."""

import asyncio
import gc
from collections.abc import AsyncGenerator, AsyncIterator
from contextlib import AsyncExitStack, suppress
from threading import Event

import anyio
import pytest
from raftd import AsyncClient, Client, Lease, LeaseLost
from raftd._base.tasks_async import despite_cancellation
from servers import Request, Response, forward, serving
from testbed.node import Node

TTL = 600.0
"""Longer than any test."""


def test_an_ending_that_fails_after_a_cancellation_logs_nothing(caplog: pytest.LogCaptureFixture) -> None:
    async def main() -> None:
        async def end() -> None:
            task.cancel()
            raise LeaseLost("stopped")

        task = asyncio.create_task(despite_cancellation(end()))
        await asyncio.wait([task])
        assert task.cancelled()

    asyncio.run(main())
    gc.collect()
    assert "never retrieved" not in caplog.text


def is_free(node: Node, name: str) -> bool:
    with Client(node.url, timeout=50) as client:
        return client.holder(name) is None


@pytest.mark.parametrize("moment", ["while acquiring", "while holding"])
def test_a_cancelled_scope_of_anyio_releases_it_before_the_client_closes(node: Node, moment: str) -> None:
    async def main() -> None:
        loop, scope, is_cancelled = asyncio.get_running_loop(), anyio.CancelScope(), Event()

        def respond(request: Request) -> Response:
            response = forward(request, node.url)
            if request.method == "PUT" and moment == "while acquiring":
                loop.call_soon_threadsafe(scope.cancel)
                loop.call_soon_threadsafe(is_cancelled.set)
                is_cancelled.wait()
            return response

        with serving(respond) as url, scope:
            async with AsyncClient(url, timeout=50) as client, client.lease(moment, ttl=TTL):
                scope.cancel()
                await asyncio.Event().wait()
        assert scope.cancelled_caught

    asyncio.run(main())
    assert is_free(node, moment)


def test_repeated_cancellation_does_not_interrupt_the_release(node: Node) -> None:
    async def hold(is_held: asyncio.Event) -> None:
        async with AsyncClient(node.url, timeout=50) as client, client.lease("repeated", ttl=TTL):
            is_held.set()
            await asyncio.Event().wait()

    async def main() -> None:
        task = asyncio.create_task(hold(is_held := asyncio.Event()))
        await is_held.wait()
        while task.cancel():
            await asyncio.sleep(0)
        assert task.cancelled()

    asyncio.run(main())
    assert is_free(node, "repeated")


@pytest.mark.parametrize("ending", [asyncio.CancelledError, BrokenPipeError])
async def test_it_is_released_when_the_task_of_a_suspended_generator_ends(
    client: AsyncClient, ending: type[BaseException]
) -> None:
    async def stream(client: AsyncClient) -> AsyncGenerator[Lease]:
        async with client.lease("abandoned", ttl=TTL) as lease:
            yield lease

    async def respond(body: AsyncIterator[Lease], leases: list[Lease]) -> None:
        leases.append(await anext(body))
        raise ending

    body, leases = stream(client), list[Lease]()
    with suppress(ending):
        await asyncio.create_task(respond(body, leases))
    async with client.lease("abandoned", wait=50) as successor:
        with pytest.raises(LeaseLost):
            leases[0].check()
        await body.aclose()
        await client.put("abandoned", "", lease=successor)


def test_it_can_be_entered_in_one_task_and_left_in_another(node: Node) -> None:
    async def main() -> None:
        async with AsyncClient(node.url, timeout=50) as client, AsyncExitStack() as stack:
            lease = await asyncio.create_task(stack.enter_async_context(client.lease("handed over", ttl=TTL)))
            await client.put("handed over", "", lease=lease)

    asyncio.run(main())
    assert is_free(node, "handed over")
