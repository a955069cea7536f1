"""Between httpcore and the data that `attempts` deals in. All that both clients share of HTTP is here."""

from collections.abc import AsyncIterator, Iterator, Mapping
from functools import lru_cache
from typing import NamedTuple
from urllib.parse import urlsplit

import httpcore

from ._attempts import Failure, Send
from ._encodings import decoded
from ._files import Source
from ._messages import Answer
from ._version import __version__

NOT_SENT = (httpcore.ConnectError, httpcore.ConnectTimeout, httpcore.PoolTimeout, httpcore.LocalProtocolError)
FAILURES = (
    httpcore.NetworkError,
    httpcore.TimeoutException,
    httpcore.ProtocolError,
    # The pool, or the event loop, was closed meanwhile.
    RuntimeError,
)

HINTS = {
    "WRONG_VERSION_NUMBER": "this port does not use TLS: use http://",
    "CERTIFICATE_VERIFY_FAILED": "if the cluster has its own CA, pass the CA certificate as authority=",
}
SILENCES: dict[type[Exception], str] = {
    httpcore.ConnectTimeout: "timed out connecting",
    httpcore.ReadTimeout: "timed out waiting for a response",
    httpcore.WriteTimeout: "timed out sending the request",
}


class _Place(NamedTuple):
    scheme: bytes
    host: bytes
    port: int | None
    authority: str
    path: str


@lru_cache(maxsize=1024)
def _place(url: str) -> _Place:
    parts = urlsplit(url)
    return _Place(parts.scheme.encode(), (parts.hostname or "").encode("idna"), parts.port, parts.netloc, parts.path)


def request_of(
    step: Send,
    access_headers: Mapping[str, str],
    silence: float | None = None,
    pieces: Iterator[bytes] | AsyncIterator[bytes] | None = None,
) -> httpcore.Request:
    """`silence` is how long the answer may pause, if that is not the time of the step. `pieces` are those of a
    body that is a Source."""
    place = _place(step.node.url)
    request = step.request
    headers = {"Host": place.authority, "User-Agent": f"raftd-python/{__version__}", "Accept-Encoding": "identity"}
    if request.is_write:
        headers["Content-Length"] = str(len(request.body))
    return httpcore.Request(
        request.method,
        httpcore.URL(scheme=place.scheme, host=place.host, port=place.port, target=place.path + request.path),
        headers=list((headers | {**request.headers, **access_headers}).items()),
        content=pieces if isinstance(request.body, Source) else request.body,
        extensions={
            "timeout": dict.fromkeys(("connect", "write", "pool"), step.timeout) | {"read": silence or step.timeout}
        },
    )


def answer_of(response: httpcore.Response, body: bytes, moving_seconds: float = 0.0) -> Answer:
    headers = {name.decode("latin-1").lower(): value.decode("latin-1") for name, value in response.headers}
    return Answer(response.status, headers, decoded(headers, body), moving_seconds)


def failure_of(error: Exception, moving_seconds: float = 0.0) -> Failure:
    reason = SILENCES.get(type(error)) or str(error) or type(error).__name__
    hint = next((f"; {hint}" for mark, hint in HINTS.items() if mark in reason), "")
    return Failure(reason + hint, was_sent=not isinstance(error, NOT_SENT), moving_seconds=moving_seconds)
