# Generated from connections_async.py by scripts/lib/sync_client.py: edit that.

"""An HTTP/1.1 connection, which carries one request at a time."""

import ssl

from .._base.sources import Source
from .._base.tasks import run_blocking
from .deadlines import Deadline, Pauses
from .encodings import decoded
from .messages import Answer, Request
from .network import NetworkError, Origin, network_error
from .responses import ResponseParser
from .sockets import Socket
from .tls import TlsSocket

WRITE_SIZE = 64 * 1024
"""The bytes of a body that are written between two checks of the deadline."""


class Connection:
    """It connects with its first request. Its methods raise NetworkError."""

    def __init__(self, certificates: ssl.SSLContext, origin: Origin):
        self.origin = origin
        self.response = ResponseParser()
        self.verified_as: str | None = None
        """The identity that the server has shown on this connection, if it was asked."""
        self._certificates = certificates
        self._socket: Socket | TlsSocket | None = None
        self._is_closed = False
        self._is_request_sent = False

    def is_reusable(self) -> bool:
        """True only after a complete request and response, so no call ever reads the response to another."""
        return self._is_request_sent and self.response.allows_reuse and not self._is_closed

    def is_stale(self) -> bool:
        """Whether the server has closed this idle connection, or sent something unrequested."""
        return self._socket is None or self._socket.has_input()

    def close(self) -> None:
        """It never waits, so a cancellation cannot interrupt it."""
        self._is_closed = True
        if self._socket is not None:
            self._socket.close()

    def send(self, head: bytes, request: Request, deadline: Deadline) -> None:
        """Sends the request, and waits for the head of the response."""
        self._is_request_sent = False
        self.response.expect(request.method)
        if self._socket is None:
            self._connect(deadline)
        body = request.body
        if isinstance(body, bytes) and len(body) <= WRITE_SIZE:
            self._is_request_sent = self._write(head + body, deadline)
        else:
            self._is_request_sent = self._write(head, deadline) and self._write_body(body, deadline)
        if request.meanwhile:
            request.meanwhile()
        while not self.response.status:
            self._receive(deadline)

    def read_all(self, deadline: Deadline, is_transfer: bool = False) -> Answer:
        """A successful transfer may take any time while its bytes move."""
        response = self.response
        count = 0
        while True:
            if is_transfer and response.status < 300 and len(response.parts) > count:
                count = len(response.parts)
                deadline.extend()
            if response.is_complete:
                body = decoded(response.codings, response.take_body())
                return Answer(response.status, response.headers, body, deadline.moving_seconds)
            self._receive(deadline)

    def read_part(self, timeout: float) -> bytes:
        """The next bytes of the body. Empty at its end."""
        while not (self.response.parts or self.response.is_complete):
            self._receive(Deadline(timeout, Pauses()))
        return self.response.take_body()

    def _connect(self, deadline: Deadline) -> None:
        try:
            self._socket = Socket.connect(self.origin, deadline)
            if self.origin.uses_tls and not self._is_closed:
                self._socket = TlsSocket(self._socket, self._certificates, self.origin.host)
                self._socket.handshake(deadline)
        # RuntimeError: no thread can start for the DNS lookup, because the program is exiting.
        except (OSError, RuntimeError) as error:
            raise network_error(error, "connecting", was_sent=False) from error
        if self._is_closed:
            raise NetworkError("the client is closed", was_sent=False)

    def _write_body(self, body: bytes | Source, deadline: Deadline) -> bool:
        offset = 0
        while offset < len(body):
            piece = run_blocking(body.piece, offset) if isinstance(body, Source) else body
            offset += len(piece)
            for start in range(0, len(piece), WRITE_SIZE):
                if isinstance(body, Source):
                    deadline.extend()
                if not self._write(piece[start : start + WRITE_SIZE], deadline):
                    return False
        return True

    def _write(self, data: bytes, deadline: Deadline) -> bool:
        """False if the server has disconnected. It may have responded first, to reject the request."""
        assert self._socket is not None
        try:
            # A late retry could outlive its idempotency key.
            if deadline.remaining() <= 0.0:
                raise TimeoutError
            self._socket.write(data, deadline)
        except TimeoutError as error:
            raise network_error(error, "sending the request") from error
        except OSError:
            return False
        return True

    def _receive(self, deadline: Deadline) -> None:
        assert self._socket is not None
        try:
            data = self._socket.read(deadline)
        except OSError as error:
            raise network_error(error, "waiting for a response") from error
        self.response.feed(data)
