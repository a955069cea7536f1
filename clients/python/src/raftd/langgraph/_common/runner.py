"""Carries out steps, blocking or awaited, whichever kind the client is of."""

import asyncio
import time
import weakref
from concurrent.futures import ThreadPoolExecutor
from contextvars import copy_context
from functools import cache, partial
from os import getpid
from typing import Any, TypeVar

from ... import AsyncClient, Client, Lease
from ..._core.cluster import Cluster
from ..._core.failover import Wait
from ..._core.transport import Transport
from ..._http.lanes import LIMITS, Lane
from ..._http.messages import Call
from .capacity import explained
from .steps import Steps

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
        answer: object = None
        while True:
            try:
                step = steps.throw(answer) if isinstance(answer, Exception) else steps.send(answer)
            except StopIteration as end:
                result: T = end.value
                return result
            answer = None
            try:
                if isinstance(step, Call):
                    answer = self._blocking.call(step, lease if step.request.is_write else None)
                elif isinstance(step, Wait):
                    time.sleep(step.seconds)
                else:
                    step.run(partial(self.run, lease=lease))
            except Exception as error:
                answer = explained(error, step.request) if isinstance(step, Call) else error

    async def arun(self, steps: Steps[T], lease: Lease | str | None = None) -> T:
        """The same, awaited."""
        answer: object = None
        while True:
            fingerprint = await self._blocking_fingerprint()
            try:
                with self.cluster.access.knowing(fingerprint):
                    step = steps.throw(answer) if isinstance(answer, Exception) else steps.send(answer)
            except StopIteration as end:
                result: T = end.value
                return result
            answer = None
            try:
                if isinstance(step, Call):
                    answer = await self._call(step, lease if step.request.is_write else None)
                elif isinstance(step, Wait):
                    await asyncio.sleep(step.seconds)
                else:
                    await step.arun(partial(self.arun, lease=lease))
            except Exception as error:
                answer = explained(error, step.request) if isinstance(step, Call) else error

    async def _blocking_fingerprint(self) -> bytes | None:
        """The token function of a blocking client need not work in an event loop."""
        access = self.cluster.access
        if isinstance(self._client, AsyncClient) or not access.has_function:
            return None
        return await asyncio.wrap_future(_threads(getpid()).submit(copy_context().run, lambda: access.fingerprint))

    async def _call(self, call: Call[Any], lease: Lease | str | None) -> object:
        if isinstance(self._client, AsyncClient):
            return await self._client._transport.call(call, lease)
        sent = _threads(getpid()).submit(copy_context().run, self._blocking.call, call, lease)
        return await asyncio.wrap_future(sent)


@cache
def _threads(process: int) -> ThreadPoolExecutor:
    """The threads of a process. Those of the event loop may all be busy with nodes that wait for a checkpoint."""
    return ThreadPoolExecutor(THREADS, thread_name_prefix="raftd")
