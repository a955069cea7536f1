"""Operations on a session log."""

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from math import inf
from typing import TypeVar

from .._base.errors import InvalidRequest, RaftdError, SessionChanged
from .._core.arguments import Unset
from .._core.claims import Claim, with_header
from .._core.cluster import Cluster
from .._core.retries import Retries
from .._core.steps import Cleanup, Steps, answer_to, fenced, unless
from .._http.messages import Answer, Call
from . import sessions, views, writes
from .sessions import Entry, SessionInfo, entry_of
from .stages import Stage, batched, is_too_large, parts
from .views import PAGE_ENTRIES, KnownIds, SessionContents, View
from .writes import MAX_ENTRIES, Inspection, Message, StaleStage, Write, WriteResult

T = TypeVar("T")

CATCH_UP_ENTRIES = 50
"""The first page of a reader that has seen the log before."""


class Log:
    def __init__(self, cluster: Cluster, name: str):
        self.cluster = cluster
        self.name = name

    def info(self) -> Steps[SessionInfo | None]:
        return answer_to(sessions.info(self.name))

    def view(
        self, fields: str | None, last: int | None = None, known: KnownIds | None = None, empty_if_absent: bool = False
    ) -> Steps[View | None]:
        """The log, or its `last` entries, as of the first page. Entries that are `known` may be left out.

        It reads backwards, so appends do not disturb it, and restarts when the epoch changes."""
        wanted = inf if last is None else last
        first_limit = CATCH_UP_ENTRIES if known and known.revision else PAGE_ENTRIES
        retries = Retries(self.cluster, f"read session {self.name}")
        while True:
            first_page = views.page(self.name, fields, int(max(1, min(wanted, first_limit))), None)
            view, has_more = yield from answer_to(_or_empty(first_page) if empty_if_absent else first_page)
            if view is None:
                return None
            count = int(min(wanted, view.next_index - (known.next_index if known and known.epoch == view.epoch else 0)))
            while has_more and len(view.rows) < count:
                limit = min(count - len(view.rows), PAGE_ENTRIES)
                page, has_more = yield from answer_to(views.page(self.name, fields, limit, view.rows[-1]["index"]))
                if page is None or page.epoch != view.epoch:
                    break
                view.rows.extend(page.rows)
            else:
                del view.rows[count:]
                view.rows.reverse()
                return view
            yield retries.pause()

    def read(self, last: int | None = None) -> Steps[SessionContents]:
        """An absent log is empty, at revision 0."""
        view = yield from self.view(None, last, empty_if_absent=True)
        assert view is not None
        return view.contents()

    def catch_up(self, known: KnownIds) -> Steps[KnownIds]:
        return known.after_read((yield from self.view("index,id", known=known)))

    def write(
        self, change: Write, revision: int | None = None, lease: Claim | str | None = None, must_exist: bool = True
    ) -> Steps[WriteResult]:
        """An atomic write of any size. Raises SessionChanged unless the log is at `revision`, or else exists."""

        def commit(body: bytes) -> Steps[WriteResult]:
            return fenced(writes.write(self.name, body, revision, must_exist), lease)

        return self.write_with(commit, change, lease, revision)

    def write_and_release(self, change: Write, revision: int, claim: str | None) -> Steps[WriteResult]:
        """Like `write`, and atomically ends the lease with this claim. Raises LeaseLost if that has ended already."""

        def commit(body: bytes) -> Steps[WriteResult]:
            call = writes.write(self.name, body, revision)
            return answer_to(with_header(call, "End-Lease", claim) if claim else call)

        return self.write_with(commit, change, None, revision)

    def write_with(
        self,
        commit: Callable[[bytes], Steps[T]],
        change: Write,
        lease: Claim | str | None,
        revision: int | None,
        checkpoint: Callable[[], None] = lambda: None,
        is_dry_run: bool = False,
    ) -> Steps[T]:
        """`commit` sends the body of the one request that changes the log. Entries that exceed it are staged first, if
        the log is at `revision`. `checkpoint` is called after each staged part, and raises to abandon the write."""
        if len(change.append) <= MAX_ENTRIES:
            try:
                return (yield from commit(change.body))
            except InvalidRequest as error:
                # A node with a higher limit may have taken an earlier attempt.
                may_duplicate = error.outcome_unknown and change.truncate is None and revision is None
                if not is_too_large(error) or len(change.append) < 2 or may_duplicate:
                    raise
        subject = f"write to session {self.name}"
        retries = Retries(self.cluster, subject)
        while True:
            head = yield from self.view("index,id", last=0)
            if revision not in (None, head.revision if head else 0):
                raise writes.changed(subject, head.revision if head else None)
            end = head.next_index if head else 0
            stage = Stage(self.name, end if change.truncate is None else min(change.truncate, end))
            try:
                offset = 0
                for part in parts(change.append):
                    yield from _add(stage, offset, part, lease)
                    offset += len(part)
                    checkpoint()
                result = yield from commit(replace(change, stage=stage.id).body)
                if is_dry_run:
                    yield from _discard(stage)
                return result
            except GeneratorExit:
                raise
            except BaseException as error:
                yield from _discard(stage)
                if not isinstance(error, StaleStage):
                    raise
            yield retries.pause()

    def append_new(
        self,
        known: KnownIds,
        messages: Sequence[Message],
        ttl: float | None | Unset,
        if_exists: bool,
        lease: Claim | str | None,
    ) -> Steps[tuple[KnownIds, int]]:
        """Returns the ids that are known afterwards, and the number of new messages."""
        subject = f"append to session {self.name}"
        retries = Retries(self.cluster, subject)
        if if_exists and not known.revision:
            known = yield from self.catch_up(known)
        while True:
            if if_exists and not known.revision:
                raise writes.changed(subject, None)
            # Even an empty write is sent: it verifies the cache.
            write = Write(append=known.unknown(messages), ttl=ttl)
            try:
                result = yield from self.write(write, known.revision, lease)
            except SessionChanged:
                yield retries.pause()
                known = yield from self.catch_up(known)
            else:
                return known.after_write(write, result), len(write.append)

    def check_size(self, entry: bytes) -> Steps[None]:
        """Raises InvalidRequest above --max-append-size. Other errors are left to the real write."""
        try:
            yield from answer_to(writes.dry_run(self.name, b'{"append":[%b]}' % entry))
        except RaftdError as error:
            if isinstance(error, InvalidRequest) and is_too_large(error):
                raise

    def try_write(self, change: Write, revision: int | None, must_exist: bool) -> Steps[Inspection | None]:
        """A dry run in one request, which also reads the log's info. None if that request is rejected."""
        if len(change.append) > MAX_ENTRIES:
            return None
        call = writes.dry_run(self.name, change.body, revision, must_exist)
        checked = yield from unless(lambda answer: 400 <= answer.status < 500 or answer.status == 507, call)
        return checked if checked and checked.is_complete else None

    def check_write(self, change: Write) -> Steps[Inspection]:
        """Changes nothing, and raises what `write` would without a condition."""
        return self.write_with(
            lambda body: answer_to(writes.dry_run(self.name, body)), change, None, None, is_dry_run=True
        )

    def pop(
        self, lease: Claim | str | None, check: Callable[[Entry], None] | None = None, revision: int | None = None
    ) -> Steps[tuple[Entry, WriteResult] | None]:
        """The truncation depends on the revision that was read, so it removes that entry or nothing.
        `check` raises to keep the entry. Raises SessionChanged unless the log is at `revision`."""
        subject = f"pop from session {self.name}"
        retries = Retries(self.cluster, subject)
        while True:
            view = yield from self.view(None, last=1)
            if view is None or not view.rows:
                if revision not in (None, view.revision if view else 0):
                    raise writes.changed(subject, view.revision if view else None)
                return None
            entry = entry_of(view.rows[0])
            if check is not None:
                yield partial(check, entry)
            call = writes.write(
                self.name, Write(truncate=entry.index).body, view.revision if revision is None else revision
            )
            try:
                return entry, (yield from fenced(call, lease))
            except SessionChanged:
                if revision is not None:
                    raise
                yield retries.pause()


def _or_empty(page: Call[tuple[View | None, bool]]) -> Call[tuple[View | None, bool]]:
    """Reads an absent log as an empty one at revision 0."""

    def read(answer: Answer) -> tuple[View | None, bool]:
        view, has_more = page.read(answer)
        return view or View([], {}, 0, 0, 0, answer.store_revision, None), has_more

    return replace(page, read=read)


def _add(stage: Stage, offset: int, part: list[bytes], lease: Claim | str | None) -> Steps[None]:
    """Splits a part that exceeds the node's --max-append-size."""
    try:
        return (yield from fenced(stage.add(offset, part), lease))
    except InvalidRequest as error:
        if not is_too_large(error) or len(part) == 1:
            raise
        limit = min(error._fields.get("limit", inf), sum(map(len, part)) / 2)
    for each in batched(((entry, len(entry)) for entry in part), limit):
        yield from _add(stage, offset, each, lease)
        offset += len(each)


def _discard(stage: Stage) -> Steps[None]:
    # RuntimeError: the client is closed.
    with suppress(RaftdError, RuntimeError):
        yield Cleanup(stage.discard())
