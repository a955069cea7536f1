# Made of ../_async/queue.py by scripts/lib/sync_client.py: edit that.

"""A job queue: its producers, workers and operators."""

from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Any

from .. import _keys as keys
from .._arguments import check
from .._jobs.job import QueueStats
from .._jobs.layout import Layout, NewJob, Progress, object_of
from .._jobs.outcomes import Settings
from .._keys import KeyValue
from .._lease import Claim
from .._messages import new_key
from .._operations.jobs import Jobs
from .job_runner import Handler
from .transport import Transport
from .worker import StopEvent, Worker


class FailedJob:
    """A job that was set aside. It stays until it is retried, deleted, or replaced by a new job with its id."""

    def __init__(self, queue: "Queue", id: str, entry: KeyValue, record: KeyValue):
        progress = Progress.decode(entry.value)
        self._queue = queue
        self._revision = entry.revision
        self._token = progress.token
        self.id = id
        self.data: Any = object_of(record.value).get("data")
        """None if the job cannot be decoded."""
        self.reason: str = progress.reason
        self.attempts: int = progress.failures + progress.deaths
        self.failed_at: datetime = datetime.fromtimestamp(progress.time / 1e6, UTC)

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.id!r}, reason={self.reason!r})"

    def retry(self) -> bool:
        """Queues it again, with all its attempts. Returns False if it was retried, deleted or replaced meanwhile."""
        return self._queue._transport.run(self._queue._jobs.resolve(self.id, self._revision, self._token, True))

    def delete(self) -> bool:
        """Returns False if it was retried, deleted or replaced meanwhile."""
        return self._queue._transport.run(self._queue._jobs.resolve(self.id, self._revision, self._token, False))


class Queue:
    """Jobs that workers run at least once, roughly oldest first. A job can run again after a crash."""

    def __init__(self, transport: Transport, name: str):
        self._transport = transport
        self._layout = Layout(name)
        self._jobs = Jobs(transport.cluster, self._layout)
        self.name = name

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.name!r})"

    def add(self, data: Any, *, id: str | None = None, delay: float = 0.0, lease: Claim | str | None = None) -> bool:
        """Queues a job with JSON `data`, which is due after `delay` seconds. `id` is random by default. Returns False,
        and stores nothing, if a job with this id is waiting, delayed or running."""
        check(lease=lease)
        job = NewJob(self._layout, data, id, delay)
        return self._transport.run(self._jobs.add(job, id or new_key(), lease))

    def job(self, data: Any, *, id: str | None = None, delay: float = 0.0) -> NewJob:
        """Describes a job that a reply queues in the write that starts it. `id` is the reply's `name` by default, which
        begins with that of its conversation. The job replaces another with its id."""
        return NewJob(self._layout, data, id, delay)

    def work(
        self,
        handler: Handler,
        *,
        concurrency: int = 16,
        attempts: int = 5,
        lease_ttl: float = 10.0,
        backoff: float = 1.0,
        grace: float = 8.0,
        stop: StopEvent | None = None,
    ) -> None:
        """Calls `handler(job)` for up to `concurrency` jobs at a time: AsyncClient in tasks, and Client in threads.

        A job is done when its handler returns or raises ReplyEnded. After another exception it is retried in `backoff`
        seconds, which double each time. It is set aside after `attempts` failures, or at once after ReplyError. If this
        worker dies, others take its jobs after `lease_ttl` seconds.

        It runs until it is cancelled, is interrupted by Ctrl-C, or the event `stop` is set. Its jobs then get `grace`
        seconds to finish, and the rest are handed back. It outlasts outages, but raises if the cluster rejects its
        token or settings at the start."""
        check(handler=handler)
        if stop is not None and not hasattr(stop, "is_set"):
            raise TypeError(f"stop must be an Event, or None, not {type(stop).__name__}")
        settings = Settings(concurrency, attempts, lease_ttl, backoff, grace)
        Worker(self._transport, self._layout, handler, settings).work(stop)

    def stats(self) -> QueueStats:
        """Counts the jobs, with one request for each 1,000."""
        return self._transport.run(self._jobs.stats())

    def failed(self, prefix: str = "") -> Iterator[FailedJob]:
        """Iterates over the jobs that were set aside and whose id has this prefix."""
        check(job_prefix=prefix)
        for entry in self._transport.items(keys.page(self._layout.failed + prefix, 100)):
            id = entry.key[len(self._layout.failed) :]
            if record := self._transport.call(keys.get(self._layout.jobs + id)):
                yield FailedJob(self, id, entry, record)

    def remove(self, prefix: str, *, wait: float = 60.0) -> int:
        """Deletes the jobs whose id has this prefix, which must not be empty, and returns their number. Running jobs
        lose their leases, and it waits for their handlers to end. Raises Conflict if one still runs after `wait`
        seconds."""
        check(job_prefix=prefix, wait=wait)
        if not prefix:
            raise ValueError("prefix must not be empty")
        return self._transport.run(self._jobs.remove(prefix, wait))
