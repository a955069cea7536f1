"""Holds a lease while the body of an `async with` runs."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from os import getpid

from .. import _leases as leases
from .._errors import RaftdError, Unavailable
from .._lease import Lease
from .._leases import Terms
from .._waits import Asking
from .transport import AsyncTransport

LONGEST_SLEEP_SECONDS = 1.0
"""A machine that has slept does not say so: the time is looked at so often."""

_endings: set[asyncio.Task[None]] = set()
"""An event loop keeps no task alive."""


@asynccontextmanager
async def holding(
    transport: AsyncTransport, terms: Terms, on_lost: Callable[[Lease], object] | None
) -> AsyncIterator[Lease]:
    """Whatever was granted, or may have been, is given back, however this ends."""
    asking = Asking(transport.cluster, terms)
    process = getpid()
    try:
        lease = await transport.acquire(asking)
    except Unavailable:
        # The time of the call is over, so nobody waits for this.
        ending = asyncio.create_task(transport.release(asking))
        _endings.add(ending)
        ending.add_done_callback(_endings.discard)
        raise
    except BaseException:
        await transport.release(asking)
        raise
    try:
        # It never runs out by itself: whoever keeps the lease ends it.
        async with asyncio.timeout(None) as work:
            keeper = asyncio.create_task(_keep(transport, lease, work, on_lost), name=repr(lease))
            try:
                yield lease
                lease.check()
            finally:
                if getpid() == process:
                    keeper.cancel()
                    await asyncio.wait([keeper])
                    await transport.release(asking)
    except TimeoutError:
        lease.check()
        raise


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
