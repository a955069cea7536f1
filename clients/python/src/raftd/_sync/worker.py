# Made of ../_async/worker.py by scripts/lib/sync_client.py: edit that.

"""A worker of a job queue. It keeps the board current, and executes what the scheduler decides."""

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from math import inf
from typing import Protocol

from .. import _changes as changes
from .. import _keys as keys
from .._attempts import Wait
from .._errors import Compacted, Forbidden, InvalidRequest, RaftdError, Unauthorized, WrongAddress
from .._jobs.layout import Layout, wall_time
from .._jobs.outcomes import Settings, handed_back
from .._jobs.scheduler import Eviction, Recovery, Scheduler
from .._lease import Lease
from .._messages import new_key
from .._operations.jobs import Jobs
from .._transactions import Delete, Put, transaction
from .job_runner import RETRY_SECONDS, TICK_SECONDS, Context, Handler, JobRunner, log
from .lease_pool import LeasePool
from .tasks import Background, Monitor, run_to_end
from .transport import Transport
from .watch import Watch

CLEANUP_SECONDS = 1.0
"""How long a stopping worker waits for handlers that it has cancelled."""
REJOIN_SECONDS = 2.0
"""After an outage, other workers get this long to register again before their jobs count as orphans."""
MISCONFIGURED = (Unauthorized, Forbidden, WrongAddress, InvalidRequest)


class StopEvent(Protocol):
    def is_set(self) -> bool: ...


class Worker:
    def __init__(self, transport: Transport, layout: Layout, handler: Handler, settings: Settings):
        name = new_key()[:16]
        self._transport = transport
        self._clock = transport.cluster.clock
        self._layout = layout
        self._settings = settings
        self._jobs = Jobs(transport.cluster, layout)
        self._leases = LeasePool(transport, f"{layout.root}{name}/", settings.lease_ttl)
        self._monitor = Monitor()
        """Guards the following attributes."""
        self._scheduler = Scheduler(layout, name, settings)
        self._context = Context(transport, self._jobs, self._leases, self._scheduler, self._monitor, settings, handler)
        self._runners: set[JobRunner] = set()
        self._presence: Lease | None = None
        """The lease of the key that shows this worker to the others."""
        self._registered_at = inf
        """The revision of that key."""
        self._busy: set[str] = set()
        """The kinds of background work in progress."""
        self._tasks: set[Background] = set()
        self._next_tick = -inf
        self._has_news = False
        self._has_worked = False
        """Once the cluster has accepted this worker, it outlasts errors such as an expired token."""
        self._is_closed = False
        self._failure: BaseException | None = None

    def work(self, stop: StopEvent | None) -> None:
        try:
            self._schedule(lambda: self._failure or (stop and stop.is_set()))
        finally:
            self._scheduler.is_stopping = True
            run_to_end(self._shut_down)
        if self._failure:
            raise self._failure

    def _schedule(self, is_done: Callable[[], object], seconds: float = inf) -> None:
        deadline = self._clock() + seconds
        with self._monitor:
            while not is_done() and (left := deadline - self._clock()) > 0:
                self._has_news = False
                self._dispatch()
                self._monitor.wait_for(lambda: self._has_news, min(left, TICK_SECONDS))

    def _dispatch(self) -> None:
        scheduler, board = self._scheduler, self._scheduler.board
        now = self._clock()
        self._start("watch", self._follow)
        self._start("renew", self._leases.renew_until_closed)
        is_registered = self._presence is not None and self._presence.is_held
        if not is_registered or (board.revision >= self._registered_at and scheduler.worker not in board.workers):
            if scheduler.runs or not scheduler.is_stopping:
                self._start("register", self._register)
        elif scheduler.worker in board.workers:
            for run in scheduler.new_runs(now, wall_time()):
                self._runners.add(runner := JobRunner(self._context, run))
                self._spawn(partial(self._run, runner, run.slot.key), f"job {run.entry.id}")
            if "offer" not in self._busy and (slots := scheduler.slot_changes()):
                self._start("offer", partial(self._offer, slots))
            if not (scheduler.runs or scheduler.is_stopping or self._leases.has_spare):
                self._start("prefetch", self._prefetch)
        if now >= self._next_tick:
            self._next_tick = now + TICK_SECONDS
            for runner in self._runners:
                runner.check_lease()
            if is_registered and not scheduler.is_stopping and (cleanups := scheduler.cleanups(now, wall_time())):
                self._start("clean up", partial(self._clean_up, cleanups))

    def _notify(self) -> None:
        self._has_news = True
        self._monitor.notify_all()

    def _start(self, kind: str, work: Callable[[], None]) -> None:
        """Unless such work is in progress."""

        def exclusively() -> None:
            try:
                self._reporting(work)
            finally:
                with self._monitor:
                    self._busy.discard(kind)
                    self._notify()

        if kind not in self._busy:
            self._busy.add(kind)
            self._spawn(exclusively, f"queue {self._layout.name}: {kind}")

    def _spawn(self, work: Callable[[], None], name: str) -> None:
        self._tasks = {task for task in self._tasks if not task.is_done}
        self._tasks.add(Background(work, name))

    def _reporting(self, work: Callable[[], None]) -> None:
        """Pauses after an error, since the next dispatch repeats the work."""
        try:
            work()
        except Exception as error:
            if not isinstance(error, RaftdError) or (isinstance(error, MISCONFIGURED) and not self._has_worked):
                # Nobody may be waiting for the task of `work`.
                if not (self._failure or self._scheduler.is_stopping):
                    log.error("queue %s: the worker is stopping: %s", self._layout.name, error)
                self._failure = self._failure or error
            elif not self._is_closed:
                log.warning("queue %s: the worker will retry: %s", self._layout.name, error)
            self._transport.execute(Wait(RETRY_SECONDS))

    def _run(self, runner: JobRunner, slot: str) -> None:
        try:
            self._reporting(runner.run)
        finally:
            with self._monitor:
                self._failure = self._failure or runner.exit
                self._runners.discard(runner)
                del self._scheduler.runs[slot]
                self._notify()

    def _follow(self) -> None:
        """Pages are read between the changes, so each page is at least as new as the board."""
        board = self._transport.run(self._jobs.read_board())
        stream = changes.of_keys(self._layout.live, board.revision + 1, None)
        watch = Watch(self._transport, stream)
        try:
            while not self._is_closed:
                for window in board.ready, board.delayed:
                    if window.needs_page:
                        page = self._transport.run(self._jobs.read_window(window.prefix, window.end))
                        with self._monitor:
                            window.extend(page.items, page.next is not None)
                with self._monitor:
                    if self._scheduler.board is not board:
                        self._scheduler.replace_board(board)
                    self._notify()
                watch._receive()
                with self._monitor:
                    while stream.events:
                        change = stream.events.popleft()
                        board.apply(change.key, change.value, change.revision)
                        board.revision = change.revision
        except Compacted:
            pass  # The next dispatch reads the board again.
        finally:
            watch.close()

    def _register(self) -> None:
        lease = self._leases.acquire()
        try:
            key = self._layout.workers + self._scheduler.worker
            revision = self._transport.call(keys.put(key, "{}", None, keys.lifetime(None, lease)))
        except BaseException:
            self._leases.drop(lease)
            raise
        with self._monitor:
            if self._presence is not None:
                self._leases.drop(self._presence)
                self._scheduler.recovers_from = self._clock() + REJOIN_SECONDS
            self._presence = lease
            self._registered_at = revision

    def _offer(self, slots: list[Put | Delete]) -> None:
        revision = 0
        try:
            result = self._transport.call(transaction([], slots, []))
            self._has_worked = True
            # The deletion of an absent key causes no change for the board to wait for.
            if any(isinstance(slot, Put) or done for slot, done in zip(slots, result.results, strict=True)):
                revision = result.revision
        finally:
            with self._monitor:
                for slot in slots:
                    self._scheduler.end_write(slot.key, revision)

    def _prefetch(self) -> None:
        """With a spare lease, one write starts the next job."""
        self._leases.give_back(self._leases.acquire())

    def _clean_up(self, tasks: list[Recovery | Eviction]) -> None:
        for task in tasks:
            self._transport.run(self._jobs.clean_up(task))

    def _shut_down(self) -> None:
        try:
            self._schedule(lambda: not self._runners, self._settings.grace)
        finally:
            is_reachable = False
            try:
                with self._monitor:
                    for runner in self._runners:
                        runner.hand_back()
                self._schedule(self._is_idle, CLEANUP_SECONDS)
                self._is_closed = True
                # RuntimeError: the client is closed.
                with suppress(RaftdError, RuntimeError):
                    self._leave()
                    is_reachable = True
            finally:
                self._is_closed = True
                self._leases.close(releases=is_reachable)
                for task in self._tasks:
                    task.cancel()

    def _is_idle(self) -> bool:
        return not self._runners and not self._busy & {"register", "offer", "prefetch"}

    def _leave(self) -> None:
        """Hands back the jobs whose handlers have not ended, and those whose claims had no response."""
        if self._presence is None:
            return
        worker = self._scheduler.worker
        for _ in self._transport.items(keys.delete_prefix(f"{self._layout.slots}{worker}/")):
            pass
        for entry in self._transport.run(self._jobs.running()):
            if entry.progress.worker == worker:
                self._transport.run(self._jobs.settle(entry, None, handed_back(entry.progress)))
