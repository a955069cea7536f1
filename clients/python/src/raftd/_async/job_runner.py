"""One job in a worker: its claim, its handler and its outcome."""

import logging
from collections import defaultdict
from collections.abc import Awaitable, Callable
from inspect import isawaitable
from os import getpid
from threading import Lock
from typing import NamedTuple

from .._attempts import Wait
from .._errors import LeaseLost, RaftdError, Unavailable
from .._jobs import outcomes
from .._jobs.job import Job
from .._jobs.layout import Entry, object_of, reply_of
from .._jobs.outcomes import Complete, Outcome, SetAside, Settings
from .._jobs.scheduler import Run, Scheduler, pause_after_lost_claim
from .._keys import KeyValue
from .._lease import Lease
from .._operations.jobs import Jobs
from .._replies import Postponed
from .lease_pool import LeasePool
from .tasks import Interrupter, Monitor, let_others_run
from .transport import AsyncTransport

TICK_SECONDS = 0.1
RETRY_SECONDS = 0.5

Handler = Callable[[Job], Awaitable[object]]
log = logging.getLogger("raftd")
_isolation: defaultdict[int, Lock] = defaultdict(Lock)
"""By process. A fatal job of one queue must not kill a job that runs alone in the worker of another."""


class Context(NamedTuple):
    """What the runners of a worker share."""

    transport: AsyncTransport
    jobs: Jobs
    leases: LeasePool
    scheduler: Scheduler
    monitor: Monitor
    """Guards the scheduler."""
    settings: Settings
    handler: Handler


class JobRunner:
    def __init__(self, context: Context, run: Run):
        self._context = context
        self._run = run
        self._lease: Lease | None = None
        self._interrupter = Interrupter()
        self._is_handed_back = False
        self.exit: BaseException | None = None
        """A SystemExit or KeyboardInterrupt from the handler."""

    def check_lease(self) -> None:
        if self._lease and self._lease.lost:
            self._interrupter.interrupt()

    def hand_back(self) -> None:
        self._is_handed_back = True
        if self._lease:
            self._lease._lose(LeaseLost(f"job {self._run.entry.id}: its worker is stopping. Stop the work."))
        self._interrupter.interrupt()

    async def run(self) -> None:
        """If it fails after the claim, the scheduler hands the job back."""
        leases = self._context.leases
        is_reusable = False
        try:
            lease, claimed = await self._claim()
            is_reusable = claimed is None or await self._run_claimed(*claimed, lease)
        finally:
            if self._lease and is_reusable:
                leases.give_back(self._lease)
            elif self._lease:
                leases.drop(self._lease)

    async def _claim(self) -> tuple[Lease, tuple[Entry, KeyValue | None] | None]:
        context = self._context
        clock = context.transport.cluster.clock
        claimed = None
        try:
            self._lease = lease = await context.leases.take(self._run.entry.progress.token)
            asked_at = clock()
            claimed = await context.transport.run(context.jobs.claim(self._run.slot, self._run.entry, lease))
            if claimed is None:
                await context.transport.execute(Wait(pause_after_lost_claim(clock() - asked_at)))
            return lease, claimed
        finally:
            with context.monitor:
                context.scheduler.end_write(self._run.slot.key, claimed[0].revision if claimed else 0)

    async def _run_claimed(self, entry: Entry, record: KeyValue | None, lease: Lease) -> bool:
        """Returns whether the lease can serve another job."""
        members = object_of(record.value) if record else {}
        if record is None or "data" not in members:
            await self._settle(entry, record, outcomes.undecodable(entry.progress), lease)
            return False
        reply = reply_of(members)
        attempt = entry.progress.failures + entry.progress.deaths + 1
        job = Job(entry.id, members["data"], attempt, reply.id if reply else None, lease)
        if outcomes.needs_isolation(entry.progress):
            entry, outcome = await self._attempt_alone(entry, job, lease)
        else:
            outcome = await self._attempt(entry, job, lease)
        is_reusable = job._reclaim_lease()
        if isinstance(outcome, Complete) and await self._complete(entry, record, lease, is_reusable):
            return is_reusable
        await self._settle(entry, record, outcome, lease)
        return False

    async def _attempt_alone(self, entry: Entry, job: Job, lease: Lease) -> tuple[Entry, Outcome]:
        context = self._context
        lock = _isolation[getpid()]
        while not (context.scheduler.is_stopping or lease.lost):
            if len(context.scheduler.runs) > 1 or not lock.acquire(blocking=False):
                await context.transport.execute(Wait(TICK_SECONDS))
                continue
            try:
                if marked := await context.transport.run(context.jobs.mark_alone(entry)):
                    return marked, await self._attempt(marked, job, lease)
                break
            finally:
                lock.release()
        return entry, outcomes.handed_back(entry.progress)

    async def _attempt(self, entry: Entry, job: Job, lease: Lease) -> Outcome:
        context = self._context
        if context.scheduler.is_stopping or lease.lost:
            return outcomes.handed_back(entry.progress)
        error = await self._call_handler(job)
        # When a program ends, asyncio cancels the handlers together with the worker.
        if error is not None and not isinstance(error, Exception) and self.exit is None:
            await let_others_run()
            self._is_handed_back |= context.scheduler.is_stopping
        if self._is_handed_back or (lease.lost and isinstance(lease._reason, Unavailable)):
            return outcomes.handed_back(entry.progress)
        if lease.lost:
            log.warning("job %s: its lease was lost during attempt %d.", job.id, job.attempt)
            return outcomes.after_death(entry.progress, context.settings)
        outcome = outcomes.after_handler(entry.progress, error, context.settings)
        if not isinstance(outcome, Complete) and not isinstance(error, Postponed):
            action = "is set aside" if isinstance(outcome, SetAside) else "will be retried"
            log.warning("job %s: attempt %d has failed, and the job %s.", job.id, job.attempt, action, exc_info=error)
        return outcome

    async def _call_handler(self, job: Job) -> BaseException | None:
        try:
            async with self._interrupter.scope():
                if isawaitable(await self._context.handler(job)):
                    raise TypeError("the handler returned an awaitable. Await it, in a handler of AsyncClient's queue.")
        except GeneratorExit:
            raise
        except BaseException as error:
            if isinstance(error, SystemExit | KeyboardInterrupt):
                self.exit = error
            return error
        return None

    async def _complete(self, entry: Entry, record: KeyValue, lease: Lease, keeps_lease: bool) -> bool:
        context, slot = self._context, self._run.slot.key
        with context.monitor:
            freed = slot if context.scheduler.is_accepting else None
            if freed:
                context.scheduler.begin_write(freed)
        revision = 0
        try:
            ending = None if keeps_lease or not lease.is_held else lease.ending
            revision = await context.transport.run(context.jobs.complete(entry, record, freed, ending))
        except RaftdError:
            pass  # `_settle` retries it, and reports the error.
        finally:
            if freed:
                with context.monitor:
                    context.scheduler.end_write(freed, revision)
        return revision > 0

    async def _settle(self, entry: Entry, record: KeyValue | None, outcome: Outcome, lease: Lease) -> None:
        """Outlasts an outage, so that a completed job does not run again."""
        context = self._context
        lease._lose(LeaseLost(f"job {entry.id}: its attempt has ended. Stop the work."))
        while True:
            try:
                return await context.transport.run(context.jobs.settle(entry, record, outcome))
            except RaftdError as error:
                if self._is_handed_back:
                    raise
                log.warning("job %s: cannot store its outcome, and will retry: %s", entry.id, error)
            await context.transport.execute(Wait(RETRY_SECONDS))
