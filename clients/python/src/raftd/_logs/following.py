"""A reader's position in one session log: `/v1/sessions/NAME/stream`, as server-sent events."""

import re
from collections import deque
from dataclasses import dataclass
from numbers import Integral
from typing import Any

from .._base.errors import RaftdError, Stopped
from .._base.json import loads
from .._core.refusals import refusal
from .._http.lanes import Lane
from .._http.messages import Answer, Call, Request, query, thing
from .._http.sse import Parser
from .sessions import Closure, Entry, entry_of, path_of
from .views import SessionContents

_OFFSET = re.compile(r"[0-9a-f]{16}(_[0-9a-f]{16}){2}")
_NO_STEP = {"input_heap": None, "output_heap": "", "output_fs": None, "code": ""}
_STATUSES = {"not_found": 404, "writer_lost": 409, "log_reset": 410, "log_trimmed": 410}
"""Of the failures in an open stream that every node would report. After any other, the reader reconnects."""


@dataclass(frozen=True, kw_only=True)
class FollowedEntry(Entry):
    """An Entry with its position in the log."""

    offset: str
    """`follow(after=offset)` resumes after this entry, in any process."""


class Following:
    def __init__(self, session: str, after: str | int | SessionContents | None, wait: float, longest_wait: float):
        """`longest_wait` is the part of `wait` that one request may take."""
        self.entries: deque[FollowedEntry] = deque()
        """Received, and not yet taken."""
        self.closure: Closure | None = None
        self.has_begun = False
        """True once it is certain which entry is the first one."""
        self.has_ended = False
        """True once the node has reported why the current response ends."""
        self._session = session
        self._position = _position(after)
        self._wait = wait
        self._longest_wait = longest_wait
        self._wait_left = wait
        self._requested_wait = 0.0
        self._failure: RaftdError | None = None
        self._parser = Parser()

    def call(self) -> Call[None]:
        """Opens the stream, or resumes it."""

        def read(answer: Answer) -> None:
            if answer.status != 200:
                self._take_failure(answer)

        self.has_ended = False
        self._parser = Parser()
        self._requested_wait = min(self._wait_left, self._longest_wait)
        return Call(self._request, read, wait=self._requested_wait, accepts=lambda answer: answer.status in (404, 409))

    def take(self, received: bytes) -> None:
        for event in self._parser.take(received):
            match event.get("event"):
                case "data":
                    self._take_entries(loads(event["data"]), event["id"])
                case "control":
                    self._take_control(loads(event["data"]))
                case "failed":
                    if status := _STATUSES.get(loads(event["data"])["code"]):
                        self._take_failure(Answer(status, body=event["data"].encode()))

    def check(self) -> None:
        """Raises what follows the last entry. A failure is raised once, so that the reader can try again."""
        if self.closure is not None and self.closure.stopped:
            raise stopped(self._request.subject, self.closure)
        if (failure := self._failure) is not None:
            self._failure = None
            self._wait_left = self._wait
            raise failure

    @property
    def _request(self) -> Request:
        name = self._session
        parameters = query(live="sse", **self._position, wait=round(self._requested_wait, 3) or None)
        path = f"{path_of(name)}/stream{parameters}"
        return Request(f"follow session {name}", "GET", path, lane=Lane.WATCH, reads=thing("session", name))

    def _take_entries(self, items: list[dict[str, Any]], offset: str) -> None:
        epoch, _, cluster = offset.split("_")
        for item in items:
            entry = entry_of(_NO_STEP | item)
            self.entries.append(FollowedEntry(**vars(entry), offset=f"{epoch}_{entry.index + 1:016x}_{cluster}"))
        self._position = {"offset": offset}
        self.has_begun = True
        self._wait_left = self._wait

    def _take_control(self, control: dict[str, Any]) -> None:
        self._position = {"offset": control["streamNextOffset"]}
        if not self.has_begun or (control.get("upToDate") and not control.get("writerLost")):
            self._wait_left = self._wait
        self.has_begun = True
        if control.get("streamClosed"):
            self.closure = Closure(control.get("closeReason"), control.get("stopped", False))
            self.has_ended = True

    def _take_failure(self, answer: Answer) -> None:
        self.has_ended = True
        may_appear = answer.status == 404 and self._position.get("offset") in ("-1", "now")
        if may_appear:
            # Every entry of a log that appears later is after "now".
            self._position = {"offset": "-1"}
        self._wait_left -= self._requested_wait
        if self._wait_left <= 0 or not (may_appear or answer.error["code"] == "writer_lost"):
            self._failure = refusal(self._request, answer, False)


def stopped(subject: str, closure: Closure) -> Stopped:
    reason = "" if closure.reason is None else f" ({closure.reason})"
    return Stopped(f"{subject}: the log was stopped{reason}. It takes no more entries.", reason=closure.reason)


def _position(after: object) -> dict[str, str]:
    if after is None:
        return {"offset": "-1"}
    if isinstance(after, SessionContents):
        return {"epoch": str(after.epoch)} | ({"start_after": str(after.next_index - 1)} if after.next_index else {})
    expected = 'after must be the offset or index of an entry, "now", a result of read(), or None'
    if isinstance(after, str):
        if after not in ("now", "-1") and not _OFFSET.fullmatch(after):
            raise ValueError(f"{expected}, not {after!r}")
        return {"offset": after}
    if not isinstance(after, Integral) or isinstance(after, bool):
        raise TypeError(f"{expected}, not {type(after).__name__}")
    if int(after) < -1:
        raise ValueError(f"{expected}, not {after}")
    return {"offset": "-1"} if int(after) == -1 else {"start_after": str(after)}
