"""Parses HTTP/1.1 responses. It adds what httptools lacks: HEAD, interim responses, EOF and a limit on the head."""

from httptools import HttpParserCallbackError, HttpParserError, HttpParserUpgrade, HttpResponseParser

from ._network import NetworkError

MAX_HEAD_BYTES = 100 * 1024


class _Surplus(Exception):
    """Stops the parser at bytes that follow the response."""


class ResponseParser:
    """The current response of one connection."""

    def __init__(self) -> None:
        self._parser = HttpResponseParser(self)
        self._is_for_head = False
        self.expect("GET")

    def expect(self, method: str) -> None:
        """Begins the response to a new request."""
        if self._is_for_head:
            # The old parser still waits for a body.
            self._parser = HttpResponseParser(self)
        self._is_for_head = method == "HEAD"
        self._head_bytes = 0
        self.status = 0
        """0 until the head of the final response is complete."""
        self.headers: dict[str, str] = {}
        self.parts: list[bytes] = []
        """Of the body, since `take_body`."""
        self.is_complete = False
        self.allows_reuse = False

    def feed(self, data: bytes) -> None:
        """Empty data is the EOF. Raises NetworkError."""
        if not data:
            return self._end()
        try:
            self._parser.feed_data(data)
        except (HttpParserError, HttpParserUpgrade) as error:
            self.allows_reuse = False
            cause = error.__context__ if isinstance(error, HttpParserCallbackError) else None
            # httptools wraps whatever a signal handler raises during a callback, even KeyboardInterrupt.
            if cause is not None and not isinstance(cause, _Surplus):
                raise cause from None
            if not self.is_complete:
                raise NetworkError(f"the response is not valid HTTP/1.1: {error}") from error
        if not self.status:
            self._head_bytes += len(data)
            if self._head_bytes > MAX_HEAD_BYTES:
                raise NetworkError(f"the headers of the response exceed {MAX_HEAD_BYTES} bytes")

    def take_body(self) -> bytes:
        body = b"".join(self.parts)
        self.parts.clear()
        return body

    def _end(self) -> None:
        if not self.status:
            raise NetworkError("the server disconnected without sending a response")
        if "content-length" in self.headers or "transfer-encoding" in self.headers:
            raise NetworkError("the server disconnected before the end of its response")
        self.is_complete = True

    # The callbacks of httptools

    def on_message_begin(self) -> None:
        if self.is_complete:
            raise _Surplus

    def on_header(self, name: bytes, value: bytes) -> None:
        # Trailers arrive here too.
        if not self.status:
            self.headers[name.lower().decode("latin-1")] = value.rstrip().decode("latin-1")

    def on_headers_complete(self) -> None:
        status = self._parser.get_status_code()
        if status < 200:
            self.headers.clear()
            return
        self.status = status
        if self._is_for_head:
            self.on_message_complete()

    def on_body(self, part: bytes) -> None:
        if self.is_complete or not self.status:
            raise _Surplus
        self.parts.append(part)

    def on_message_complete(self) -> None:
        if self.status:
            self.is_complete = True
            self.allows_reuse = self._parser.should_keep_alive()
