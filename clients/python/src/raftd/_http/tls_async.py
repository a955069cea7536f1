"""TLS over a socket, through memory buffers.

The TLS of asyncio and uvloop does not tell a closure alert from a cut connection, and an SSLContext that was created
before gevent or eventlet patched the standard library cannot wrap their sockets."""

import ssl
from contextlib import suppress

from .deadlines import LoopDeadline
from .sockets_async import Socket

RECORD_BYTES = 16 * 1024


class TlsSocket:
    """It has the methods of a Socket. They raise OSError, which includes SSLError."""

    def __init__(self, socket: Socket, certificates: ssl.SSLContext, host: str):
        self._socket = socket
        self._incoming = ssl.MemoryBIO()
        self._outgoing = ssl.MemoryBIO()
        self._tls = certificates.wrap_bio(self._incoming, self._outgoing, server_hostname=host)

    async def handshake(self, deadline: LoopDeadline) -> None:
        while True:
            try:
                self._tls.do_handshake()
                return await self._flush(deadline)
            except ssl.SSLWantReadError:
                pass
            except ssl.SSLError:
                # The alert tells the server's log why.
                with suppress(OSError):
                    await self._flush(deadline)
                raise
            await self._receive(deadline, "during the TLS handshake")

    def has_input(self) -> bool:
        return self._incoming.pending > 0 or self._socket.has_input()

    async def write(self, data: bytes, deadline: LoopDeadline) -> None:
        sent = self._tls.write(data)
        while sent < len(data):
            sent += self._tls.write(data[sent:])
        await self._flush(deadline)

    async def read(self, deadline: LoopDeadline) -> bytes:
        """One record. Empty only after a closure alert, since anybody on the path can cut the connection."""
        while True:
            if self._incoming.pending:
                try:
                    return self._tls.read(RECORD_BYTES)
                except ssl.SSLWantReadError:
                    pass
                except ssl.SSLZeroReturnError:
                    return b""
            await self._receive(deadline, "before the end of a response, without a TLS closure alert")

    def close(self) -> None:
        self._socket.close()

    async def _flush(self, deadline: LoopDeadline) -> None:
        if self._outgoing.pending:
            await self._socket.write(self._outgoing.read(), deadline)

    async def _receive(self, deadline: LoopDeadline, moment: str) -> None:
        await self._flush(deadline)
        if not (data := await self._socket.read(deadline)):
            raise ConnectionError(f"the server disconnected {moment}")
        self._incoming.write(data)
