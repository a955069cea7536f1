"""Turns a SessionExtend into one SessionAppend for each entry, a page at a time.

The id of such an append is the batch's id, a plus sign and the index, except that the last one has the batch's id."""

import re
from dataclasses import replace

from ._events import Event, SessionAppend, SessionDelete, SessionExtend, SessionTrim, SessionTruncate
from ._session_views import PAGE_ENTRIES, View
from ._sessions import entry_of

_INNER_ID = re.compile(r"([0-9]+)\.([0-9]+)\+([0-9]+)")
_LAST_NUMBER = 2**32 - 1
"""In the id of the position after all changes of a revision."""


def resumption(after: str | None) -> tuple[str | None, dict[str, int]]:
    """The id that the server resumes after, and the next index to deliver by the id of its batch."""
    if not isinstance(after, str) or not (match := _INNER_ID.fullmatch(after)):
        return after, {}
    revision, number, index = map(int, match.groups())
    previous = f"{revision}.{number - 1}" if number else f"{revision - 1}.{_LAST_NUMBER}"
    return previous, {f"{revision}.{number}": index + 1}


def next_indexes(batch: SessionExtend) -> range:
    """The indexes to read with one request."""
    return range(batch.first_index, batch.next_index)[:PAGE_ENTRIES]


def surviving(indexes: range, change: Event) -> range:
    """The indexes that still have the same entries after a change of their log."""
    match change:
        case SessionTrim():
            return range(max(indexes.start, change.first_index), indexes.stop)
        case SessionTruncate():
            return range(indexes.start, min(indexes.stop, change.next_index))
        case SessionDelete():
            return range(0)
    return indexes


def expanded(batch: SessionExtend, page: View | None, has_more: bool, intact: range) -> list[Event]:
    """The appends that the page covers, then the rest of the batch. Only `intact` indexes have the batch's entries."""
    rows = {row["index"]: row for row in page.rows} if page else {}
    indexes = next_indexes(batch)
    if has_more:
        indexes = range(indexes.start, min(indexes.stop, max(rows) + 1))
    events: list[Event] = [
        SessionAppend(
            batch.session,
            index,
            entry_of(rows[index]) if index in rows and index in intact else None,
            batch.revision,
            id=batch.id if index + 1 == batch.next_index else f"{batch.id}+{index}",
        )
        for index in indexes
    ]
    if indexes.stop < batch.next_index:
        events.append(replace(batch, first_index=indexes.stop))
    return events
