"""Background work, blocking work and cancellation with asyncio."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine
from contextlib import asynccontextmanager, nullcontext, suppress
from typing import Any, TypeVar

import anyio

T = TypeVar("T")

_kept: set[asyncio.Task[Any]] = set()
"""An event loop keeps no task alive."""

run_blocking = asyncio.to_thread
"""For work on files, which must not hold up the event loop."""


class Monitor(nullcontext[None]):
    """The counterpart of `threading.Condition`. Tasks need no lock."""

    def __init__(self) -> None:
        super().__init__()
        self._changed = asyncio.Event()

    def notify_all(self) -> None:
        self._changed.set()
        self._changed.clear()

    async def wait_for(self, predicate: Callable[[], object], timeout: float | None = None) -> None:
        with suppress(TimeoutError):
            async with asyncio.timeout(timeout):
                while not predicate():
                    await self._changed.wait()


class Interrupter:
    """Cancels the blocks that are in its `scope`. Their tasks continue after the block."""

    def __init__(self) -> None:
        self._scopes: set[asyncio.Timeout] = set()

    @asynccontextmanager
    async def scope(self) -> AsyncIterator[None]:
        async with time_limit(None) as scope:
            self._scopes.add(scope)
            try:
                yield
            finally:
                self._scopes.discard(scope)

    def interrupt(self) -> None:
        while self._scopes:
            self._scopes.pop().reschedule(0.0)


class Background:
    """Work that nobody waits for. Keep a reference to it until it is done or cancelled."""

    def __init__(self, work: Callable[[], Coroutine[Any, Any, None]], name: str):
        self._task = asyncio.create_task(work(), name=name)

    @property
    def is_done(self) -> bool:
        return self._task.done()

    def cancel(self) -> None:
        if self._task.cancel():
            _kept.add(self._task)
            self._task.add_done_callback(_kept.discard)


def shielded() -> anyio.CancelScope:
    """Within a cancelled scope of anyio, as in Starlette, every wait would be cancelled again."""
    return anyio.CancelScope(shield=True)


def in_background(ending: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
    task = asyncio.create_task(ending)
    _kept.add(task)
    task.add_done_callback(_kept.discard)
    return task


async def despite_cancellation(ending: Coroutine[Any, Any, T]) -> T:
    """Raises a cancellation only after `ending`, since the caller may close the client or the event loop next."""
    task = in_background(ending)
    cancellation = None
    with shielded():
        while not task.done():
            try:
                await asyncio.wait([task])
            except asyncio.CancelledError as error:
                cancellation = error
    if cancellation is not None:
        raise cancellation from (None if task.cancelled() else task.exception())
    return task.result()


async def run_to_end(work: Callable[[], Awaitable[None]]) -> None:
    """A cancellation is raised only afterwards."""
    await despite_cancellation(_awaiting(work))


async def _awaiting(work: Callable[[], Awaitable[None]]) -> None:
    await work()


class CallOrder(asyncio.Lock):
    """Concurrent calls enter it in the order in which they were made."""


async def let_others_run() -> None:
    await asyncio.sleep(0)


@asynccontextmanager
async def running(work: Callable[[], Coroutine[Any, Any, None]], name: str) -> AsyncIterator[None]:
    """Runs `work` during the block, and cancels it at the end."""
    task = in_background(work())
    task.set_name(name)
    try:
        yield
    finally:
        if task.cancel():
            await despite_cancellation(asyncio.wait([task]))


running_if_cancellable = running


@asynccontextmanager
async def time_limit(seconds: float | None) -> AsyncIterator[asyncio.Timeout]:
    """Cancels the block after so many seconds. The task continues after it."""
    scope = asyncio.timeout(seconds)
    try:
        async with scope:
            yield scope
    except TimeoutError:
        if not scope.expired():
            raise
