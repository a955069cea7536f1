"""Holds a lease while the body of an `async with` runs."""

import asyncio
import logging
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import AbstractContextManager, asynccontextmanager, closing, contextmanager, suppress
from os import getpid
from typing import Any

from .._base.errors import LeaseLost, RaftdError, Unavailable
from .._base.tasks_async import despite_cancellation, in_background
from .._core.claims import LONGEST_SLEEP_SECONDS, Lease
from .._core.transport import Transport
from .._core.transport_async import AsyncTransport
from .._http.messages import Call
from . import requests as leases
from .requests import Terms
from .rescue import rescuer_of
from .waits import Asking


@asynccontextmanager
async def holding(
    transport: AsyncTransport, terms: Terms, on_lost: Callable[[Lease], object] | None
) -> AsyncIterator[Lease]:
    """Whatever was granted, or may have been, is released, however this ends."""
    asking = Asking(transport.cluster, terms)
    process = getpid()
    try:
        lease = await transport.run(asking.acquire())
        if lease._is_nearly_over:
            # It blocks, since the likely cause is a loop that is too busy to complete a call within the TTL.
            with closing(Transport(transport.cluster)) as blocking:
                lease = blocking.run(asking.refreshed(lease))
    except Unavailable:
        # The time of the call is over, so nobody waits for this.
        in_background(transport.run(asking.release()))
        raise
    except BaseException:
        await despite_cancellation(transport.run(asking.release()))
        raise
    try:
        # It never runs out by itself: whoever keeps the lease ends it.
        async with asyncio.timeout(None) as work:
            keeper = asyncio.create_task(_keep(transport, lease, work, on_lost), name=repr(lease))
            try:
                with guarded(transport, lease), _tied_to_task(transport, lease):
                    yield lease
                lease.check()
                lease._has_finished = True
            finally:
                if getpid() == process:
                    keeper.cancel()
                    if asking.may_hold or not keeper.done():
                        await despite_cancellation(_end(transport, asking, keeper))
    except TimeoutError:
        lease.check()
        raise


def guarded(transport: AsyncTransport, lease: Lease) -> AbstractContextManager[None]:
    """During the block, a thread renews the lease whenever the event loop is too busy."""
    return rescuer_of(transport).watching(lease)


async def _end(transport: AsyncTransport, asking: Asking, keeper: asyncio.Task[None]) -> None:
    await asyncio.wait([keeper])
    await transport.run(asking.release())


@contextmanager
def _tied_to_task(transport: AsyncTransport, lease: Lease) -> Iterator[None]:
    """Releases the lease if the current task is cancelled or fails without leaving the block, which happens when the
    block is in a suspended generator. A task that returns may have handed the block over to another one."""

    def abandon(task: asyncio.Task[Any]) -> None:
        error = None if task.cancelled() else task.exception()
        if not lease.is_held or not (task.cancelled() or error):
            return
        message = f"lease {lease.name}: released, because the task that acquired it was cancelled or has failed"
        if error:
            # Reading the exception has disabled asyncio's own report of it.
            logging.getLogger("raftd").warning("%s.", message, exc_info=error)
        release = leases.release(lease.name, lease.token, min(lease.seconds_left, transport.cluster.timeout))
        lease._lose(LeaseLost(f"{message}. Acquire it in the task that does the work."))
        in_background(_release_abandoned(transport, release))

    task = asyncio.current_task()
    assert task is not None
    task.add_done_callback(abandon)
    try:
        yield
    finally:
        task.remove_done_callback(abandon)


async def _release_abandoned(transport: AsyncTransport, release: Call[None]) -> None:
    # If it fails, or the client is closed, the lease expires.
    with suppress(RaftdError, RuntimeError):
        await transport.call(release)


async def _keep(
    transport: AsyncTransport, lease: Lease, work: asyncio.Timeout, on_lost: Callable[[Lease], object] | None
) -> None:
    """Renews the lease until it is lost; then cancels the work."""
    clock = transport.cluster.clock
    due = clock() + lease._pause
    while lease.is_held:
        asked_at = clock()
        if asked_at < due:
            await asyncio.sleep(min(due - asked_at, LONGEST_SLEEP_SECONDS))
            continue
        try:
            async with asyncio.timeout(lease.seconds_left):
                await transport.call(leases.renew(lease.name, lease.token, lease.seconds_left))
            lease._was_renewed(asked_at)
        except (RaftdError, TimeoutError) as error:
            lease._was_refused(error)
        due = clock() + lease._pause
    if lease.lost:
        work.reschedule(0.0)
        if on_lost is not None:
            on_lost(lease)
