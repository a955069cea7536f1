"""The atomic write to a session log: `POST /v1/sessions/NAME`."""

import json
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any, TypeVar

from .._base import json as _json
from .._base.errors import Conflict, SessionChanged
from .._core.arguments import UNSET, Unset, check, list_of
from .._http.messages import Answer, Call, Request, query
from .._kv.keys import if_revision
from .._kv.transactions import Operation
from .sessions import Closure, SessionInfo, info_of, path_of, time_of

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
        if self.id is not None:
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
class Inspection:
    """What the response to a write or a dry run says about the log."""

    is_complete: bool
    """False if the node could not read the log, so that `info` is missing."""
    info: SessionInfo | None
    """After the write, or without the dry run."""
    lease_token: int | None | Unset
    """After a write: that of the lease with the log's name, or None if it is free. Unset if the node cannot tell."""
    limit: int | None
    """After a dry run: the node's --max-session-size in bytes, if it has one."""


@dataclass(slots=True)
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
    _body: bytes = field(default=b"", init=False, repr=False, compare=False)

    @property
    def body(self) -> bytes:
        self._body = self._body or self._encode()
        return self._body

    def _encode(self) -> bytes:
        document: dict[str, Any] = {}
        if self.set:
            document["set"] = dict(self.set)
        if self.unset:
            document["unset"] = list(self.unset)
        if self.keys:
            document["keys"] = [each._document() for each in self.keys]
        if self.truncate is not None:
            document["truncate"] = int(self.truncate)
        if self.ttl is not UNSET:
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


def check_condition(if_revision: int | None, if_exists: bool) -> None:
    check(if_revision=if_revision, if_exists=if_exists)
    if if_exists and if_revision == 0:
        raise ValueError("if_exists contradicts if_revision=0, which means that the log must not exist")


def closure(reason: str | None, stopped: bool = False) -> Closure:
    check(reason=reason)
    if reason is not None and not 0 < len(reason.encode()) <= MAX_REASON_BYTES:
        raise ValueError(f"reason must have 1 to {MAX_REASON_BYTES} bytes, or be None")
    return Closure(reason, stopped)


def message_of(data: Any) -> Message:
    return data if isinstance(data, Message) else Message(dict(data) if isinstance(data, (dict, Mapping)) else data)


def messages_of(name: str, entries: Iterable[Any]) -> list[Message]:
    """Raises TypeError for a single entry, which would otherwise be taken apart."""
    if type(entries) is not list:
        # Pydantic models and named tuples iterate over their fields.
        is_model = str(getattr(getattr(entries, "__iter__", None), "__module__", "")).startswith("pydantic.")
        is_fields = hasattr(entries, "_fields") and not all(map(_is_whole_message, entries))
        if isinstance(entries, Mapping | str) or is_model or is_fields:
            kind = type(entries).__name__
            raise TypeError(f"{name} must be a list of messages, not {kind}: put one message in a list")
        entries = list_of(name, entries, object, "messages")
    return [each if isinstance(each, Message) else Message(each) for each in entries]


def _is_whole_message(value: object) -> bool:
    return isinstance(value, Mapping) or _json.is_record(value)


def write(session: str, body: bytes, revision: int | None = None, must_exist: bool = False) -> Call[WriteResult]:
    """`revision` is the one that the log must have; 0: it must not exist."""
    headers = {"Content-Type": "application/json"}
    if revision is not None:
        headers |= if_revision(revision)
    elif must_exist:
        headers["If-Match"] = "*"
    return conditional(Request(f"write to session {session}", "POST", path_of(session), headers, body), _result_of)


def inspected(session: str, call: Call[WriteResult], is_dry_run: bool) -> Call[Inspection]:
    """The write, with the log's info. A dry run changes nothing, and raises what the write would."""

    def read(answer: Answer) -> Inspection:
        document = answer.json()
        info = document.get("info") and info_of(session, document["info"])
        return Inspection("info" in document, info, document.get("lease_token", UNSET), document.get("limit"))

    path = call.request.path + query(info="true", dry_run="true" if is_dry_run else None)
    return conditional(replace(call.request, path=path, is_dry_run=is_dry_run), read)


def dry_run(session: str, body: bytes, revision: int | None = None, must_exist: bool = False) -> Call[Inspection]:
    return inspected(session, write(session, body, revision, must_exist), is_dry_run=True)


def _result_of(answer: Answer) -> WriteResult:
    document = answer.json()
    changed_at = time_of(document["changed_at"])
    return WriteResult(document["revision"], document["epoch"], document["next_index"], document["created"], changed_at)


def delete(session: str, revision: int | None, attached: bool = False) -> Call[bool]:
    """`attached` is for an application's own deletion. Expiry, pruning and migration leave replies and paused runs."""
    path = path_of(session) + query(attached="true" if attached else "false")
    request = Request(f"delete session {session}", "DELETE", path, if_revision(revision))
    return conditional(request, lambda answer: bool(answer.json()["deleted"]))


def changed(subject: str, revision: int | None) -> SessionChanged:
    """`revision` is the log's present one."""
    problem = "does not exist, or was deleted or has expired" if revision is None else f"is at revision {revision} now"
    return SessionChanged(f"{subject}: the log {problem}. Nothing was changed: read it again.", revision=revision)


def conditional(request: Request, read: Callable[[Answer], T]) -> Call[T]:
    """A call whose failed condition raises SessionChanged or StaleStage."""

    def read_checked(answer: Answer) -> T:
        if answer.status < 300 or not _is_mismatch(answer):
            return read(answer)
        if answer.error["code"] == "revision_mismatch":
            raise changed(request.subject, answer.error["revision"])
        raise StaleStage(f"{request.subject}: {answer.error['error']}")

    return Call(request, read_checked, accepts=_is_mismatch)


def _is_mismatch(answer: Answer) -> bool:
    codes = ("revision_mismatch", "index_mismatch", "stage_mismatch")
    return answer.status in (409, 412) and answer.error["code"] in codes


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
