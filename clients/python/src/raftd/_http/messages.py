"""Requests and answers as data. Nothing here sends anything.

They are never modified. They are not frozen only because a frozen dataclass is slow to create."""

import json
import re
from base64 import b64decode, b64encode
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from math import inf
from os import urandom
from typing import Any, Generic, TypeVar
from urllib.parse import quote, unquote_to_bytes, urlencode

from .._base.json import loads
from .._base.sources import Source
from .lanes import Lane

T = TypeVar("T")

LONGEST_KEY = 255
"""Of an idempotency key."""
_PLAIN_NAME = re.compile(r"[A-Za-z0-9_/-]+")


@dataclass(slots=True)
class Request:
    """A request that any node can serve."""

    subject: str
    """What it does to what, for messages: `put order/17`."""
    method: str
    path: str
    """Percent-encoded, with the query."""
    headers: Mapping[str, str] = field(default_factory=dict)
    body: bytes | Source = b""
    is_transfer: bool = False
    """True if it may take any time while its bytes move."""
    lane: Lane = Lane.CALL
    reads: tuple[str, bytes] | None = None
    """The kind and name of what it reads, if a 404 can mean that this is absent. See `thing`."""
    meanwhile: Callable[[], None] | None = None
    """Work to do while the node prepares its response. Each attempt calls it after sending."""
    is_dry_run: bool = False

    @property
    def is_write(self) -> bool:
        return self.method not in ("GET", "HEAD") and not self.is_dry_run

    def with_headers(self, headers: Mapping[str, str]) -> "Request":
        return Request(
            self.subject,
            self.method,
            self.path,
            headers,
            self.body,
            self.is_transfer,
            self.lane,
            self.reads,
            self.meanwhile,
            self.is_dry_run,
        )


@dataclass(slots=True)
class Answer:
    status: int
    headers: Mapping[str, str] = field(default_factory=dict)
    """Their names are in lower case."""
    body: bytes = b""
    moving_seconds: float = 0.0
    """How long the bytes of a transfer moved."""

    @property
    def has_version(self) -> bool:
        """True if it comes from the client port of a node that this client supports."""
        return "raftd-version" in self.headers

    @property
    def revision(self) -> int:
        """A compressing proxy makes the entity tag weak, or appends the encoding to it."""
        return int(self.headers["etag"].removeprefix("W/").strip('"').partition("-")[0])

    @property
    def store_revision(self) -> int | None:
        """The revision of the state from which a session or heap was read."""
        text = self.headers.get("raftd-revision", "")
        return int(text) if text.isdecimal() else None

    def json(self) -> Any:
        return loads(self.body.decode())

    @property
    def error(self) -> dict[str, Any]:
        """`{"error": message, "code": code}` and more. A port with TLS, or a proxy, may answer with something else."""
        try:
            document = self.json()
        except ValueError:
            document = None
        if isinstance(document, dict) and isinstance(document.get("error"), str):
            code = document.get("code")
            return document | {"code": code if isinstance(code, str) else ""}
        line = self.body.split(b"\n", 1)[0].decode(errors="replace").strip()
        is_text = self.headers.get("content-type", "").startswith("text/plain")
        return {"error": line if is_text and line else f"HTTP status {self.status}", "code": ""}


@dataclass(slots=True)
class Call(Generic[T]):
    """A request, and how to read its answer."""

    request: Request
    read: Callable[[Answer], T]
    is_optional: bool = False
    """True if `read` also takes the answer that there is no such thing."""
    time_limit: float = inf
    """In seconds. The call ends sooner than others if this is less than the client's timeout."""
    wait: float = 0.0
    """The seconds that a node may take on purpose before it answers."""
    is_done: Callable[[T], bool] = lambda _: True
    """Whether the result says that it was done. A transaction may find that its conditions are not met."""
    accepts: Callable[[Answer], bool] = lambda _: False
    """Whether `read` takes an answer that would otherwise be an error, or be tried again."""
    needs_key: bool = True
    """False for a write whose own condition makes a retry safe without an Idempotency-Key."""
    has_fallback: bool = False
    """True if the caller can do without this route. A proxy that rejects it is then not a wrong address."""


@dataclass(slots=True)
class Page(Generic[T]):
    """A part of a list, and the call for the next part."""

    items: list[T]
    next: "Call[Page[T]] | None"


def paged(
    request: Request, member: str, item_of: Callable[[Any], T | None], after: Callable[[str], Call[Page[T]]]
) -> Call[Page[T]]:
    """A page of the list in this `member` of the response, without None. `after` makes the call for the next one."""

    def read(answer: Answer) -> Page[T]:
        document = answer.json()
        items = [item for item in map(item_of, document[member]) if item is not None]
        return Page(items, None if document["next"] is None else after(document["next"]))

    return Call(request, read)


def paged_deletion(request: Request) -> Call[Page[int]]:
    """Each page has the number of keys or logs that one write has deleted."""

    def read(answer: Answer) -> Page[int]:
        document = answer.json()
        return Page([document["deleted"]], None if document["next"] is None else paged_deletion(request))

    return Call(request, read)


def new_key() -> str:
    """A random idempotency key."""
    return urandom(16).hex()


def named(call: Call[T], key: str | None) -> Call[T]:
    """The write under the caller's own idempotency key, if there is one. Raises ValueError if it is none."""
    if key is None:
        return call
    if not (0 < len(key) <= LONGEST_KEY and key.isascii() and key.isprintable()) or " " in key or '"' in key:
        raise ValueError(f"idempotency_key must be 1 to {LONGEST_KEY} visible ASCII characters, without quotes")
    return replace(call, request=call.request.with_headers({**call.request.headers, "Idempotency-Key": key}))


def json_request(subject: str, method: str, path: str, document: object) -> Request:
    return Request(subject, method, path, {"Content-Type": "application/json"}, json.dumps(document).encode())


def thing(kind: str, name: str) -> tuple[str, bytes]:
    """A key, session, heap or lease as the header `Raftd-Absent` identifies it."""
    return kind, unquote_to_bytes(segment(name))


def segment(name: str) -> str:
    """A key or a name as one part of a path. Nobody on the way may take it for a relative path."""
    if _PLAIN_NAME.fullmatch(name):
        # `replace` returns a plain str, which would change the path under which a member of a str Enum is stored.
        return name.replace("/", "%2F") if "/" in name else name
    return quote(name, safe="").replace(".", "%2E") if name in (".", "..") else quote(name, safe="")


def query(**parameters: str | float | list[str] | None) -> str:
    """The query of a path, without the parameters that are None. A list repeats its parameter."""
    given = {name: value for name, value in parameters.items() if value is not None}
    return "?" + urlencode(given, doseq=True, quote_via=quote)


def value_members(value: bytes | str) -> dict[str, str]:
    """A value in a JSON object."""
    return {"value": value} if isinstance(value, str) else {"value_base64": b64encode(value).decode()}


def key_of(members: Mapping[str, str]) -> str:
    """The key in a JSON object. Clients of etcd may write any bytes: those that are not UTF-8 become surrogates."""
    return members["key"] if "key" in members else b64decode(members["key_base64"]).decode(errors="surrogateescape")


def value_of(members: Mapping[str, str]) -> bytes:
    """The value in a JSON object: raftd writes text as it is, and other bytes in Base64."""
    return members["value"].encode() if "value" in members else b64decode(members["value_base64"])
