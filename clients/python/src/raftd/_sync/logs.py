# Made of ../_async/logs.py by scripts/lib/sync_client.py: edit that.

"""Operations on a session log that take several requests."""

import time
from collections.abc import Callable
from dataclasses import replace
from math import inf
from random import SystemRandom

from .. import _attachments as attachments
from .. import _session_views as views
from .. import _session_writes as writes
from .._errors import Conflict, Forbidden, InvalidRequest, SessionChanged
from .._lease import Claim
from .._messages import Answer, Call
from .._session_views import PAGE_ENTRIES, KnownIds, View
from .._session_writes import Write, WriteResult
from .._sessions import Entry, entry_of
from .transport import Transport

CATCH_UP_ENTRIES = 50
"""The first page of a reader that has seen the log before."""
MAX_BACKOFF_SECONDS = 0.2


class Retries:
    """Paces an operation that other writers can overtake."""

    def __init__(self, transport: Transport, subject: str):
        self._cluster = transport.cluster
        self._subject = subject
        self._deadline = inf
        self._backoff = 0.0

    def pause(self) -> None:
        """Call it before each retry. Raises Conflict once they have taken the client's timeout."""
        now, timeout = self._cluster.clock(), self._cluster.timeout
        self._deadline = min(self._deadline, now + timeout)
        if now > self._deadline:
            raise Conflict(
                f"{self._subject}: concurrent writes kept changing it for {timeout:g} s. Nothing was changed: retry."
            )
        time.sleep(SystemRandom().uniform(0, self._backoff))
        self._backoff = min(2 * self._backoff + 0.002, MAX_BACKOFF_SECONDS)


def read(
    transport: Transport,
    name: str,
    fields: str | None,
    last: int | None = None,
    known: KnownIds | None = None,
    empty_if_absent: bool = False,
) -> View | None:
    """The log, or its `last` entries, as of the first page. Entries that are `known` may be left out.

    It reads backwards, so appends do not disturb it, and restarts when the epoch changes."""
    wanted = inf if last is None else last
    first_limit = CATCH_UP_ENTRIES if known and known.revision else PAGE_ENTRIES
    retries = Retries(transport, f"read session {name}")
    while True:
        first_page = views.page(name, fields, int(max(1, min(wanted, first_limit))), None)
        view, has_more = transport.call(_or_empty(first_page) if empty_if_absent else first_page)
        if view is None:
            return None
        count = int(min(wanted, view.next_index - (known.next_index if known and known.epoch == view.epoch else 0)))
        while has_more and len(view.rows) < count:
            limit = min(count - len(view.rows), PAGE_ENTRIES)
            page, has_more = transport.call(views.page(name, fields, limit, view.rows[-1]["index"]))
            if page is None or page.epoch != view.epoch:
                break
            view.rows.extend(page.rows)
        else:
            del view.rows[count:]
            view.rows.reverse()
            return view
        retries.pause()


def _or_empty(page: Call[tuple[View | None, bool]]) -> Call[tuple[View | None, bool]]:
    """Reads an absent log as an empty one at revision 0."""

    def read(answer: Answer) -> tuple[View | None, bool]:
        view, has_more = page.read(answer)
        return view or View([], {}, 0, 0, 0, answer.store_revision, None), has_more

    return replace(page, read=read)


def catch_up(transport: Transport, name: str, known: KnownIds) -> KnownIds:
    return known.after_read(read(transport, name, "index,id", known=known))


def delete_attached(transport: Transport, name: str) -> None:
    """Deletes the replies and the paused run of a conversation. Most logs have none, which costs no write."""
    name = name if isinstance(name, str) else bytes(name).decode()
    try:
        found = {log: is_attached for log, is_attached in transport.items(attachments.candidates(name))}
    except (Forbidden, InvalidRequest):
        # The token is for this log alone, or the name is too long to have any.
        return
    for call in attachments.deletions(name, found):
        for _ in transport.items(call):
            pass


def pop(
    transport: Transport,
    name: str,
    lease: Claim | str | None,
    check: Callable[[Entry], None] | None = None,
    revision: int | None = None,
) -> tuple[Entry, WriteResult] | None:
    """The truncation depends on the revision that was read, so it removes that entry or nothing.
    `check` raises to keep the entry. Raises SessionChanged unless the log is at `revision`."""
    subject = f"pop from session {name}"
    retries = Retries(transport, subject)
    while True:
        view = read(transport, name, None, last=1)
        if view is None or not view.rows:
            if revision not in (None, view.revision if view else 0):
                raise writes.changed(subject, view.revision if view else None)
            return None
        entry = entry_of(view.rows[0])
        if check is not None:
            check(entry)
        call = writes.write(name, Write(truncate=entry.index).body, view.revision if revision is None else revision)
        try:
            return entry, transport.call(call, lease)
        except SessionChanged:
            if revision is not None:
                raise
            retries.pause()
