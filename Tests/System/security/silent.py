"""Connections that say nothing."""

import resource
import selectors
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

SECONDS = 90


def connect_silently(count, port, addresses=1):
    """Opens connections from 127.0.0.2 and the addresses after it. Returns a future of how many the server closes."""
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    clients = [
        socket.create_connection(("127.0.0.1", port), SECONDS, (f"127.0.0.{2 + place % addresses}", 0))
        for place in range(count)
    ]
    return ThreadPoolExecutor(1).submit(_count_closed, clients)


def _count_closed(clients):
    closed = 0
    deadline = time.monotonic() + SECONDS
    with selectors.DefaultSelector() as selector:
        for client in clients:
            selector.register(client, selectors.EVENT_READ)
        while closed < len(clients) and time.monotonic() < deadline:
            for key, _ in selector.select(1):
                with suppress(ConnectionError):
                    if key.fileobj.recv(1 << 16):
                        continue
                selector.unregister(key.fileobj)
                key.fileobj.close()
                closed += 1
    for client in clients:
        client.close()
    return closed
