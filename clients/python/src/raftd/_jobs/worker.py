# Generated from worker_async.py by scripts/lib/sync_client.py: edit that.

"""A worker of a job queue. It claims jobs, runs them, and reports their outcomes with a later claim."""

import logging
import sys
import time
from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from functools import partial
from inspect import isasyncgen, isawaitable, isgenerator
from math import inf
from os import getpid
from typing import Any, NamedTuple, Protocol

from .._base.errors import Forbidden, InvalidRequest, LeaseLost, RaftdError, Unauthorized, Unavailable, WrongAddress
from .._base.tasks import Background, Monitor, let_others_run, run_to_end
from .._core.claims import Lease
from .._core.steps import Steps
from .._core.transport import Transport
from .._http.messages import new_key
from .._leases.holding import guarded
from .._leases.requests import MAX_RENEWED, renew_all, this_process
from .._replies.layout import Postponed, public_reason
from .._replies.queued import QueuedReply
from . import outcomes
from .job import Job, JobLease
from .requests import Routes

TICK_SECONDS = 0.1
CLEANUP_SECONDS = 1.0
MAX_BATCH = 200
ENDED = LeaseLost("the job's attempt has ended. Wait for its background work in the handler.")
Handler = Callable[[Job], object]
_isolated: dict[int, "Attempt"] = {}  # By process. A fatal job of one queue must not kill another's that runs alone.


class StopEvent(Protocol):
    def is_set(self) -> bool: ...


@dataclass(eq=False, repr=False)
class Attempt:
    job: dict[str, Any]
    lease: Lease
    guard: AbstractContextManager[None]
    task: Background = field(init=False)
    is_cancellable: bool = False
    is_cancelled: bool = False
    deadline: float = inf  # Of the time limit, and after an interruption, of the handler's cleanup.
    outcome: outcomes.Outcome | None = None  # Of an interruption, whatever the handler does afterwards.
    public_reason: str = outcomes.UNDECODABLE["reason"]  # Until the handler fails.


class Claim(NamedTuple):
    slots: int
    reports: list[tuple[Attempt, outcomes.Outcome]]
    sent_at: float
    key: str


@dataclass
class Worker:
    transport: Transport
    queue: Routes
    handler: Handler
    terms: dict[str, Any]  # The settings that each claim sends.
    timeout: float
    until_empty: bool
    stop: StopEvent | None

    def __post_init__(self) -> None:
        self.terms["worker"] = f"{this_process()[-100:]}-{new_key()[:8]}"
        self._clock = self.transport.cluster.clock
        self._monitor = Monitor()
        self._held: set[Attempt] = set()  # Until the cluster has their outcomes.
        self._running: set[Attempt] = set()
        self._alone: Attempt | None = None
        self._reports: list[tuple[Attempt, outcomes.Outcome]] = []
        self._claims: dict[int, Claim] = {}  # By lane. Each is retried unchanged until it has a response.
        self._reply_updates: list[Steps[None]] = []
        self._tasks: dict[str, Background] = {}
        self._renew_at = self._paused_until = self._awake_at = -inf
        self._has_backlog = self._has_worked = self._is_stopping = self._is_closed = False
        self._last_problem = ""
        self._failure: BaseException | None = None

    def work(self, grace: float) -> None:
        try:
            self._supervise(self._should_stop, inf)
        finally:
            self._is_stopping = True
            run_to_end(partial(self._shut_down, grace))
        if self._failure:
            raise self._failure

    def _should_stop(self) -> object:
        return self._is_stopping or self._failure or (self.stop and self.stop.is_set())

    def _shut_down(self, grace: float) -> None:
        def is_settled() -> bool:
            return not (self._held or self._claims or self._reply_updates) or isinstance(self._failure, Exception)

        try:
            self._supervise(lambda: not self._running, grace)
            for attempt in list(self._running):
                self._interrupt(attempt, "its worker is stopping", outcomes.RELEASE)
            self._supervise(is_settled, CLEANUP_SECONDS + self.transport.cluster.timeout)
        finally:
            with self._monitor:
                self._is_closed = True
                self._monitor.notify_all()
                for task in self._tasks.values():
                    task.cancel()
                for attempt in list(self._held):
                    self._forget(attempt)

    def _supervise(self, is_done: Callable[[], object], seconds: float) -> None:
        """Enforces the time limits and the leases, and starts the background work, also after it has failed."""
        end = self._clock() + seconds
        while not is_done() and (now := self._clock()) < end:
            with self._monitor:
                for attempt in list(self._running):
                    if now >= attempt.deadline and attempt.outcome:
                        self._finish(attempt, attempt.outcome)
                    elif now >= attempt.deadline:
                        error = TimeoutError(f"the attempt exceeded its time limit of {self.timeout:g} s")
                        self._interrupt(attempt, str(error), self._failed(attempt, error))
                    elif attempt.lease.lost:
                        self._interrupt(attempt, "its lease is lost")
                for lane in range(2):
                    self._start(f"claims {lane}", partial(self._serve, lane), True)
                self._start("renew", self._renew, self._held and now >= self._renew_at)
                self._start("replies", self._update_replies, self._reply_updates)
                self._monitor.notify_all()
            time.sleep(TICK_SECONDS / 10 if self._is_stopping else TICK_SECONDS)

    def _start(self, name: str, work: Callable[[], None], is_needed: object) -> None:
        if is_needed and (name not in self._tasks or self._tasks[name].is_done):
            self._tasks[name] = Background(partial(self._logging_errors, work), f"queue {self.queue.name}: {name}")

    def _logging_errors(self, work: Callable[[], None]) -> None:
        """Once the cluster has accepted this worker, it outlasts errors such as an expired token."""
        try:
            work()
        except Exception as error:
            is_rejected = isinstance(error, Unauthorized | Forbidden | WrongAddress | InvalidRequest)
            if not isinstance(error, RaftdError) or (is_rejected and not self._has_worked):
                self._failure = self._failure or error
            if str(error) != self._last_problem and not self._is_closed:
                self._warn(f"the worker {'is stopping' if self._failure else 'will retry'}: {str(error)!r}")
            self._last_problem = str(error)

    def _warn(self, message: str, error: BaseException | None = None) -> None:
        logging.getLogger("raftd").warning("queue %r: %s", self.queue.name, message, exc_info=error)

    def _free_slots(self) -> int:
        now = self._clock()
        if self._held and now > self._awake_at + self.terms["lease_ttl"] / 2:
            # The process has stalled. It may yet complete its jobs, so it must not claim them again.
            self._paused_until = now + CLEANUP_SECONDS
        self._awake_at = now
        if self._alone or now < self._paused_until or self._should_stop():
            return 0
        return int(self.terms["concurrency"] - len(self._running) - sum(each.slots for each in self._claims.values()))

    def _serve(self, lane: int) -> None:
        """There are two lanes, so that an outcome need not wait for the claim in flight. Lane 0 also waits for jobs."""

        def has_work() -> object:
            may_claim = self._free_slots() and (self._has_backlog or (lane == 0 and not self._claims))
            return may_claim or self._reports or self._is_closed

        while not self._is_closed:
            if claim := self._claims.get(lane):
                members = [outcome | {"id": a.job["id"], "token": a.lease.token} for a, outcome in claim.reports]
                call = self.queue.claim(self.terms | {"count": claim.slots, "outcomes": members})
                self._receive(lane, self.transport.call(call, key=claim.key))
            with self._monitor:
                self._monitor.wait_for(has_work)
            if self._has_backlog or self._reports or (lane == 0 and not self._is_closed and self._wait()):
                with self._monitor:
                    count = min(self._free_slots(), MAX_BATCH)
                    if count or self._reports:
                        self._claims[lane] = Claim(count, self._reports[:MAX_BATCH], self._clock(), new_key())
                        del self._reports[:MAX_BATCH]

    def _wait(self) -> bool:
        """Returns whether a job is due. It writes nothing."""
        if self.until_empty and not self._held:
            stats = self.transport.call(self.queue.call("GET", ""))
            self._is_stopping |= not (stats["waiting"] or stats["delayed"] or stats["running"])
        wait = TICK_SECONDS if self.until_empty else self.transport.cluster.longest_wait
        response = self.transport.call(self.queue.claim(self.terms | {"count": 0, "wait": wait}))
        if "error" in response:
            time.sleep(10 * TICK_SECONDS)
            raise Unavailable(response["error"])
        self._has_worked, self._last_problem = True, ""
        return bool(response["due"])

    def _receive(self, lane: int, response: dict[str, Any]) -> None:
        with self._monitor:
            claim = self._claims[lane]
            self._has_backlog = len(response["jobs"]) == claim.slots if claim.slots else self._has_backlog
            for (attempt, outcome), state in zip(claim.reports, response["outcomes"], strict=True):
                if state == "failed" or (state, outcome["result"]) == ("waiting", "error"):
                    self._announce(attempt.job, attempt.public_reason if state == "failed" else None)
                if outcome is not outcomes.STOPPING:
                    self._forget(attempt)
            for job in response["failed"]:
                self._announce(job, job["reason"])
            for job in response["jobs"]:
                lease = Lease(**job["lease"], ttl=self.terms["lease_ttl"], asked_at=claim.sent_at, clock=self._clock)
                self._held.add(attempt := Attempt(job, lease, guarded(self.transport, lease)))
                attempt.guard.__enter__()
                self._running.add(attempt)
                self._alone = attempt if job["alone"] else self._alone
                attempt.task = Background(partial(self._run, attempt), f"job {job['id']}")
            del self._claims[lane]
            self._monitor.notify_all()

    def _announce(self, job: dict[str, Any], reason: str | None) -> None:
        """The job was set aside for this public reason, or else will be retried."""
        if reason is not None:
            self._warn(f"job {job['id']!r} is set aside: {reason!r}")
        if "reply" in job:
            reply = QueuedReply(self.transport.cluster, self.queue.name, job)
            self._reply_updates.append(reply.retrying() if reason is None else reply.fail(reason))

    def _update_replies(self) -> None:
        while self._reply_updates:
            self._logging_errors(partial(self.transport.run, self._reply_updates[0]))
            del self._reply_updates[0]

    def _renew(self) -> None:
        """Includes the leases that this worker has given up: after an outage, the cluster still holds them."""
        asked_at, held, ttl = self._clock(), list(self._held), self.terms["lease_ttl"]
        for some in (held[start : start + MAX_RENEWED] for start in range(0, len(held), MAX_RENEWED)):
            lost = self.transport.call(renew_all([(a.lease.name, a.lease.token) for a in some], ttl / 2))
            with self._monitor:
                for attempt in some:
                    if attempt.lease.name not in lost:
                        attempt.lease._was_renewed(asked_at)
                    elif attempt in self._running:
                        self._interrupt(attempt, "its lease has expired, or it was cancelled")
                        self._reports.append((attempt, outcomes.STOPPING))
        self._renew_at = asked_at + ttl / 4

    def _run(self, attempt: Attempt) -> None:
        outcome = outcomes.RELEASE
        try:
            while self._must_wait(attempt) and attempt.lease.is_held and not self._is_stopping:
                time.sleep(TICK_SECONDS / 10)
            if attempt is self._alone:
                if _isolated.setdefault(getpid(), attempt) is not attempt:
                    return self._finish(attempt, outcomes.POSTPONED)
                time.sleep(2 * TICK_SECONDS)  # Other workers release theirs, which would count as dying alone.
            if not (self._should_stop() or attempt.lease._is_nearly_over):
                outcome = self._attempt(attempt) if "data" in attempt.job else outcomes.UNDECODABLE
        finally:
            self._finish(attempt, outcome)

    def _must_wait(self, attempt: Attempt) -> bool:
        """Also for a late claim: handlers that block the event loop would keep it unread until its leases expire."""
        if attempt is self._alone:
            return len(self._held) > 1 or bool(self._claims)
        return any(self._clock() > each.sent_at + attempt.lease.ttl / 10 for each in list(self._claims.values()))

    def _attempt(self, attempt: Attempt) -> outcomes.Outcome:
        """A lost job is released. If its lease has expired, the cluster has counted a death already."""
        outcomes.IS_IN_HANDLER.set(True)
        attempt.deadline = self._clock() + self.timeout
        job = Job(attempt.job, lease := JobLease(attempt.lease))
        if attempt.job["deaths"]:
            self._warn(f"job {job.id!r} runs again. A worker has died or stalled with it.")
        try:
            if job.reply_id and (attempt.job["retries"] or attempt.job["deaths"]):
                reply = QueuedReply(self.transport.cluster, self.queue.name, attempt.job)
                self.transport.run(reply.reopen(lease) if attempt.job["retries"] else reply.retrying())
            started = self.handler(job)
            attempt.is_cancellable = isawaitable(started)
            result = started if attempt.is_cancellable else started
            if result is not None and (isawaitable(result) or isgenerator(started) or isasyncgen(started)):
                raise TypeError("the handler returned an awaitable or a generator. Only AsyncClient awaits handlers.")
            # A handler that was told to stop may have returned before its work was complete.
            return outcomes.RELEASE if lease._is_loss_known or attempt.is_cancelled else outcomes.DONE
        except BaseException as raised:
            error = raised
        if not isinstance(error, Exception):
            let_others_run()  # When a program ends, asyncio cancels the handlers together with the worker.
            if isinstance(ending := sys.exception(), SystemExit) and outcomes.is_crash(ending):
                ending.code = ending.code or 1
                self._warn(f"job {job.id!r} dies, since a task has ended the process.", ending)
                return {"result": "died"}
            self._failure = error if outcomes.is_signal(error) else self._failure
            if self._should_stop():
                return outcomes.RELEASE
        return outcomes.RELEASE if attempt.lease.lost else self._failed(attempt, error)

    def _failed(self, attempt: Attempt, error: BaseException) -> outcomes.Outcome:
        outcome = outcomes.outcome_of(error, attempt.job["retries"])
        attempt.public_reason = public_reason(error)
        if outcome is not outcomes.DONE and not isinstance(error, Postponed):
            self._warn(f"job {attempt.job['id']!r} has failed in attempt {attempt.job['attempt']}.", error)
        return outcome

    def _interrupt(self, attempt: Attempt, problem: str, outcome: outcomes.Outcome | None = None) -> None:
        """Fences the handler, and cancels it. With an outcome, the job is soon reported even if it continues."""
        attempt.lease._lose(LeaseLost(f"job {attempt.job['id']!r}: {problem}. Stop the work."))
        if outcome and not attempt.outcome:
            attempt.outcome, attempt.deadline = outcome, self._clock() + CLEANUP_SECONDS
        if attempt.is_cancellable and not attempt.is_cancelled:
            attempt.is_cancelled = True
            attempt.task.cancel()

    def _finish(self, attempt: Attempt, outcome: outcomes.Outcome) -> None:
        with self._monitor:
            if attempt in self._running:
                self._running.remove(attempt)
                self._reports.append((attempt, attempt.outcome or outcome))
                self._alone = None if attempt is self._alone else self._alone
                if _isolated and _isolated.get(getpid()) is attempt:
                    del _isolated[getpid()]
                if len(self._reports) == 1:
                    self._monitor.notify_all()

    def _forget(self, attempt: Attempt) -> None:
        self._held.discard(attempt)
        attempt.lease._lose(ENDED)
        attempt.guard.__exit__(None, None, None)
