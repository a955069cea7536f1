"""Renews leases on a thread while their event loop is too busy for it.

A renewal takes several iterations of the loop, and over ten if it has to connect, so tasks that block for a fraction of
the TTL would make it late. A loop that stays blocked for the whole TTL still loses its leases: its program may hang."""

import asyncio
import threading
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from os import getpid
from weakref import WeakKeyDictionary

from .._base.clock import now
from .._base.errors import LeaseLost
from .._core.claims import Lease
from .._core.transport import Transport
from .._core.transport_async import AsyncTransport
from . import requests as leases

POLL_SECONDS = 0.1
IDLE_POLLS = 10
"""The thread ends after so many without a lease."""


class _Ping:
    """A callback on an event loop, which shows when the loop runs again."""

    def __init__(self, loop: asyncio.AbstractEventLoop):
        self.sent_at = now()
        self._loop = loop
        self._task = asyncio.current_task(loop)
        self._has_run = False
        # RuntimeError: the loop is closed.
        with suppress(RuntimeError):
            loop.call_soon_threadsafe(setattr, self, "_has_run", True)

    @property
    def is_answered(self) -> bool:
        """Another running task also counts: many short pauses can make one iteration longer than a lease."""
        return self._has_run or asyncio.current_task(self._loop) is not self._task


class Rescuer:
    """Watches the leases of one client in one process. It has connections of its own."""

    def __init__(self, transport: AsyncTransport):
        self.process = getpid()
        self._cluster = transport.cluster
        self._pools = transport.pools
        self._lock = threading.RLock()
        self._leases: dict[Lease, asyncio.AbstractEventLoop] = {}
        self._pings: dict[asyncio.AbstractEventLoop, _Ping] = {}
        self._is_running = False

    @contextmanager
    def watching(self, lease: Lease) -> Iterator[None]:
        with self._lock:
            self._leases[lease] = asyncio.get_running_loop()
            if not self._is_running:
                # Without a thread, as at the program's exit, only the loop renews.
                with suppress(RuntimeError):
                    threading.Thread(target=self._run, name="raftd lease rescuer", daemon=True).start()
                    self._is_running = True
        try:
            yield
        finally:
            # Without the lock, which a forked process may have inherited in the held state.
            self._leases.pop(lease, None)

    def _run(self) -> None:
        idle_polls = 0
        with closing(Transport(self._cluster)) as transport:
            while True:
                time.sleep(POLL_SECONDS)
                with self._lock:
                    held = {} if self._pools.is_closed else self._leases.copy()
                    idle_polls = 0 if held else idle_polls + 1
                    if idle_polls >= IDLE_POLLS:
                        self._is_running = False
                        return
                # The loop's own renewals report a failure.
                with suppress(Exception):
                    self._poll(transport, held)

    def _poll(self, transport: Transport, held: dict[Lease, asyncio.AbstractEventLoop]) -> None:
        waiting = {loop: ping for loop, ping in self._pings.items() if not ping.is_answered}
        self._pings = {loop: waiting.get(loop) or _Ping(loop) for loop in set(held.values())}
        blocked = {loop: now() - ping.sent_at for loop, ping in self._pings.items()}
        late = [lease for lease in held if 0.0 < lease.seconds_left < lease.ttl / 2 and lease.is_held]
        for start in range(0, len(late), leases.MAX_RENEWED):
            self._renew(transport, late[start : start + leases.MAX_RENEWED])
        for lease, loop in held.items():
            if blocked[loop] >= lease.ttl - POLL_SECONDS and lease.is_held:
                release = leases.release(lease.name, lease.token, lease.seconds_left)
                problem = f"lease {lease.name}: the event loop was blocked for its TTL of {lease.ttl:g} s"
                lease._lose(LeaseLost(f"{problem}. Move blocking calls to a thread, or raise the TTL."))
                transport.call(release)

    def _renew(self, transport: Transport, late: list[Lease]) -> None:
        asked_at = self._cluster.clock()
        time_limit = max(lease.seconds_left for lease in late)
        lost = transport.call(leases.renew_all([(lease.name, lease.token) for lease in late], time_limit))
        for lease in late:
            if lease not in self._leases or self._pools.is_closed:
                continue
            if leases.text_of(lease.name) in lost:
                lease._was_refused(LeaseLost(f"lease {lease.name}: it has expired or was released. Stop the work."))
            else:
                lease._was_renewed(asked_at)


_rescuers: WeakKeyDictionary[AsyncTransport, Rescuer] = WeakKeyDictionary()


def rescuer_of(transport: AsyncTransport) -> Rescuer:
    rescuer = _rescuers.get(transport)
    if rescuer is None or rescuer.process != getpid():
        rescuer = _rescuers[transport] = Rescuer(transport)
    return rescuer
