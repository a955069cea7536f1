"""A TCP proxy that refuses, cuts and stalls connections at random points."""

import socket
import struct
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from random import Random
from select import select
from threading import Thread

FAULTS = ["refuse", "cut request", "stall request", "cut response", "stall response"]


class FaultyLink:
    def __init__(self, port: int, random: Random):
        self.url = ""
        self.injected: Counter[str] = Counter()
        self._port = port
        self._random = random
        self._planned: list[tuple[str, int]] = []

    def plan(self, faults: list[str], request_size: int) -> None:
        """The next connections get these faults, and later ones get none."""
        limits = {fault: request_size if "request" in fault else 150 for fault in faults}
        self._planned = [(fault, self._random.randrange(limits[fault])) for fault in faults]

    @contextmanager
    def listening(self) -> Iterator[None]:
        with socket.create_server(("127.0.0.1", 0)) as server:
            self.url = f"http://127.0.0.1:{server.getsockname()[1]}"
            thread = Thread(target=self._accept, args=(server,), daemon=True)
            thread.start()
            try:
                yield
            finally:
                server.shutdown(socket.SHUT_RDWR)
                thread.join()

    def _accept(self, server: socket.socket) -> None:
        with suppress(OSError):
            while True:
                near, _ = server.accept()
                fault = self._planned.pop(0) if self._planned else ("", 0)
                Thread(target=self._relay, args=(near, *fault), daemon=True).start()

    def _relay(self, near: socket.socket, fault: str, budget: int) -> None:
        """The fault strikes after `budget` bytes in its direction."""
        with suppress(OSError), near, socket.create_connection(("127.0.0.1", self._port)) as far:
            near.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            faulty = near if "request" in fault else far if "response" in fault else None
            while fault != "refuse" and budget >= 0:
                [sender, *_], _, _ = select([near, far], [], [])
                if not (data := sender.recv(65536)):
                    return
                (far if sender is near else near).sendall(data[:budget] if sender is faulty else data)
                budget -= len(data) if sender is faulty else 0
            self.injected[fault] += 1
            while "stall" in fault and near.recv(65536):
                pass
