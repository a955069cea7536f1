"""Runs operations, blocking or awaited, with either kind of client."""

import asyncio
import weakref
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor
from contextvars import copy_context
from dataclasses import dataclass
from functools import cache, partial
from os import getpid
from typing import Any, TypeVar

from ... import AsyncClient, Claim, Client, Lease
from ..._core.access import Access
from ..._core.cluster import Cluster
from ..._core.executor import Executor
from ..._core.executor_async import AsyncExecutor
from ..._core.steps import Step, Steps
from ..._core.transport import Transport
from ..._http.lanes import LIMITS, Lane
from ..._http.messages import Call
from .capacity import explaining

T = TypeVar("T")

THREADS = int(sum(LIMITS[lane] for lane in (Lane.CALL, Lane.SMALL_UPLOAD, Lane.UPLOAD, Lane.DOWNLOAD)))
"""For awaited calls with a blocking client: as many as its pool has in flight."""


class Runner:
    """The way to the cluster. Blocking calls never use an event loop, so they also work inside of one."""

    def __init__(self, client: Client | AsyncClient):
        self._client = client
        if isinstance(client, AsyncClient):
            self._blocking = Transport(client._transport.cluster)
            weakref.finalize(self, self._blocking.close)
        elif isinstance(client, Client):
            self._blocking = client._transport
        else:
            raise TypeError(
                f"the first argument must be a raftd.Client or a raftd.AsyncClient, not {type(client).__name__}"
            )

    @property
    def client(self) -> Client | AsyncClient:
        return self._client

    @property
    def cluster(self) -> Cluster:
        return self._client._transport.cluster

    @property
    def is_closed(self) -> bool:
        return self._client._transport.pools.is_closed

    def run(self, steps: Steps[T], lease: Lease | str | None = None) -> T:
        """The result of the steps. Each of their writes depends on the lease."""
        if self.is_closed:
            self._blocking.close()
        return _Blocking(self._blocking, lease).run(steps)

    async def arun(self, steps: Steps[T], lease: Lease | str | None = None) -> T:
        """The same, awaited."""
        if isinstance(self._client, AsyncClient):
            return await _Awaited(self._client._transport.call, lease).run(steps)
        call = partial(_in_thread, self._blocking.call)
        if not (access := self.cluster.access).has_function:
            return await _Awaited(call, lease).run(steps)
        # The token function of a blocking client need not work in an event loop.
        with access.knowing(await _in_thread(access.read_fingerprint)):
            return await _Fingerprinting(call, lease, access).run(steps)


@dataclass
class _Blocking(Executor):
    transport: Transport
    lease: Lease | str | None

    def call(self, call: Call[T], lease: Claim | str | None = None) -> T:
        with explaining(call.request):
            return self.transport.call(call, (lease or self.lease) if call.request.is_write else None)


@dataclass
class _Awaited(AsyncExecutor):
    send: Callable[[Call[Any], Claim | str | None], Awaitable[Any]]
    lease: Lease | str | None

    async def call(self, call: Call[T], lease: Claim | str | None = None) -> T:
        with explaining(call.request):
            result: T = await self.send(call, (lease or self.lease) if call.request.is_write else None)
            return result


@dataclass
class _Fingerprinting(_Awaited):
    """Reads the token's fingerprint in a thread after each step."""

    access: Access

    async def execute(self, step: Step) -> Any:
        try:
            outcome = await super().execute(step)
        except Exception:
            self.access.know(await _in_thread(self.access.read_fingerprint))
            raise
        self.access.know(await _in_thread(self.access.read_fingerprint))
        return outcome


def _in_thread(function: Callable[..., T], *arguments: object) -> Awaitable[T]:
    return asyncio.wrap_future(_threads(getpid()).submit(copy_context().run, function, *arguments))


@cache
def _threads(process: int) -> ThreadPoolExecutor:
    """The threads of a process. Those of the event loop may all be busy with nodes that wait for a checkpoint."""
    return ThreadPoolExecutor(THREADS, thread_name_prefix="raftd")
