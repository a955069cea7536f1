"""Reads HTTP/1.1 responses with httptools. Section numbers refer to RFC 9112."""

import re
from collections.abc import Iterator, Mapping
from types import SimpleNamespace

from httptools import HttpParserError, HttpParserUpgrade, HttpResponseParser

from .network import NetworkError

MAX_HEAD_BYTES = 100 * 1024
"""It also limits the bytes between two parts of a body: a chunk's size line, and the trailer fields."""

_BLANK_LINE = re.compile(rb"\n\r?\n")
_FOLD = re.compile(rb"\r?\n[ \t]+")
_CHUNKED = re.compile(rb"^transfer-encoding:.*chunked *\r?$", re.MULTILINE)
"""After a tab or a comma, httptools leaves the chunks in the body."""


class Headers(Mapping[str, str]):
    """The fields of a head that httptools has validated, by lower-case name. Most are never used, so each is decoded on
    demand. Taking them all from httptools would cost over 5 % of an append's CPU time."""

    def __init__(self, head: bytes):
        self._head = head
        self.lowered = head.lower()

    def __contains__(self, name: object) -> bool:
        return self.lowered.find(f"\n{name}:".encode()) >= 0

    def __getitem__(self, name: str) -> str:
        if (start := self.lowered.rfind(f"\n{name}:".encode())) < 0:
            raise KeyError(name)
        return self._head[start + len(name) + 2 :].partition(b"\n")[0].strip().decode("latin-1")

    def __iter__(self) -> Iterator[str]:
        return iter({line.partition(b":")[0].decode() for line in self.lowered.rstrip().split(b"\n")[1:]})

    def __len__(self) -> int:
        return sum(1 for _ in self)

    def members(self, name: bytes) -> list[bytes]:
        """The elements of a list in all fields with this name, in lower case."""
        found: list[bytes] = []
        for rest in self.lowered.split(b"\n%b:" % name)[1:]:
            found += filter(None, map(bytes.strip, rest.partition(b"\n")[0].split(b",")))
        return found


class ResponseParser:
    """The current response of one connection.

    httptools gets no callback that is written in Python, since it would turn a Ctrl-C there into a parse error. So each
    head is fed to it separately, and examined afterwards."""

    def __init__(self) -> None:
        self.parts: list[bytes] = []
        """Of the body, since `take_body`."""
        self._unbegun: list[None] = []
        """Has an item until the message begins. `pop` fails for another one, which stops the parser."""
        self._unfinished: list[None] = []
        """Has an item until the message ends."""
        self._parser = self._new_parser()
        self.expect("GET")

    def _new_parser(self) -> HttpResponseParser:
        callbacks = SimpleNamespace(
            on_message_begin=self._unbegun.pop,
            on_body=self.parts.append,
            on_message_complete=self._unfinished.pop,
        )
        parser = HttpResponseParser(callbacks)
        # A client may accept these (2.2, 2.3, 6.3, 7.1.1). They endanger only a proxy, which passes messages on.
        parser.set_dangerous_leniencies(
            lenient_chunked_length=True,
            lenient_keep_alive=True,
            lenient_optional_cr_before_lf=True,
            lenient_spaces_after_chunk_size=True,
            lenient_version=True,
        )
        return parser

    def expect(self, method: str) -> None:
        """Begins the response to a new request."""
        self._method = method
        self._head = b""
        self._framing_bytes = 0
        self.parts.clear()
        self.status = 0
        """0 until the head of the final response is complete."""
        self.is_complete = False
        self.allows_reuse = False

    def feed(self, data: bytes) -> None:
        """Empty data is the EOF. Raises NetworkError."""
        if not data:
            return self._end()
        try:
            while data and not self.status:
                data = self._feed_head(data)
            if data and self.is_complete:
                self.allows_reuse = False
            elif data:
                self._feed_body(data)
        except HttpParserUpgrade:
            raise _invalid("it switches to another protocol") from None
        except HttpParserError as error:
            if self._unfinished or not self.status:
                raise _invalid(str(error)) from None
            # The server has sent something after its response.
            self.is_complete = True

    def take_body(self) -> bytes:
        body = b"".join(self.parts)
        self.parts.clear()
        return body

    def _end(self) -> None:
        if not self.status:
            raise NetworkError("the server disconnected without sending a response")
        if self._is_chunked or ("content-length" in self.headers and not self._has_transfer_coding):
            raise NetworkError("the server disconnected before the end of its response")
        self.is_complete = True

    def _feed_head(self, data: bytes) -> bytes:
        """Returns the data after the head."""
        data, self._head = (self._head + data).lstrip(b"\r\n"), b""
        if not b"HTTP/1.".startswith(data[:7]):
            raise _invalid("it has no status line")
        if not (blank_line := _BLANK_LINE.search(data, 0, MAX_HEAD_BYTES)):
            if len(data) > MAX_HEAD_BYTES:
                raise _too_long()
            self._head = data
            return b""
        head = data[: (end := blank_line.end())]
        # httptools rejects folded lines (5.2). They are rare, and the search is cheaper than the substitution.
        if head.find(b"\n ") >= 0 or head.find(b"\t") >= 0:
            head = _FOLD.sub(b" ", head)
        self._unbegun[:] = self._unfinished[:] = (None,)
        self._parser.feed_data(head)
        status = self._parser.get_status_code()
        if status == 101 or status < 100:
            raise _invalid(f"it has the status {status}")
        if status >= 200:
            self._keeps_alive = head[:8] != b"HTTP/1.0"
            self._begin_body(Headers(head))
            self.status = status
        return data[end:]

    def _begin_body(self, headers: Headers) -> None:
        self.headers = headers
        self.codings: list[bytes] = []
        """The content and transfer codings that the body still has, in the order in which they were applied."""
        self._has_transfer_coding = self._is_chunked = False
        if headers.lowered.find(b"-encoding:") >= 0:
            transfer = headers.members(b"transfer-encoding")
            self._has_transfer_coding = bool(transfer)
            self._is_chunked = transfer[-1:] == [b"chunked"] and bool(_CHUNKED.search(headers.lowered))
            self.codings = headers.members(b"content-encoding") + (transfer[:-1] if self._is_chunked else transfer)
            # Both ways to frame the body at once may be an attempt at response splitting (6.3).
            self._keeps_alive &= not (transfer and "content-length" in headers)
        if headers.lowered.find(b"close") >= 0:
            self._keeps_alive &= b"close" not in headers.members(b"connection")
        if self._method == "HEAD" and self._unfinished:
            # httptools cannot be told that no body follows.
            self._parser = self._new_parser()
            self._unfinished.clear()
        if not self._unfinished:
            self.is_complete, self.allows_reuse = True, self._keeps_alive

    def _feed_body(self, data: bytes) -> None:
        count = len(self.parts)
        self._parser.feed_data(data)
        if not self._unfinished:
            self.is_complete, self.allows_reuse = True, self._keeps_alive
        elif len(self.parts) > count:
            self._framing_bytes = 0
        else:
            self._framing_bytes += len(data)
            if self._framing_bytes > MAX_HEAD_BYTES:
                raise _too_long()


def _too_long() -> NetworkError:
    return NetworkError(f"the headers of the response exceed {MAX_HEAD_BYTES} bytes")


def _invalid(reason: str) -> NetworkError:
    return NetworkError(f"the response is not valid HTTP/1.1: {reason}")
