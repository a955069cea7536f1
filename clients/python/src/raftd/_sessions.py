"""Session logs, which tell what code ran, from which heap to which: `/v1/sessions`."""

from dataclasses import dataclass
from datetime import datetime
from enum import Enum
from typing import Any

from ._errors import Conflict, NotFound
from ._messages import Answer, Call, Page, Request, json_request, query, segment, thing


class Unset(Enum):
    """An argument that was not given, where None means something else."""

    UNSET = "unset"


UNSET = Unset.UNSET


@dataclass(frozen=True)
class Entry:
    """A step of a session: what code ran, from which heap to which."""

    index: int
    input_heap: str | None
    output_heap: str
    output_fs: str | None
    code: str
    timestamp: datetime
    meta: dict[str, Any] | None = None
    """What else is known of the step, such as its status, its output or its cost."""


@dataclass(frozen=True)
class Origin:
    """The step from which a log was forked."""

    session: str
    through: int


@dataclass(frozen=True)
class SessionInfo:
    """What a log holds, without its entries."""

    first_index: int
    """Greater than 0 once the log was trimmed."""
    next_index: int
    forked_from: Origin | None


def names(prefix: str, start_after: str | None = None) -> Call[Page[str]]:
    def read(answer: Answer) -> Page[str]:
        document = answer.json()
        return Page(document["sessions"], None if document["next"] is None else names(prefix, document["next"]))

    path = "/v1/sessions" + query(prefix=prefix, start_after=start_after)
    return Call(Request(f"list sessions {prefix}*", "GET", path), read)


def info(session: str) -> Call[SessionInfo | None]:
    def read(answer: Answer) -> SessionInfo | None:
        if answer.status == 404:
            return None
        document = answer.json()
        origin = document["forked_from"]
        return SessionInfo(document["first_index"], document["next_index"], Origin(**origin) if origin else None)

    request = Request(f"read session {session}", "GET", _path(session), reads=thing("session", session))
    return Call(request, read, is_optional=True)


def entries(session: str, start_after: int | str | None, newest_first: bool, contains: str | None) -> Call[Page[Entry]]:
    """A page may be empty though there are more: a node reads only so many entries for one that has `contains`."""

    def read(answer: Answer) -> Page[Entry]:
        document = answer.json()
        items = [entry_of(members) for members in document["entries"]]
        following = document["next"]
        return Page(items, None if following is None else entries(session, following, newest_first, contains))

    order = "desc" if newest_first else None
    path = _path(session) + "/entries" + query(start_after=start_after, order=order, contains=contains)
    return Call(Request(f"read session {session}", "GET", path), read)


def latest(session: str) -> Call[Entry | None]:
    def read(answer: Answer) -> Entry | None:
        return None if answer.status == 404 else entry_of(answer.json())

    path = _path(session) + "/entries/latest"
    request = Request(f"read session {session}", "GET", path, reads=thing("session", session))
    return Call(request, read, is_optional=True)


def append(session: str, expected_head: str | None | Unset, **members: object) -> Call[int]:
    """A member that is None is left out."""
    document = {name: value for name, value in members.items() if value is not None}
    if not isinstance(expected_head, Unset):
        document["expected_head"] = expected_head
    request = json_request(f"append to session {session}", "POST", _path(session) + "/entries", document)
    return Call(request, lambda answer: int(answer.json()["index"]))


def fork(session: str, to: str, through: int | None) -> Call[None]:
    subject = f"fork session {session} to {to}"

    def read(answer: Answer) -> None:
        match answer.json()["outcome"]:
            case "target_exists":
                raise Conflict(f"{subject}: {to} exists already. Nothing was changed: take another name.")
            case "source_empty":
                raise NotFound(f"{subject}: {session} has no entries. Nothing was changed: check the name.")
            case "entry_missing":
                raise NotFound(f"{subject}: {session} has no entry {through}. Nothing was changed: check the index.")

    document = {"to": to} if through is None else {"to": to, "through": through}
    return Call(json_request(subject, "POST", _path(session) + "/fork", document), read)


def trim(session: str, before: int) -> Call[int]:
    request = Request(f"trim session {session}", "DELETE", _path(session) + "/entries" + query(before=before))
    return Call(request, lambda answer: int(answer.json()["removed"]))


def delete(session: str) -> Call[bool]:
    request = Request(f"delete session {session}", "DELETE", _path(session))
    return Call(request, lambda answer: bool(answer.json()["deleted"]))


def _path(session: str) -> str:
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
    )
