"""Operations on a session log that take several requests."""

import asyncio
from collections.abc import Awaitable, Callable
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
from .transport import AsyncTransport

CATCH_UP_ENTRIES = 50
"""The first page of a reader that has seen the log before."""
MAX_BACKOFF_SECONDS = 0.2


class Retries:
    """Paces an operation that other writers can overtake."""

    def __init__(self, transport: AsyncTransport, subject: str):
        self._cluster = transport.cluster
        self._subject = subject
        self._deadline = inf
        self._backoff = 0.0

    async def pause(self) -> None:
        """Call it before each retry. Raises Conflict once they have taken the client's timeout."""
        now, timeout = self._cluster.clock(), self._cluster.timeout
        self._deadline = min(self._deadline, now + timeout)
        if now > self._deadline:
            raise Conflict(
                f"{self._subject}: concurrent writes kept changing it for {timeout:g} s. Nothing was changed: retry."
            )
        await asyncio.sleep(SystemRandom().uniform(0, self._backoff))
        self._backoff = min(2 * self._backoff + 0.002, MAX_BACKOFF_SECONDS)


async def read(
    transport: AsyncTransport,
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
        view, has_more = await transport.call(_or_empty(first_page) if empty_if_absent else first_page)
        if view is None:
            return None
        count = int(min(wanted, view.next_index - (known.next_index if known and known.epoch == view.epoch else 0)))
        while has_more and len(view.rows) < count:
            limit = min(count - len(view.rows), PAGE_ENTRIES)
            page, has_more = await transport.call(views.page(name, fields, limit, view.rows[-1]["index"]))
            if page is None or page.epoch != view.epoch:
                break
            view.rows.extend(page.rows)
        else:
            del view.rows[count:]
            view.rows.reverse()
            return view
        await retries.pause()


def _or_empty(page: Call[tuple[View | None, bool]]) -> Call[tuple[View | None, bool]]:
    """Reads an absent log as an empty one at revision 0."""

    def read(answer: Answer) -> tuple[View | None, bool]:
        view, has_more = page.read(answer)
        return view or View([], {}, 0, 0, 0, answer.store_revision, None), has_more

    return replace(page, read=read)


async def catch_up(transport: AsyncTransport, name: str, known: KnownIds) -> KnownIds:
    return known.after_read(await read(transport, name, "index,id", known=known))


async def delete_attached(transport: AsyncTransport, name: str) -> None:
    """Deletes the replies and the paused run of a conversation. Most logs have none, which costs no write."""
    name = name if isinstance(name, str) else bytes(name).decode()
    try:
        found = {log: is_attached async for log, is_attached in transport.items(attachments.candidates(name))}
    except (Forbidden, InvalidRequest):
        # The token is for this log alone, or the name is too long to have any.
        return
    for call in attachments.deletions(name, found):
        async for _ in transport.items(call):
            pass


async def pop(
    transport: AsyncTransport,
    name: str,
    lease: Claim | str | None,
    check: Callable[[Entry], Awaitable[None]] | None = None,
    revision: int | None = None,
) -> tuple[Entry, WriteResult] | None:
    """The truncation depends on the revision that was read, so it removes that entry or nothing.
    `check` raises to keep the entry. Raises SessionChanged unless the log is at `revision`."""
    subject = f"pop from session {name}"
    retries = Retries(transport, subject)
    while True:
        view = await read(transport, name, None, last=1)
        if view is None or not view.rows:
            if revision not in (None, view.revision if view else 0):
                raise writes.changed(subject, view.revision if view else None)
            return None
        entry = entry_of(view.rows[0])
        if check is not None:
            await check(entry)
        call = writes.write(name, Write(truncate=entry.index).body, view.revision if revision is None else revision)
        try:
            return entry, await transport.call(call, lease)
        except SessionChanged:
            if revision is not None:
                raise
            await retries.pause()
