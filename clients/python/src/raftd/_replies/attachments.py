"""Listings and deletions that tell a conversation's replies and paused run from a program's own logs.

A program may use any name. So a log counts as an attachment only if it has both the name and the contents of one."""

from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import Any, TypeVar

from .._base.errors import Forbidden, InvalidRequest
from .._core.steps import Steps, read_pages
from .._http.messages import Answer, Call, Page
from .._logs import sessions, writes
from .._logs.sessions import ATTACHED, PAUSED, Order, SessionInfo, has_attachment_name
from .._logs.views import page_of
from .layout import POINTER, pointer_log
from .pending import DECISIONS, PENDING_TTL

T = TypeVar("T")
Log = dict[str, Any]
"""An item of a listing. It has at least a `name`."""

WITH_STATE = {"detail": "true", "state": "true"}


def visible_names(prefix: str, order: Order) -> Call[Page[str]]:
    if ATTACHED in prefix:
        return sessions.names(prefix, order=order)
    return _listing(prefix, order, {}, lambda log, is_attached: [] if is_attached else [log["name"]])


def visible_details(prefix: str, order: Order, state: bool) -> Call[Page[SessionInfo]]:
    def select(log: Log, is_attached: bool) -> list[SessionInfo]:
        return [] if is_attached else [sessions.info_of(log["name"], log if state else log | {"state": None})]

    if ATTACHED in prefix:
        return sessions.details(prefix, order, state, with_attached=True)
    return _listing(prefix, order, WITH_STATE if state else {"detail": "true"}, select)


def candidates(conversation: str) -> Call[Page[tuple[str, bool]]]:
    """The names of the logs that may be attached to it, and whether each is an attachment."""
    return _listing(conversation + ATTACHED, "name", {}, lambda log, is_attached: [(log["name"], is_attached)])


def deletions(conversation: str, found: Mapping[str, bool]) -> list[Call[Page[int]]]:
    """The writes that delete its attachments, given all its `candidates`."""

    def delete(name: str) -> Call[Page[int]]:
        call = writes.delete(name, None)
        return Call(call.request, lambda answer: Page([call.read(answer)], None), call.is_optional)

    pointer = pointer_log(conversation)
    calls = [delete(name) for name in (conversation + PAUSED, pointer) if found.get(name)]
    replies = [name for name in found if name.startswith(f"{pointer}/")]
    if replies and all(found[name] for name in replies):
        return [*calls, sessions.delete_prefix(f"{pointer}/")]
    return calls + [delete(name) for name in replies if found[name]]


def delete_attached(conversation: str) -> Steps[None]:
    """Deletes the replies and the paused run of a conversation, but not its own log."""
    try:
        found = dict((yield from read_pages(candidates(conversation), lambda pair: pair)))
    except (Forbidden, InvalidRequest):
        # The token is for this log alone, or the name is too long to have any.
        return
    for call in deletions(conversation, found):
        yield from read_pages(call, lambda _: None)


def _listing(
    prefix: str, order: Order, wanted: Mapping[str, str], select: Callable[[Log, bool], list[T]]
) -> Call[Page[T]]:
    """`select` gets each log, and whether it is an attachment. A page that may have one is read with the state."""

    def page(start_after: str | None, parameters: Mapping[str, str]) -> Call[Page[T]]:
        def read(answer: Answer) -> Page[T]:
            document = answer.json()
            logs = document["sessions"] if parameters else [{"name": name} for name in document["sessions"]]
            if parameters != WITH_STATE and any(has_attachment_name(log["name"]) for log in logs):
                return Page([], page(start_after, WITH_STATE))
            return selected(logs, None if document["next"] is None else page(document["next"], wanted))

        return Call(sessions.listing(prefix, order, sessions.PAGE_LOGS, start_after=start_after, **parameters), read)

    def selected(logs: list[Log], following: Call[Page[T]] | None) -> Page[T]:
        items: list[T] = []
        for place, log in enumerate(logs):
            is_attached = _is_reply_or_pointer(log)
            if not is_attached and log["name"].endswith(PAUSED):
                return Page(items, check_paused(log, logs[place + 1 :], following))
            items += select(log, is_attached)
        return Page(items, following)

    def check_paused(log: Log, rest: list[Log], following: Call[Page[T]] | None) -> Call[Page[T]]:
        first_entry = page_of(log["name"], range(1))

        def read(answer: Answer) -> Page[T]:
            view, _ = first_entry.read(answer)
            items = [] if view is None else select(log, any(map(_is_head_of_paused_run, view.data())))
            others = selected(rest, following)
            return replace(others, items=items + others.items)

        return Call(first_entry.request, read, first_entry.is_optional)

    return page(None, wanted)


def _is_reply_or_pointer(log: Log) -> bool:
    names = set(log.get("state") or ())
    if pointer_log("") + "/" in log["name"] and names >= {"timeout", "keep_partial"}:
        return True
    if not log["name"].endswith(pointer_log("")):
        return False
    return PENDING_TTL in names or (log["next_index"] == 0 and bool(log["ttl"]) and names <= {POINTER, DECISIONS})


def _is_head_of_paused_run(data: object) -> bool:
    return isinstance(data, dict) and data.keys() >= {"after", "calls", "is_encrypted"}
