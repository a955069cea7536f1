"""Opens a connection on asyncio to the first address of a host that responds (RFC 8305).

uvloop lacks asyncio's own implementation, which also fails with eager tasks before Python 3.12.8."""

import asyncio
import socket
from collections.abc import Callable, Coroutine
from typing import Any, TypeVar

from .deadlines import Deadline
from .network import NEXT_ADDRESS_SECONDS, Origin, addresses_in, is_ip_address, lookup_failure

T = TypeVar("T")


async def connect(origin: Origin, attempt: Callable[[str], Coroutine[Any, Any, T]], deadline: Deadline) -> T:
    """Returns the first result of `attempt` for an address, and drops the others. Raises OSError."""
    addresses = [origin.host] if is_ip_address(origin.host) else await _look_up(origin, deadline)
    clock = asyncio.get_running_loop().time
    attempts: set[asyncio.Task[T]] = set()
    failure = OSError("the host has no address")
    next_start = 0.0
    try:
        while addresses or attempts:
            if addresses and clock() >= next_start:
                attempts.add(_start(attempt(addresses.pop(0))))
                next_start = clock() + NEXT_ADDRESS_SECONDS
            timeout = min(deadline.timeout(), next_start - clock()) if addresses else deadline.timeout()
            ended, attempts = await asyncio.wait(attempts, timeout=timeout, return_when=asyncio.FIRST_COMPLETED)
            for task in ended:
                try:
                    return task.result()
                except OSError as error:
                    failure = error
                    next_start = 0.0
        raise failure
    finally:
        for task in attempts:
            task.cancel()


async def _look_up(origin: Origin, deadline: Deadline) -> list[str]:
    lookup = _start(asyncio.get_running_loop().getaddrinfo(origin.host, origin.port, type=socket.SOCK_STREAM))
    try:
        while not lookup.done():
            await asyncio.wait([lookup], timeout=deadline.timeout())
        return addresses_in(lookup.result())
    except TimeoutError:
        raise OSError(f"the DNS lookup of {origin.host} timed out") from None
    except (OSError, UnicodeError) as error:
        raise lookup_failure(origin.host, error) from error
    finally:
        lookup.cancel()


def _start(work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
    """A task whose failure asyncio does not log if nobody waits for it any more."""
    task = asyncio.create_task(work)
    task.add_done_callback(lambda _: task.cancelled() or task.exception())
    return task
