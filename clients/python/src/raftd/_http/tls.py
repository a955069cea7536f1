# Generated from tls_async.py by scripts/lib/sync_client.py: edit that.

"""TLS over a socket, through memory buffers.

The TLS of asyncio and uvloop does not tell a closure alert from a cut connection, and an SSLContext that was created
before gevent or eventlet patched the standard library cannot wrap their sockets."""

import ssl
from contextlib import suppress

from .deadlines import Deadline
from .sockets import Socket

RECORD_BYTES = 16 * 1024


class TlsSocket:
    """It has the methods of a Socket. They raise OSError, which includes SSLError."""

    def __init__(self, socket: Socket, certificates: ssl.SSLContext, host: str):
        self._socket = socket
        self._incoming = ssl.MemoryBIO()
        self._outgoing = ssl.MemoryBIO()
        self._tls = certificates.wrap_bio(self._incoming, self._outgoing, server_hostname=host)

    def handshake(self, deadline: Deadline) -> None:
        while True:
            try:
                self._tls.do_handshake()
                return self._flush(deadline)
            except ssl.SSLWantReadError:
                pass
            except ssl.SSLError:
                # The alert tells the server's log why.
                with suppress(OSError):
                    self._flush(deadline)
                raise
            self._receive(deadline, "during the TLS handshake")

    def has_input(self) -> bool:
        return self._incoming.pending > 0 or self._socket.has_input()

    def write(self, data: bytes, deadline: Deadline) -> None:
        sent = self._tls.write(data)
        while sent < len(data):
            sent += self._tls.write(data[sent:])
        self._flush(deadline)

    def read(self, deadline: Deadline) -> bytes:
        """One record. Empty only after a closure alert, since anybody on the path can cut the connection."""
        while True:
            if self._incoming.pending:
                try:
                    return self._tls.read(RECORD_BYTES)
                except ssl.SSLWantReadError:
                    pass
                except ssl.SSLZeroReturnError:
                    return b""
            self._receive(deadline, "before the end of a response, without a TLS closure alert")

    def close(self) -> None:
        self._socket.close()

    def _flush(self, deadline: Deadline) -> None:
        if self._outgoing.pending:
            self._socket.write(self._outgoing.read(), deadline)

    def _receive(self, deadline: Deadline, moment: str) -> None:
        self._flush(deadline)
        if not (data := self._socket.read(deadline)):
            raise ConnectionError(f"the server disconnected {moment}")
        self._incoming.write(data)
