"""A job queue: its producers, workers and operators."""

import asyncio
import json
from collections.abc import AsyncIterator
from contextlib import suppress
from datetime import UTC, datetime
from math import inf
from typing import Any

from .._base.errors import Conflict, NotFound
from .._core.arguments import check
from .._core.claims import Claim
from .._core.transport_async import AsyncTransport
from .._http.messages import Call, Page, new_key, paged, query, segment
from .._kv.keys import if_match
from .._replies.job_keys import Layout, NewJob
from .._replies.queued import QueuedReply
from .job import QueueStats
from .requests import Routes
from .worker_async import TICK_SECONDS, Handler, StopEvent, Worker


class AsyncFailedJob:
    """A job that was set aside. It stays until it is retried, deleted, or replaced by a new job with its id."""

    def __init__(self, queue: "AsyncQueue", members: dict[str, Any]):
        self._queue = queue
        self._condition = if_match(members["revision"])
        self.id: str = members["id"]
        self.data: Any = members.get("data")
        """None if the job cannot be decoded."""
        self.reason: str = members.get("reason", "")
        self.attempts: int = members["failures"] + members["deaths"]
        self.failed_at: datetime = datetime.fromtimestamp(members["time"] / 1000, UTC)

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.id!r}, reason={self.reason!r})"

    async def retry(self) -> bool:
        """Queues it again, with all its attempts. Returns False if it was retried, deleted or replaced meanwhile."""
        return bool((await self._queue._call("POST", f"/jobs/{segment(self.id)}/retry", self._condition))["retried"])

    async def delete(self) -> bool:
        """Returns False if it was retried, deleted or replaced meanwhile."""
        return bool((await self._queue._call("DELETE", f"/jobs/{segment(self.id)}", self._condition))["cancelled"])


class AsyncQueue:
    """Jobs that workers run at least once, roughly oldest first. A job can run again after a crash."""

    def __init__(self, transport: AsyncTransport, name: str):
        self._transport = transport
        self._layout = Layout(name)
        self._routes = Routes(name)
        self.name = name

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.name!r})"

    async def add(
        self,
        data: Any,
        *,
        id: str | None = None,
        delay: float = 0.0,
        replace: bool = False,
        lease: Claim | str | None = None,
    ) -> bool:
        """Queues a job with JSON `data`, which is due after `delay` seconds. `id` is random by default. Returns False,
        and stores nothing, if a job with this id is waiting, delayed or running. With `replace`, the new job takes its
        place instead, and starts after a running attempt has ended."""
        encoded = self.job(data, id=id, delay=delay)._data
        options = json.dumps({"id": id or new_key(), "delay": float(delay), "replace": replace})
        call = self._routes.call("POST", "/jobs", f'{{"jobs":[{options[:-1]},"data":{encoded}}}]}}')
        return bool((await self._transport.call(call, lease))["added"][0])

    def job(self, data: Any, *, id: str | None = None, delay: float = 0.0) -> NewJob:
        """Describes a job that a reply queues in the write that starts it. `id` is the reply's `name` by default, which
        begins with that of its conversation. The job replaces another with its id."""
        return NewJob(self._layout, data, id, delay)

    async def work(
        self,
        handler: Handler,
        *,
        concurrency: int = 16,
        attempts: int = 10,
        timeout: float | None = None,
        lease_ttl: float = 10.0,
        backoff: float = 1.0,
        grace: float = 8.0,
        stop: StopEvent | None = None,
        until_empty: bool = False,
    ) -> None:
        """Calls `handler(job)` for up to `concurrency` jobs at a time: AsyncClient in tasks, and Client in threads.

        A job is done when its handler returns or raises ReplyEnded. After another exception, or `timeout` seconds, it
        is retried in `backoff` seconds, which double each time. It is set aside after `attempts` failures, or at once
        after ReplyError. If this worker dies, others take its jobs after `lease_ttl` seconds.

        It runs until it is cancelled or interrupted by Ctrl-C, the event `stop` is set, or, with `until_empty`, no job
        is waiting, delayed or running. Its jobs then get `grace` seconds to finish, and the rest are handed back. It
        outlasts outages, but raises if the cluster rejects its token or settings at the start."""
        check(handler=handler, concurrency=concurrency, attempts=attempts, writer_lease_ttl=lease_ttl)
        check(backoff=backoff, grace=grace, timeout=(timeout := inf if timeout is None else timeout))
        if not (min(concurrency, attempts) >= 1 and lease_ttl >= 1 and backoff >= 0 and grace >= 0 and timeout > 0):
            raise ValueError("concurrency, attempts and lease_ttl must be >= 1, backoff and grace >= 0, timeout > 0")
        if stop is not None and not hasattr(stop, "is_set"):
            raise TypeError(f"stop must be an Event, or None, not {type(stop).__name__}")
        terms = {"concurrency": int(concurrency), "attempts": int(attempts), "lease_ttl": float(lease_ttl)}
        terms["backoff"] = min(float(backoff), 3600.0)
        await Worker(self._transport, self._routes, handler, terms, timeout, until_empty, stop).work(grace)

    async def stats(self) -> QueueStats:
        """Counts the jobs by state."""
        stats = await self._call("GET", "")
        return QueueStats(*map(stats.get, ["waiting", "delayed", "running", "failed", "workers", "oldest_wait"]))

    async def failed(self, prefix: str = "") -> AsyncIterator[AsyncFailedJob]:
        """Iterates over the jobs that were set aside and whose id has this prefix."""
        check(job_prefix=prefix)
        async for job in self._transport.items(self._page({"state": "failed", "prefix": prefix, "data": "true"})):
            yield AsyncFailedJob(self, job)

    async def cancel(self, id: str) -> bool:
        """Deletes the job with exactly this id, in any state, and stops its reply. A running job loses its lease, but
        its handler is not waited for. Returns False if there is no such job."""
        if not isinstance(id, str) or not id:
            raise ValueError("id must be a str that is not empty")
        with suppress(NotFound):
            job = await self._call("GET", route := f"/jobs/{segment(id)}")
            if (is_cancelled := (await self._call("DELETE", route))["cancelled"]) and "reply" in job:
                await self._transport.run(QueuedReply(self._transport.cluster, self.name, job).cancel())
            return bool(is_cancelled)
        return False

    async def remove(self, prefix: str, *, wait: float = 60.0) -> int:
        """Deletes the jobs whose id has this prefix, which must not be empty, and returns their number. Running jobs
        lose their leases. It waits for their handlers, and raises Conflict if one still runs after `wait` seconds."""
        check(job_prefix=prefix, wait=wait)
        if not prefix:
            raise ValueError("prefix must not be empty")
        running = self._page({"state": "running", "prefix": prefix})
        deadline, count = self._transport.cluster.clock() + wait, 0
        while True:
            result = await self._call("DELETE", "/jobs" + query(prefix=prefix))
            count += int(result["cancelled"])
            ids = [job["id"] async for job in self._transport.items(running) if "cancelled" in job]
            if not (result["more"] or ids):
                return count
            if not result["more"] and self._transport.cluster.clock() >= deadline:
                problem = f"the jobs are removed, but the handler of {ids[0]!r} is still running"
                raise Conflict(f"queue {self.name}: {problem}. Call remove again, or stop its worker.")
            await asyncio.sleep(0 if result["more"] else TICK_SECONDS)

    async def _call(self, method: str, route: str, headers: dict[str, str] | None = None) -> Any:
        return await self._transport.call(self._routes.call(method, route, "", headers))

    def _page(self, filters: dict[str, str], after: str | None = None) -> Call[Page[dict[str, Any]]]:
        request = self._routes.call("GET", "/jobs" + query(**filters, start_after=after)).request
        return paged(request, "jobs", dict, lambda cursor: self._page(filters, cursor))
