"""Parses HTTP/1.1 responses as RFC 9112 tells a client to. Section numbers refer to it."""

import re
from collections.abc import Iterator, Mapping

from .network import NetworkError

MAX_HEAD_BYTES = 100 * 1024
"""It also limits a chunk's size line and a trailer field."""

_BLANK_LINE = re.compile(rb"\n\r?\n")
_FOLD = re.compile(rb"\r?\n[ \t]+")
_HEAD = re.compile(rb"HTTP/1\.(\d) (\d{3})(?: .*|\r)?(?:\n[-\w!#$%&'*+.^`|~]+:.*)*")
_PLAIN_HEAD = re.compile(
    rb"HTTP/1\.1 (20[01]) .*%(other)b\nContent-Length: ([1-9]\d{0,15})\r%(other)b\n\r\n"
    % {b"other": rb"(?:\n(?:Content-Type|Date|ETag|Location|Raftd-[-\w]+|Vary|Cache-Control):.*)*"}
)
"""A node's usual response. It has no header that needs a closer look, which saves a tenth of a call's CPU time."""
_CHUNK_SIZE = re.compile(rb"([0-9a-fA-F]+)[ \t]*(?:;.*|\r)?")


class _Part:
    """The parts of a response. An Enum would be slower."""

    HEAD = "head"
    BODY = "body"
    REST = "all bytes up to the EOF"
    CHUNK_SIZE = "chunk size"
    CHUNK = "chunk"
    CHUNK_END = "line break after a chunk"
    TRAILER = "trailer"


class Headers(Mapping[str, str]):
    """The fields of a valid head, by lower-case name. Most are never used, so each is decoded on demand."""

    def __init__(self, head: bytes):
        self._head = head
        self._lowered = head.lower()

    def __contains__(self, name: object) -> bool:
        return self._lowered.find(f"\n{name}:".encode()) >= 0

    def __getitem__(self, name: str) -> str:
        if (start := self._lowered.rfind(f"\n{name}:".encode())) < 0:
            raise KeyError(name)
        return self._head[start + len(name) + 2 :].partition(b"\n")[0].strip().decode("latin-1")

    def __iter__(self) -> Iterator[str]:
        return iter({line.partition(b":")[0].decode() for line in self._lowered.split(b"\n")[1:]})

    def __len__(self) -> int:
        return sum(1 for _ in self)

    def members(self, name: bytes) -> list[bytes]:
        """The elements of a list in all fields with this name, in lower case."""
        found: list[bytes] = []
        for rest in self._lowered.split(b"\n%b:" % name)[1:]:
            found += filter(None, map(bytes.strip, rest.partition(b"\n")[0].split(b",")))
        return found


class ResponseParser:
    """The current response of one connection."""

    def __init__(self) -> None:
        self.parts: list[bytes] = []
        """Of the body, since `take_body`."""
        self.codings: list[bytes] = []
        """The content and transfer codings that the body still has, in the order in which they were applied."""
        self._unparsed = b""
        """The start of a head or a line."""
        self._remaining = 0
        """The bytes that are missing of the body, or of the current chunk."""
        self._keeps_alive = False
        self.expect("GET")

    def expect(self, method: str) -> None:
        """Begins the response to a new request."""
        self._method = method
        self._expected = _Part.HEAD
        self.parts.clear()
        self.status = 0
        """0 until the head of the final response is complete."""
        self.is_complete = False
        self.allows_reuse = False

    def feed(self, data: bytes) -> None:
        """Empty data is the EOF. Raises NetworkError."""
        if not data:
            return self._end()
        if self._unparsed:
            data, self._unparsed = self._unparsed + data, b""
        position = 0
        while position < len(data) and not self.is_complete:
            if self._expected is _Part.HEAD:
                position = self._head(data, position)
            elif self._expected in (_Part.BODY, _Part.CHUNK, _Part.REST):
                position = self._take(data, position)
            else:
                position = self._chunk_line(data, position)
        if position < len(data):
            self.allows_reuse = False

    def take_body(self) -> bytes:
        body = b"".join(self.parts)
        self.parts.clear()
        return body

    def _end(self) -> None:
        if not self.status:
            raise NetworkError("the server disconnected without sending a response")
        if self._expected is not _Part.REST:
            raise NetworkError("the server disconnected before the end of its response")
        self.is_complete = True

    def _complete(self) -> None:
        self.is_complete = True
        self.allows_reuse = self._keeps_alive

    def _keep(self, data: bytes, start: int) -> int:
        """Saves the rest of the data until more arrives."""
        if len(data) - start > MAX_HEAD_BYTES:
            raise NetworkError(f"the headers of the response exceed {MAX_HEAD_BYTES} bytes")
        self._unparsed = data[start:]
        return len(data)

    # These consume data from `start` on, and return the position after it.

    def _head(self, data: bytes, start: int) -> int:
        if self._method != "HEAD" and (plain := _PLAIN_HEAD.match(data, start, start + MAX_HEAD_BYTES)):
            self.headers = Headers(data[start : plain.end() - 3])
            self.status, self._remaining = int(plain[1]), int(plain[2])
            self.codings, self._keeps_alive, self._expected = [], True, _Part.BODY
            return plain.end()
        if data[start] in b"\r\n":
            return start + 1
        if (end := _BLANK_LINE.search(data, start, start + MAX_HEAD_BYTES)) is None:
            if not b"HTTP/1.".startswith(data[start : start + 7]):
                raise _invalid("it has no status line")
            return self._keep(data, start)
        head = data[start : end.start()]
        # Folded lines (5.2) are rare, so they are looked for only after a failure.
        if not (match := _HEAD.fullmatch(head) or _HEAD.fullmatch(head := _FOLD.sub(b" ", head))):
            raise _invalid("its status line or a header is malformed")
        status = int(match[2])
        if status == 101:
            raise _invalid("it switches to another protocol")
        if status >= 200:
            self.headers = Headers(head)
            self._keeps_alive = match[1] != b"0" and b"close" not in self.headers.members(b"connection")
            self._begin_body(has_body=self._method != "HEAD" and status not in (204, 304))
            self.status = status
        return end.end()

    def _begin_body(self, has_body: bool) -> None:
        """Determines its length (6.3)."""
        lengths = self.headers.members(b"content-length")
        transfer = self.headers.members(b"transfer-encoding")
        is_chunked = transfer[-1:] == [b"chunked"]
        self.codings = self.headers.members(b"content-encoding") + (transfer[:-1] if is_chunked else transfer)
        if not has_body:
            self._complete()
        elif transfer:
            self._keeps_alive &= not lengths
            self._expected = _Part.CHUNK_SIZE if is_chunked else _Part.REST
        elif lengths or "content-length" in self.headers:
            if len(set(lengths)) != 1 or not lengths[0].isdigit() or len(lengths[0]) > 100:
                raise _invalid("its Content-Length is not one number")
            self._expected = _Part.BODY
            self._remaining = int(lengths[0])
            if not self._remaining:
                self._complete()
        else:
            self._expected = _Part.REST

    def _take(self, data: bytes, start: int) -> int:
        """Takes the data of the body or of a chunk."""
        part = data[start:] if self._expected is _Part.REST else data[start : start + self._remaining]
        self.parts.append(part)
        self._remaining -= len(part)
        if self._remaining == 0 and self._expected is _Part.BODY:
            self._complete()
        elif self._remaining == 0 and self._expected is _Part.CHUNK:
            self._expected = _Part.CHUNK_END
        return start + len(part)

    def _chunk_line(self, data: bytes, start: int) -> int:
        """Takes a line of the chunked coding (7.1). Extensions and trailer fields are ignored."""
        if (end := data.find(b"\n", start)) < 0:
            return self._keep(data, start)
        is_blank = data[start:end] in (b"", b"\r")
        if self._expected is _Part.TRAILER:
            if is_blank:
                self._complete()
        elif self._expected is _Part.CHUNK_END:
            if not is_blank:
                raise _invalid("a chunk is longer than its size")
            self._expected = _Part.CHUNK_SIZE
        elif size := _CHUNK_SIZE.fullmatch(data, start, end):
            self._remaining = int(size[1], 16)
            self._expected = _Part.CHUNK if self._remaining else _Part.TRAILER
        else:
            raise _invalid("the size of a chunk is malformed")
        return end + 1


def _invalid(reason: str) -> NetworkError:
    return NetworkError(f"the response is not valid HTTP/1.1: {reason}")
