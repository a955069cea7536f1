"""A session log as of one revision, and the ids that a writer knows to be in it."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from typing import Any

from .._http.messages import Answer, Call, Request, query
from .sessions import Entry, SessionInfo, data_of, entry_of, is_message, path_of
from .writes import Message, Write, WriteResult

PAGE_ENTRIES = 1000


@dataclass(frozen=True)
class SessionContents:
    """The entries and the state of a session log at one revision."""

    entries: list[Entry]
    """Oldest first."""
    state: dict[str, Any]
    revision: int
    """A write with this as `if_revision` fails if the log has changed since."""
    epoch: int
    """The revision at which the log was created or last truncated."""
    next_index: int
    store_revision: int | None = field(default=None, compare=False)
    """The store's revision at the read: watch from it plus 1 to miss no change."""


def head_of(info: SessionInfo | None) -> SessionContents:
    """Without the entries. An absent log is at revision 0."""
    if info is None:
        return SessionContents([], {}, 0, 0, 0)
    return SessionContents([], info.state or {}, info.revision or 0, info.epoch or 0, info.next_index)


@dataclass(frozen=True)
class View:
    """The same with the entries as raftd sent them, which may be only some of their fields."""

    rows: list[dict[str, Any]]
    state: dict[str, Any]
    revision: int
    epoch: int
    next_index: int
    store_revision: int | None
    first_index: int | None

    def data(self) -> list[Any]:
        """Of the messages. Steps are skipped."""
        return [data_of(row) for row in self.rows if is_message(row)]

    def contents(self) -> SessionContents:
        entries = list(map(entry_of, self.rows))
        return SessionContents(entries, self.state, self.revision, self.epoch, self.next_index, self.store_revision)


def page(session: str, fields: str | None, limit: int, before: int | None) -> Call[tuple[View | None, bool]]:
    """The newest entries before an index, newest first, and whether there are more. The first page has the state."""
    state = "true" if before is None else None
    return _page(session, query(order="desc", start_after=before, limit=limit, fields=fields, state=state))


def page_from(session: str, fields: str, limit: int, start: int) -> Call[tuple[View | None, bool]]:
    """The entries from an index on, oldest first, and whether there are more."""
    return _page(session, query(start_after=start - 1 if start else None, limit=limit, fields=fields, state="true"))


def page_of(session: str, indexes: range) -> Call[tuple[View | None, bool]]:
    """Like `page_from`, with all fields and without the state."""
    return _page(session, query(start_after=indexes.start - 1 if indexes.start else None, limit=len(indexes)))


def _page(session: str, parameters: str) -> Call[tuple[View | None, bool]]:
    def read(answer: Answer) -> tuple[View | None, bool]:
        document = answer.json()
        if document["revision"] is None:
            return None, False
        first_index = int(text) if (text := answer.headers.get("raftd-first-index")) else None
        head = document["revision"], document["epoch"], document["next_index"], answer.store_revision, first_index
        return View(document["entries"], document.get("state") or {}, *head), document["next"] is not None

    return Call(Request(f"read session {session}", "GET", f"{path_of(session)}/entries{parameters}"), read)


@dataclass(frozen=True)
class KnownIds:
    """The ids in a log at a revision. By default the log does not exist."""

    revision: int = 0
    epoch: int = 0
    next_index: int = 0
    state: dict[str, Any] = field(default_factory=dict)
    ids: set[str] = field(default_factory=set)
    """Shared with later instances of the same epoch, in which the ids only grow."""

    def unknown(self, messages: Sequence[Message]) -> list[Message]:
        """Those without an id, and the first with each new id."""
        taken: set[str | None] = set()
        result = []
        for message in messages:
            if message.id is None or not (message.id in self.ids or message.id in taken):
                taken.add(message.id)
                result.append(message)
        return result

    def after_read(self, view: View | None) -> "KnownIds":
        """The view must have all entries that are not yet known."""
        return KnownIds() if view is None else self._with(view, view.state, (row.get("id") for row in view.rows))

    def after_write(self, write: Write, result: WriteResult) -> "KnownIds":
        state = {name: value for name, value in {**self.state, **write.set}.items() if name not in write.unset}
        return self._with(result, state, (message.id for message in write.append))

    def _with(self, head: View | WriteResult, state: dict[str, Any], added: Iterable[str | None]) -> "KnownIds":
        ids = self.ids if head.epoch == self.epoch else set()
        ids.update(filter(None, added))
        return KnownIds(head.revision, head.epoch, head.next_index, state, ids)
