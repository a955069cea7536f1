"""The connections of a client for programs without asyncio."""

import socket
import ssl
from collections.abc import Iterable
from os import getpid
from queue import Empty, SimpleQueue
from threading import Event, Thread

import httpcore

from .._pool import IDLE_SECONDS, Pool
from .connections import TimedBackend

Connection = httpcore.HTTPConnection
Ticket = Event


class Pools:
    """A pool for each process: a forked one would take the answers of the other."""

    def __init__(self, certificates: ssl.SSLContext):
        self._certificates = certificates
        self._own = (getpid(), Pool(self._connection))
        self.is_closed = False

    def get(self) -> Pool[Connection]:
        """The pool of this process."""
        if self.is_closed:
            raise RuntimeError("the client is closed: create a new one")
        process, pool = self._own
        if process != getpid():
            pool = Pool(self._connection)
            self._own = (getpid(), pool)
        return pool

    def close(self) -> None:
        self.is_closed = True
        process, pool = self._own
        if process == getpid():
            for connection in pool.close():
                connection.close()

    def _connection(self, origin: httpcore.Origin) -> Connection:
        backend = TimedBackend(_Backend())
        return Connection(origin, self._certificates, keepalive_expiry=IDLE_SECONDS, network_backend=backend)


class _Backend(httpcore.SyncBackend):
    """Looks names up on a thread of its own, since nothing else ends a look-up in time."""

    def connect_tcp(
        self,
        host: str,
        port: int,
        timeout: float | None = None,
        local_address: str | None = None,
        socket_options: Iterable[httpcore.SOCKET_OPTION] | None = None,
    ) -> httpcore.NetworkStream:
        failure: Exception = httpcore.ConnectError(f"{host} has no address")
        for address in _addresses(host, port, timeout):
            try:
                return super().connect_tcp(address, port, timeout, local_address, socket_options)
            except httpcore.ConnectError as error:
                failure = error
        raise failure


def _addresses(host: str, port: int, timeout: float | None) -> list[str]:
    """Raises ConnectError or ConnectTimeout."""
    found: SimpleQueue[list[str] | OSError] = SimpleQueue()

    def look_up(flags: int = 0) -> None:
        try:
            infos = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=flags)
            found.put([str(info[4][0]) for info in infos])
        except OSError as error:
            found.put(error)

    look_up(socket.AI_NUMERICHOST)
    answer = found.get()
    if isinstance(answer, OSError):
        Thread(target=look_up, name=f"look up {host}", daemon=True).start()
        try:
            answer = found.get(timeout=timeout)
        except Empty:
            raise httpcore.ConnectTimeout(f"the DNS lookup of {host} timed out") from None
    if isinstance(answer, OSError):
        raise httpcore.ConnectError(f"{host} was not found: {answer.strerror}") from answer
    return answer
