"""Session logs, which hold the steps or the messages of a session: `/v1/sessions`."""

from dataclasses import dataclass, field
from datetime import datetime
from functools import partial
from typing import Any, Literal, get_args

from .._base.errors import Conflict, NotFound
from .._base.json import loads
from .._core.arguments import Unset
from .._http.messages import Answer, Call, Page, Request, json_request, paged, paged_deletion, query, segment, thing

Order = Literal["name", "changed"]

ATTACHED = "/@raftd/"
"""Follows a conversation's name in the names of its replies and its paused run. An escaped id never contains it."""
PAUSED = ATTACHED + "paused"
RECORDS = (ATTACHED + "replies/@progress", ATTACHED + "replies/@calls")
"""End the names of the logs in which a job notes its progress. Feeds omit their entries."""
PAGE_LOGS = 1000


@dataclass(frozen=True)
class Entry:
    """A step of a session (what code ran, from which heap to which), or a message, which has `data` instead."""

    index: int
    input_heap: str | None
    output_heap: str
    output_fs: str | None
    code: str
    timestamp: datetime
    meta: dict[str, Any] | None = None
    """Metadata of the step, such as its status, output or cost."""
    id: str | None = None
    """The id of a message, if its writer gave one."""
    data: Any = None
    """The data of a message: any JSON value."""


@dataclass(frozen=True)
class Origin:
    """The step from which a log was forked."""

    session: str
    through: int


@dataclass(frozen=True)
class Closure:
    """How a session log was closed."""

    reason: str | None
    stopped: bool
    """True if it was stopped, False if it is complete."""


@dataclass(frozen=True)
class WriterInfo:
    """The writer that an open session log is bound to."""

    token: int
    """The fencing token of its lease."""
    lost: bool
    """True if that lease has expired or was released."""


@dataclass(frozen=True)
class SessionInfo:
    """The metadata and state of a session log, without its entries."""

    first_index: int
    """Greater than 0 once the log was trimmed."""
    next_index: int
    forked_from: Origin | None
    name: str = field(default="", compare=False)
    revision: int | None = field(default=None, compare=False)
    """The revision of the log's last change."""
    epoch: int | None = field(default=None, compare=False)
    """The revision at which the log was created or last truncated."""
    changed_at: datetime | None = field(default=None, compare=False)
    ttl: float | None = field(default=None, compare=False)
    expires_in: float | None = field(default=None, compare=False)
    """Approximate seconds until the log expires. None without a TTL."""
    state: dict[str, Any] | None = field(default=None, compare=False)
    """None in a listing without `state=True`."""
    closed: Closure | None = field(default=None, compare=False)
    """None while the log is open."""
    writer: WriterInfo | None = field(default=None, compare=False)
    size: int | None = field(default=None, compare=False)
    """In bytes."""


def names(prefix: str, start_after: str | None = None, order: Order = "name") -> Call[Page[str]]:
    request = listing(prefix, order, start_after=start_after)
    return paged(request, "sessions", str, partial(names, prefix, order=order))


def details(
    prefix: str, order: Order, state: bool, start_after: str | None = None, with_attached: bool = False
) -> Call[Page[SessionInfo]]:
    """For an adapter's prefix, under which the name alone identifies an attachment."""

    def listed(log: dict[str, Any]) -> SessionInfo | None:
        is_listed = with_attached or not has_attachment_name(log["name"]) or ATTACHED in prefix
        return info_of(log["name"], log) if is_listed else None

    request = listing(prefix, order, start_after=start_after, detail="true", state="true" if state else None)
    return paged(request, "sessions", listed, partial(details, prefix, order, state, with_attached=with_attached))


def newest(prefix: str, limit: int, after: str | None) -> Call[tuple[list[SessionInfo], str | None]]:
    """One page with the state, most recently changed first, and the `after` of the next page."""

    def read(answer: Answer) -> tuple[list[SessionInfo], str | None]:
        document = answer.json()
        return [info_of(members["name"], members) for members in document["sessions"]], document["next"]

    return Call(listing(prefix, "changed", limit, start_after=after, detail="true", state="true"), read)


def has_attachment_name(name: str) -> bool:
    return f"{ATTACHED}replies/" in f"{name}/" or name.endswith(PAUSED)


def listing(prefix: str, order: Order, limit: int = PAGE_LOGS, **parameters: str | None) -> Request:
    if order not in get_args(Order):
        raise ValueError(f'order must be "name" or "changed", not {order!r}')
    path = "/v1/sessions" + query(prefix=prefix, order=None if order == "name" else order, limit=limit, **parameters)
    return Request(f"list sessions {prefix}*", "GET", path)


def info(session: str) -> Call[SessionInfo | None]:
    def read(answer: Answer) -> SessionInfo | None:
        return None if answer.status == 404 else info_of(session, answer.json())

    request = Request(f"read session {session}", "GET", path_of(session), reads=thing("session", session))
    return Call(request, read, is_optional=True)


def entries(session: str, start_after: int | str | None, newest_first: bool, contains: str | None) -> Call[Page[Entry]]:
    """A page may be empty though there are more: a node reads only so many entries for one that has `contains`."""
    order = "desc" if newest_first else None
    path = path_of(session) + "/entries" + query(start_after=start_after, order=order, contains=contains)
    request = Request(f"read session {session}", "GET", path)
    return paged(request, "entries", entry_of, lambda after: entries(session, after, newest_first, contains))


def latest(session: str) -> Call[Entry | None]:
    def read(answer: Answer) -> Entry | None:
        return None if answer.status == 404 else entry_of(answer.json())

    path = path_of(session) + "/entries/latest"
    request = Request(f"read session {session}", "GET", path, reads=thing("session", session))
    return Call(request, read, is_optional=True)


def append(session: str, expected_head: str | None | Unset, **members: object) -> Call[int]:
    """A member that is None is left out."""
    document = {name: value for name, value in members.items() if value is not None}
    if not isinstance(expected_head, Unset):
        document["expected_head"] = expected_head
    request = json_request(f"append to session {session}", "POST", path_of(session) + "/entries", document)
    return Call(request, lambda answer: int(answer.json()["index"]))


def fork(session: str, to: str, through: int | None) -> Call[None]:
    subject = f"fork session {session} to {to}"

    def read(answer: Answer) -> None:
        match answer.json()["outcome"]:
            case "target_exists":
                raise Conflict(f"{subject}: {to} already exists. Nothing was changed: choose another name.")
            case "source_empty":
                raise NotFound(f"{subject}: {session} has no entries. Nothing was changed: check the name.")
            case "entry_missing":
                raise NotFound(f"{subject}: {session} has no entry {through}. Nothing was changed: check the index.")

    document = {"to": to} if through is None else {"to": to, "through": through}
    return Call(json_request(subject, "POST", path_of(session) + "/fork", document), read)


def trim(session: str, before: int) -> Call[int]:
    request = Request(f"trim session {session}", "DELETE", path_of(session) + "/entries" + query(before=before))
    return Call(request, lambda answer: int(answer.json()["removed"]))


def delete_prefix(prefix: str) -> Call[Page[int]]:
    return paged_deletion(Request(f"delete sessions {prefix}*", "DELETE", "/v1/sessions" + query(prefix=prefix)))


def path_of(session: str) -> str:
    return f"/v1/sessions/{segment(session)}"


def entry_of(members: dict[str, Any]) -> Entry:
    return Entry(
        index=members["index"],
        input_heap=members["input_heap"],
        output_heap=members["output_heap"],
        output_fs=members["output_fs"],
        code=members["code"],
        timestamp=datetime.fromisoformat(members["timestamp"]),
        meta=members.get("meta"),
        id=members.get("id"),
        data=data_of(members),
    )


def is_message(members: dict[str, Any]) -> bool:
    return "data" in members or "data_text" in members


def data_of(members: dict[str, Any]) -> Any:
    """raftd does not check `data_text`. If it is not JSON, the data is that text, and the log stays readable."""
    if "data_text" not in members:
        return members.get("data")
    try:
        return loads(members["data_text"])
    except ValueError:
        return members["data_text"]


def time_of(text: str | None) -> datetime | None:
    return None if text is None else datetime.fromisoformat(text)


def info_of(name: str, members: dict[str, Any]) -> SessionInfo:
    origin = members["forked_from"]
    closed = members.get("closed")
    writer = members.get("writer")
    return SessionInfo(
        members["first_index"],
        members["next_index"],
        Origin(**origin) if origin else None,
        name,
        changed_at=time_of(members.get("changed_at")),
        closed=Closure(closed["reason"], closed["stopped"]) if closed else None,
        writer=WriterInfo(writer["token"], writer["lost"]) if writer else None,
        **{member: members.get(member) for member in ("revision", "epoch", "ttl", "expires_in", "state", "size")},
    )
