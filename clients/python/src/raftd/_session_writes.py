"""The atomic write to a session log: `POST /v1/sessions/NAME`."""

import json
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import cached_property
from typing import Any, TypeVar

from . import _json
from ._arguments import check, list_of
from ._errors import Conflict, SessionChanged
from ._keys import if_revision
from ._messages import Answer, Call, Request
from ._sessions import UNSET, Closure, Unset, path_of, time_of
from ._transactions import Operation

T = TypeVar("T")

MAX_ENTRIES = 1000
"""Of one write."""
MAX_REASON_BYTES = 512
MAX_VALUES = 200_000
"""The JSON values that the entries of one write send as `data`. With their names and the largest state, a body stays
below raftd's limit of a million."""


class StaleStage(Conflict):
    """The stage is gone, or the log no longer ends where the stage begins."""


@dataclass(frozen=True)
class Message:
    """The data of an entry together with its id. Where no id is needed, pass the data itself."""

    data: Any
    id: str | None = None
    """1 to 512 bytes. Only `append_new` keeps ids unique."""

    def __post_init__(self) -> None:
        check(id=self.id)


@dataclass(frozen=True)
class WriteResult:
    """A session log after a write."""

    revision: int
    """The revision of the log's last change."""
    epoch: int
    next_index: int
    created: bool
    changed_at: datetime | None


@dataclass(frozen=True)
class Write:
    """What one write does, in this order."""

    truncate: int | None = None
    append: Sequence[Message] = ()
    set: Mapping[str, Any] = field(default_factory=dict)
    unset: Sequence[str] = ()
    ttl: float | None | Unset = UNSET
    keys: Sequence[Operation] = ()
    stage: str | None = None
    """The id of a stage that holds the entries of `append`."""
    close: Closure | None = None
    as_writer: bool = False
    """Binds the log to the lease of the request."""

    @cached_property
    def body(self) -> bytes:
        members = {"set": dict(self.set), "unset": list(self.unset), "keys": [each._document() for each in self.keys]}
        document: dict[str, Any] = {name: value for name, value in members.items() if value}
        if self.truncate is not None:
            document["truncate"] = int(self.truncate)
        if not isinstance(self.ttl, Unset):
            document["ttl"] = None if self.ttl is None else float(self.ttl)
        if self.stage is not None:
            document["staged"] = {"id": self.stage, "count": len(self.append)}
        if self.close is not None:
            document["close"] = {name: value for name, value in vars(self.close).items() if value} or True
        if self.as_writer:
            document["writer"] = True
        parts = [_json.dumps(document)[1:-1].encode()] if document else []
        if self.append and self.stage is None:
            parts.append(b'"append":[%b]' % b",".join(encoded(self.append)))
        return b"{%b}" % b",".join(parts)


def closure(reason: str | None, stopped: bool = False) -> Closure:
    check(reason=reason)
    if reason is not None and not 0 < len(reason.encode()) <= MAX_REASON_BYTES:
        raise ValueError(f"reason must have 1 to {MAX_REASON_BYTES} bytes, or be None")
    return Closure(reason, stopped)


def message_of(data: Any) -> Message:
    return data if isinstance(data, Message) else Message(dict(data) if isinstance(data, Mapping) else data)


def messages_of(name: str, entries: Iterable[Any]) -> list[Message]:
    """Raises TypeError for a single entry, which would otherwise be taken apart."""
    # Pydantic models and named tuples iterate over their fields.
    is_model = str(getattr(getattr(entries, "__iter__", None), "__module__", "")).startswith("pydantic.")
    if isinstance(entries, Mapping | str) or is_model or hasattr(entries, "_fields"):
        raise TypeError(f"{name} must be a list of messages, not {type(entries).__name__}: put one message in a list")
    return [each if isinstance(each, Message) else Message(each) for each in list_of(name, entries, object, "messages")]


def write(session: str, body: bytes, revision: int | None = None, must_exist: bool = False) -> Call[WriteResult]:
    """`revision` is the one that the log must have; 0: it must not exist."""

    def read(answer: Answer) -> WriteResult:
        document = answer.json()
        head = document["revision"], document["epoch"], document["next_index"]
        return WriteResult(*head, document["created"], time_of(document["changed_at"]))

    condition = {"If-Match": "*"} if must_exist and revision is None else if_revision(revision)
    headers = {"Content-Type": "application/json", **condition}
    return conditional(Call(Request(f"write to session {session}", "POST", path_of(session), headers, body), read))


def delete(session: str, revision: int | None) -> Call[bool]:
    request = Request(f"delete session {session}", "DELETE", path_of(session), if_revision(revision))
    return conditional(Call(request, lambda answer: bool(answer.json()["deleted"])))


def changed(subject: str, revision: int | None) -> SessionChanged:
    """`revision` is the log's present one."""
    problem = "does not exist, or was deleted or has expired" if revision is None else f"is at revision {revision} now"
    return SessionChanged(f"{subject}: the log {problem}. Nothing was changed: read it again.", revision=revision)


def conditional(call: Call[T]) -> Call[T]:
    """Makes a failed condition raise SessionChanged or StaleStage."""

    def is_mismatch(answer: Answer) -> bool:
        codes = ("revision_mismatch", "index_mismatch", "stage_mismatch")
        return answer.status in (409, 412) and answer.error["code"] in codes

    def read(answer: Answer) -> T:
        if not is_mismatch(answer):
            return call.read(answer)
        if answer.error["code"] == "revision_mismatch":
            raise changed(call.request.subject, answer.error["revision"])
        raise StaleStage(f"{call.request.subject}: {answer.error['error']}")

    return replace(call, read=read, accepts=lambda answer: is_mismatch(answer) or call.accepts(answer))


def encoded(messages: Iterable[Message]) -> Iterable[bytes]:
    """Each as an item of `append`."""
    values_left = MAX_VALUES
    for message in messages:
        name = b"" if message.id is None else b'"id":%b,' % json.dumps(message.id).encode()
        data = _json.members(message.data) if _json.is_record(message.data) else message.data
        if strict := _json.strict(data, values_left):
            values_left -= strict[1]
            yield b'{%b"data":%b}' % (name, strict[0])
        else:
            yield b'{%b"data_text":%b}' % (name, json.dumps(_json.dumps(data), ensure_ascii=False).encode())
