"""Serializes HTTP/1.1 requests."""

from collections.abc import Mapping
from functools import lru_cache
from typing import NamedTuple
from urllib.parse import urlsplit

from .._version import __version__
from .messages import Request
from .network import Origin


class Endpoint(NamedTuple):
    """What all requests to one address have in common."""

    origin: Origin
    path: str
    header_lines: str

    def head(self, request: Request, access_headers: Mapping[str, str]) -> bytes:
        """The request line and headers. Raises ValueError for text that could break out of its place."""
        target = self.path + request.path
        if " " in target or not (target.isascii() and target.isprintable()):
            raise ValueError(f"the path {target!r} must be percent-encoded")
        lines = _lines({**request.headers, **access_headers})
        length = f"Content-Length: {len(request.body)}\r\n" if request.method not in ("GET", "HEAD") else ""
        return f"{request.method} {target} HTTP/1.1\r\n{self.header_lines}{length}{lines}\r\n".encode()


@lru_cache(maxsize=1024)
def endpoint_of(url: str) -> Endpoint:
    parts = urlsplit(url)
    uses_tls = parts.scheme == "https"
    origin = Origin(parts.hostname or "", parts.port or (443 if uses_tls else 80), uses_tls)
    headers = {"Host": parts.netloc, "User-Agent": f"raftd-python/{__version__}", "Accept-Encoding": "identity"}
    return Endpoint(origin, parts.path, _lines(headers))


def _lines(headers: Mapping[str, str]) -> str:
    """The names are constants. An error never shows a value, which may be a secret."""
    lines = ""
    for name, value in headers.items():
        if not (value.isascii() and value.replace("\t", " ").isprintable()):
            raise ValueError(f"the value for the header {name} must be printable ASCII")
        lines += f"{name}: {value}\r\n"
    return lines
