"""The reads and writes of a job queue. A write is conditional on the keys that it replaces, so a retry is safe."""

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace

from .. import _keys as keys
from .. import _replies as replies
from .._attempts import Wait
from .._cluster import Cluster
from .._errors import Conflict, LeaseLost
from .._jobs.board import PAGE_KEYS, Board, Slot
from .._jobs.job import QueueStats
from .._jobs.layout import Entry, Layout, NewJob, Progress, object_of, position_of, reply_of, running_entry, wall_time
from .._jobs.outcomes import Complete, Outcome, Requeue, SetAside, handed_back
from .._jobs.scheduler import MAX_OPERATIONS, Eviction, Recovery
from .._keys import KeyValue
from .._lease import Claim, Lease, with_header
from .._messages import Call, Page, segment
from .._pending import Framework
from .._transactions import (
    Condition,
    Delete,
    Exists,
    Get,
    Missing,
    Operation,
    Put,
    RevisionIs,
    TransactionResult,
    transaction,
)
from .log import Log
from .reply_log import ReplyLog
from .steps import Retries, Steps, answer_to, fenced, read_pages

LIST_KEYS = 1000
POLL_SECONDS = 0.1


class Jobs:
    def __init__(self, cluster: Cluster, layout: Layout):
        self._cluster = cluster
        self._layout = layout

    # Producers and operators

    def add(self, job: NewJob, id: str, lease: Claim | str | None) -> Steps[bool]:
        failed = self._layout.failed + id
        condition: Condition = Missing(self._layout.jobs + id)
        retries = Retries(self._cluster, f"add job {id}")
        while not (
            result := (yield from fenced(transaction([condition], job._writes(id), [Get(failed)]), lease))
        ).succeeded:
            if isinstance(found := result.results[0], KeyValue):
                condition = RevisionIs(failed, found.revision)
            elif isinstance(condition, Missing):
                return False
            else:
                condition = Missing(self._layout.jobs + id)
            yield retries.pause()
        return True

    def resolve(self, id: str, revision: int, token: int, retries: bool) -> Steps[bool]:
        """Retries or deletes a failed job, if its failed key is at this revision."""
        failed, record = self._layout.failed + id, self._layout.jobs + id
        waiting = Put(self._layout.waiting_key(id, wall_time(), False), Progress(token=token).encode())
        conditions = [RevisionIs(failed, revision), *([Exists(record)] if retries else [])]
        call = transaction(conditions, [Delete(failed), waiting if retries else Delete(record)], [])
        return (yield from answer_to(call)).succeeded

    def stats(self) -> Steps[QueueStats]:
        layout = self._layout
        now = wall_time()
        oldest: int | None = None

        def is_due(prefix: str, name: str) -> bool:
            nonlocal oldest
            due = position_of(name)[0]
            if prefix == layout.delayed and due > now:
                return False
            oldest = due if oldest is None else min(oldest, due)
            return True

        _, ready = yield from _count(layout.ready, is_due)
        delayed, due = yield from _count(layout.delayed, is_due)
        running, _ = yield from _count(layout.running)
        failed, _ = yield from _count(layout.failed)
        workers, _ = yield from _count(layout.workers)
        age = None if oldest is None else max(0.0, (now - oldest) / 1e6)
        return QueueStats(ready + due, delayed - due, running, failed, workers, age)

    def remove(self, prefix: str, wait: float) -> Steps[int]:
        """The records go first: a job without one cannot start, be requeued or be set aside."""
        layout = self._layout
        count = sum((yield from read_pages(keys.delete_prefix(layout.jobs + prefix), lambda each: each)))
        for state in layout.failed, layout.ready, layout.delayed:
            call: Call[Page[tuple[str, int]]] | None
            call = keys.revisions(state + prefix if state == layout.failed else state, LIST_KEYS)
            while call is not None:
                page = yield from answer_to(call)
                doomed = []
                for key, _ in page.items:
                    name = key[len(state) :]
                    if (id := name if state == layout.failed else position_of(name)[1]).startswith(prefix):
                        # The job may have been added after the first step.
                        doomed += [layout.jobs + id, key]
                for start in range(0, len(doomed), MAX_OPERATIONS):
                    yield transaction([], [Delete(key) for key in set(doomed[start : start + MAX_OPERATIONS])], [])
                call = page.next
        yield from self._end_handlers(prefix, self._cluster.clock() + wait)
        return count

    def _end_handlers(self, prefix: str, deadline: float) -> Steps[None]:
        """A worker deletes the running key when its handler has ended."""
        fenced_runs = set()
        while entries := (yield from self.running(prefix)):
            has_live_worker = False
            for entry in entries:
                is_same = RevisionIs(entry.key, entry.revision)
                worker = self._layout.workers + entry.progress.worker
                if (entry.key, entry.revision) not in fenced_runs:
                    fenced_runs.add((entry.key, entry.revision))
                    yield from _ending(entry, [is_same], [Delete(self._layout.jobs + entry.id)])
                if (yield from answer_to(keys.get(worker))):
                    has_live_worker = True
                else:
                    yield transaction([is_same, Missing(worker)], [Delete(entry.key)], [])
            if has_live_worker and self._cluster.clock() >= deadline:
                raise Conflict(
                    f"remove jobs {prefix}* of queue {self._layout.name}: they are removed, but the handler of "
                    f"{entries[0].id} is still running. Call it again, or stop its worker."
                )
            yield Wait(POLL_SECONDS)

    def running(self, prefix: str = "") -> Steps[list[Entry]]:
        pages = keys.page(self._layout.running + prefix, LIST_KEYS)
        return read_pages(pages, lambda each: running_entry(self._layout, each.key, each.value, each.revision))

    # Workers

    def read_board(self) -> Steps[Board]:
        """Without the waiting jobs. Its keys may be newer than its revision: the watch from there corrects that."""
        layout = self._layout
        board = Board(layout)
        first = keys.page(layout.workers, 1)
        board.revision = yield from answer_to(Call(first.request, lambda answer: int(answer.json()["revision"])))
        for prefix in layout.running, layout.slots, layout.workers:
            for each in (yield from read_pages(keys.page(prefix, LIST_KEYS), lambda each: each)):
                board.apply(each.key, each.value, each.revision)
        return board

    def read_window(self, prefix: str, after: str | None) -> Steps[Page[KeyValue]]:
        return answer_to(keys.page(prefix, PAGE_KEYS, None if after == prefix else after))

    def claim(self, slot: Slot, entry: Entry, lease: Lease) -> Steps[tuple[Entry, KeyValue | None] | None]:
        """Returns the running entry and the job's record, which is None if the waiting key was obsolete."""
        layout, old = self._layout, entry.progress
        progress = Progress(old.failures, old.deaths, lease.token, lease.name, slot.worker, time=entry.due)
        key = layout.running + entry.id
        conditions = [
            RevisionIs(slot.key, slot.revision),
            RevisionIs(entry.key, entry.revision),
            Exists(layout.workers + slot.worker),
            Missing(key),
        ]
        reads = [Get(layout.jobs + entry.id), Get(layout.failed + entry.id)]
        writes = [Delete(slot.key), Delete(entry.key), Put(key, progress.encode())]
        # An idempotency key would make the cluster keep a copy of the record.
        result = yield from answer_to(replace(transaction(conditions, reads + writes, []), needs_key=False))
        if not result.succeeded:
            return None
        record, failed = result.results[:2]
        running = Entry(entry.due, key, entry.id, result.revision, progress)
        return running, record if isinstance(record, KeyValue) and failed is None else None

    def mark_alone(self, entry: Entry) -> Steps[Entry | None]:
        progress = replace(entry.progress, alone=True)
        call = transaction([RevisionIs(entry.key, entry.revision)], [Put(entry.key, progress.encode())], [])
        result = yield from answer_to(call)
        return entry._replace(revision=result.revision, progress=progress) if result.succeeded else None

    def complete(self, entry: Entry, record: KeyValue, slot: str | None, lease: Claim | None) -> Steps[int]:
        """The usual case of `settle`, which also frees the slot. Returns the revision, or 0 if it was not that case."""
        conditions = [RevisionIs(entry.key, entry.revision), RevisionIs(record.key, record.revision)]
        writes = [Delete(entry.key), Delete(record.key), *([Put(slot, "{}")] if slot else [])]
        result = yield from fenced(replace(transaction(conditions, writes, []), needs_key=False), lease)
        return result.revision if result.succeeded else 0

    def settle(
        self, entry: Entry, record: KeyValue | None, outcome: Outcome, conditions: Sequence[Condition] = ()
    ) -> Steps[None]:
        """Stores the outcome and ends the job's lease, unless the running key has changed. A job whose record was
        removed is dropped, and one whose record was replaced waits again."""
        record_key = self._layout.jobs + entry.id
        alternatives: list[tuple[list[Condition], list[Operation], Outcome | None]] = [([], [], None)]
        if record or isinstance(outcome, Requeue):
            requeue = outcome if isinstance(outcome, Requeue) else handed_back(entry.progress)
            alternatives.insert(0, ([Exists(record_key)], [self._write_of(entry, requeue)], requeue))
        if record and not isinstance(outcome, Requeue):
            alternatives.insert(
                0, ([RevisionIs(record_key, record.revision)], [self._write_of(entry, outcome)], outcome)
            )
        for tests, writes, applied in alternatives:
            result = yield from _ending(
                entry, [RevisionIs(entry.key, entry.revision), *conditions, *tests], [Delete(entry.key), *writes]
            )
            if result.succeeded and record and isinstance(applied, SetAside):
                yield from self._fail_reply(record, applied.public_reason)
            if result.succeeded or getattr(result.results[0], "revision", 0) != entry.revision:
                return

    def _write_of(self, entry: Entry, outcome: Outcome) -> Operation:
        if isinstance(outcome, Complete):
            return Delete(self._layout.jobs + entry.id)
        progress = Progress(outcome.failures, outcome.deaths, entry.progress.token)
        if isinstance(outcome, SetAside):
            return Put(
                self._layout.failed + entry.id, replace(progress, time=wall_time(), reason=outcome.reason).encode()
            )
        due = wall_time(outcome.delay) if outcome.delay else entry.due
        return Put(self._layout.waiting_key(entry.id, due, outcome.delay > 0), progress.encode())

    def _fail_reply(self, record: KeyValue, reason: str) -> Steps[None]:
        """If this step is lost, the reply's readers fail it after its timeout."""
        if link := reply_of(object_of(record.value)):
            chat = Log(self._cluster, replies.pointer_log(link.conversation) if link.framework else link.conversation)
            reply = ReplyLog(chat, link.conversation, link.id, Framework() if link.framework else None)
            # A damaged record may have a name that is not Unicode.
            with suppress(UnicodeError):
                yield from reply.end("failed", reason)

    def clean_up(self, task: Recovery | Eviction) -> Steps[None]:
        """It reads first, since a failed transaction costs a log entry, and the board may lag."""
        subject = task.cause if isinstance(task, Eviction) else task.entry
        if getattr((yield from answer_to(keys.get(subject.key))), "revision", 0) != subject.revision:
            return
        if isinstance(task, Eviction):
            yield transaction([RevisionIs(task.cause.key, task.cause.revision)], [Delete(key) for key in task.keys], [])
        elif task.is_orphan:
            record = yield from answer_to(keys.get(self._layout.jobs + task.entry.id))
            is_gone = Missing(self._layout.workers + task.entry.progress.worker)
            yield from self.settle(task.entry, record, task.outcome, [is_gone])
        else:
            # No handler has had its lease, which may serve another job by now.
            entry = task.entry._replace(progress=replace(task.entry.progress, lease=""))
            yield from self.settle(entry, None, task.outcome)


def _ending(entry: Entry, conditions: list[Condition], writes: list[Operation]) -> Steps[TransactionResult]:
    """A transaction that ends the job's lease if it succeeds, and otherwise reads the running key."""
    call = transaction(conditions, writes, [Get(entry.key)])
    if entry.progress.lease:
        claim = f"{segment(entry.progress.lease)};{entry.progress.token}"
        with suppress(LeaseLost):
            return (yield from answer_to(with_header(call, "End-Lease", claim)))
    return (yield from answer_to(call))


def _count(prefix: str, matches: Callable[[str, str], bool] = lambda *_: False) -> Steps[tuple[int, int]]:
    """The number of keys, and of those that match. `matches` gets the prefix and the rest of a key."""
    total = matching = 0
    call: Call[Page[tuple[str, int]]] | None = keys.revisions(prefix, LIST_KEYS)
    while call is not None:
        page = yield from answer_to(call)
        total += len(page.items)
        matching += sum(matches(prefix, key[len(prefix) :]) for key, _ in page.items)
        call = page.next
    return total, matching
