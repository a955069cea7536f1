"""The stream of changes of a watch: `/v1/watch`, server-sent events.

`Changes` keeps its place, so that the stream goes on at another node after the last event, and not with it."""

from collections import deque
from dataclasses import replace
from typing import Generic

from .._base.json import loads
from .._http.lanes import Lane
from .._http.messages import Call, Request, query
from .._http.sse import Parser
from .._logs.sessions import RECORDS
from . import events
from .events import E, Event, KeyChange, Readers, SessionAppend, SessionExtend


class Changes(Generic[E]):
    def __init__(
        self,
        readers: Readers[E],
        from_revision: int | None,
        after: str | None = None,
        expand: bool = False,
        **prefixes: str,
    ):
        """`prefixes` are the parameters of the request, one for each kind that is wanted. `after` is the `id` of a
        change that was taken, and wins over `from_revision`."""
        self.events: deque[E] = deque()
        """Received, and not yet taken."""
        self.has_begun = from_revision is not None or after is not None
        """True once it is certain which change is the first one."""
        self._readers = readers
        self._prefixes = prefixes
        self._from_revision = from_revision
        self._last_id = after
        self._expand = "true" if expand else None
        self._parser = Parser()

    def call(self) -> Call[None]:
        """Opens the stream, or goes on with it."""
        headers = {} if self._last_id is None else {"Last-Event-ID": self._last_id}
        path = "/v1/watch" + query(**self._prefixes, from_revision=self._from_revision, expand=self._expand)
        # What a broken connection has left of an event comes again.
        self._parser = Parser()
        subject = "watch " + ", ".join(
            name if kind == "session" else f"{name}*" for kind, name in self._prefixes.items()
        )
        return Call(Request(subject, "GET", path, headers, lane=Lane.WATCH), lambda answer: None)

    def take(self, received: bytes) -> None:
        for fields in self._parser.take(received):
            self._take_event(fields)

    def _take_event(self, fields: dict[str, str]) -> None:
        if read := self._readers.get(fields.get("event", "")):
            event = replace(read(loads(fields["data"])), id=fields["id"])
            if not (isinstance(event, SessionAppend | SessionExtend) and event.session.endswith(RECORDS)):
                self.events.append(event)
        # An event `error` needs nothing here: the node ends the stream, and tells the reason when it is asked again.
        if "id" in fields:
            self._last_id = fields["id"]
            self.has_begun = True


def of_keys(prefix: str, from_revision: int | None, after: str | None) -> Changes[KeyChange]:
    return Changes(events.KEYS, from_revision, after, prefix=prefix)


def of_session(session: str, from_revision: int | None, after: str | None, expand: bool = False) -> Changes[Event]:
    return Changes(events.ALL, from_revision, after, expand, session=session)


def of_all(
    keys: str | None,
    sessions: str | None,
    heaps: str | None,
    from_revision: int | None,
    after: str | None,
    expand: bool,
) -> Changes[Event]:
    """Of the kinds that have a prefix, or of all kinds if none has."""
    prefixes = {"prefix": keys, "sessions": sessions, "heaps": heaps}
    given = {kind: prefix for kind, prefix in prefixes.items() if prefix is not None}
    return Changes(events.ALL, from_revision, after, expand, **(given or dict.fromkeys(prefixes, "")))
