"""Parses HTTP/1.1 responses. It adds what httptools lacks: HEAD, interim responses, EOF and a limit on the head."""

from collections.abc import Iterator, Mapping
from functools import partial
from types import SimpleNamespace

from httptools import HttpParserError, HttpParserUpgrade, HttpResponseParser

from ._network import NetworkError

MAX_HEAD_BYTES = 100 * 1024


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
        return self._head[start + len(name) + 2 :].partition(b"\r")[0].strip().decode("latin-1")

    def __iter__(self) -> Iterator[str]:
        return iter({line.partition(b":")[0].decode() for line in self._lowered.splitlines()[1:]})

    def __len__(self) -> int:
        return sum(1 for _ in self)


class ResponseParser:
    """The current response of one connection."""

    def __init__(self) -> None:
        self._events: list[bytes | None] = []
        """Parts of a body, and None where a message begins or ends."""
        boundary = partial(self._events.append, None)
        # No callback is Python code: a signal handler could run in it, and httptools would swallow its exception.
        self._callbacks = SimpleNamespace(
            on_body=self._events.append,
            on_message_begin=boundary,
            on_message_complete=boundary,
        )
        self._parser = HttpResponseParser(self._callbacks)
        self._head = b""
        self.parts: list[bytes] = []
        """Of the body, since `take_body`."""
        self.expect("GET")

    def expect(self, method: str) -> None:
        """Begins the response to a new request."""
        self._method = method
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
            self._parser.feed_data(data)
        except (HttpParserError, HttpParserUpgrade) as error:
            if not self.status or not (self.is_complete or None in self._events):
                raise NetworkError(f"the response is not valid HTTP/1.1: {error}") from error
            self._events.append(None)
        if self.status:
            for event in self._events:
                if self.is_complete:
                    self.allows_reuse = False
                elif event is None:
                    self.is_complete = True
                    self.allows_reuse = self._keeps_alive
                else:
                    self.parts.append(event)
            self._events.clear()

    def take_body(self) -> bytes:
        body = b"".join(self.parts)
        self.parts.clear()
        return body

    def _feed_head(self, data: bytes) -> bytes:
        """Returns the bytes after the head."""
        head, blank_line, rest = (self._head + data).partition(b"\r\n\r\n")
        if len(head) > MAX_HEAD_BYTES:
            raise NetworkError(f"the headers of the response exceed {MAX_HEAD_BYTES} bytes")
        self._parser.feed_data(data[: len(data) - len(rest)])
        if not blank_line:
            self._head = head
            return b""
        self._head = b""
        status = self._parser.get_status_code()
        if status < 200 or not self._events:
            self._events.clear()
            return rest
        self.status = status
        self.headers = headers = Headers(head)
        # `should_keep_alive` is valid only during a callback.
        is_last = "connection" in headers and "close" in headers["connection"].lower()
        self._keeps_alive = head[:8] == b"HTTP/1.1" and not is_last
        del self._events[0]
        if self._method == "HEAD":
            self._events[:] = [None]
            self._parser = HttpResponseParser(self._callbacks)
        return rest

    def _end(self) -> None:
        if not self.status:
            raise NetworkError("the server disconnected without sending a response")
        if "content-length" in self.headers or "transfer-encoding" in self.headers:
            raise NetworkError("the server disconnected before the end of its response")
        self.is_complete = True
