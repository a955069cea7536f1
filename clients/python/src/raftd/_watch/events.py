"""What a watch tells: a class for each kind of change."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, TypeVar

from .._http.messages import key_of, value_of
from .._logs.sessions import Entry, Origin, entry_of


@dataclass(frozen=True, kw_only=True)
class Change:
    """What each change has."""

    id: str = field(default="", compare=False)
    """Its place. A watch with `after=id` goes on behind it: several changes may have one revision."""


@dataclass(frozen=True)
class KeyChange(Change):
    """A key was written or deleted."""

    key: str
    value: bytes | None
    """None if the key was deleted."""
    revision: int
    expired: bool = False
    """True if the key was deleted because its TTL expired or its lease ended."""


@dataclass(frozen=True)
class SessionAppend(Change):
    """An entry was appended to a session log."""

    session: str
    index: int
    entry: Entry | None
    """None if the entry has since been removed."""
    revision: int


@dataclass(frozen=True)
class SessionExtend(Change):
    """More entries than fit one write were appended atomically. Only a feed with `expand=False` reports it."""

    session: str
    first_index: int
    """Of the first new entry."""
    next_index: int
    revision: int


@dataclass(frozen=True)
class SessionFork(Change):
    """A session log was copied from another."""

    session: str
    """The name of the new log."""
    forked_from: Origin
    revision: int


@dataclass(frozen=True)
class SessionTrim(Change):
    """The oldest entries of a session log were removed."""

    session: str
    first_index: int
    """The entries before it were removed."""
    revision: int


@dataclass(frozen=True)
class SessionTruncate(Change):
    """The newest entries of a session log were removed."""

    session: str
    next_index: int
    """The entries from this index onward were removed."""
    revision: int


@dataclass(frozen=True)
class SessionUpdate(Change):
    """The state or the TTL of a session log was changed, it was bound or closed, or an empty log was created."""

    session: str
    revision: int


@dataclass(frozen=True)
class SessionDelete(Change):
    """A session log was deleted."""

    session: str
    revision: int
    expired: bool = False
    """True if its TTL expired."""


@dataclass(frozen=True)
class HeapTags(Change):
    """The tags of a heap were changed."""

    heap: str
    tags: dict[str, str] | None
    """The resulting tags. None if they have changed again, which a later event reports."""
    revision: int


@dataclass(frozen=True)
class HeapWrite(Change):
    """The contents of a heap were written."""

    heap: str
    size: int
    revision: int


@dataclass(frozen=True)
class HeapDelete(Change):
    """A heap was deleted with its contents and tags."""

    heap: str
    revision: int


Event = (
    KeyChange
    | SessionAppend
    | SessionExtend
    | SessionFork
    | SessionTrim
    | SessionTruncate
    | SessionUpdate
    | SessionDelete
    | HeapTags
    | HeapWrite
    | HeapDelete
)

E = TypeVar("E", bound=Event)
Readers = Mapping[str, Callable[[dict[str, Any]], E]]
"""By the name that raftd gives to a kind of change: how it is read."""


def _put(members: dict[str, Any]) -> KeyChange:
    return KeyChange(key_of(members), value_of(members), members["revision"])


def _delete(members: dict[str, Any]) -> KeyChange:
    return KeyChange(key_of(members), None, members["revision"], members.get("expired", False))


def _append(members: dict[str, Any]) -> SessionAppend:
    entry = None if members.get("dropped") else entry_of(members)
    return SessionAppend(members["session"], members["index"], entry, members["revision"])


def _extend(members: dict[str, Any]) -> SessionExtend:
    return SessionExtend(members["session"], members["first_index"], members["next_index"], members["revision"])


def _fork(members: dict[str, Any]) -> SessionFork:
    return SessionFork(members["session"], Origin(**members["forked_from"]), members["revision"])


def _session_delete(members: dict[str, Any]) -> SessionDelete:
    return SessionDelete(members["session"], members["revision"], members.get("expired", False))


KEYS: Readers[KeyChange] = {"put": _put, "delete": _delete}
ALL: Readers[Event] = {
    **KEYS,
    "session_append": _append,
    "session_extend": _extend,
    "session_fork": _fork,
    "session_trim": lambda members: SessionTrim(members["session"], members["first_index"], members["revision"]),
    "session_truncate": lambda members: SessionTruncate(members["session"], members["next_index"], members["revision"]),
    "session_update": lambda members: SessionUpdate(members["session"], members["revision"]),
    "session_delete": _session_delete,
    "heap_write": lambda members: HeapWrite(members["heap"], members["size"], members["revision"]),
    "heap_delete": lambda members: HeapDelete(members["heap"], members["revision"]),
    "heap_tags": lambda members: HeapTags(members["heap"], members.get("tags"), members["revision"]),
}
