"""Holds a lease while the body of a `with` runs, for programs without asyncio."""

import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from os import getpid

from .._base.errors import RaftdError, Unavailable
from .._core.claims import LONGEST_SLEEP_SECONDS, Lease
from .._core.transport import Transport
from . import requests as leases
from .requests import Terms
from .waits import Asking


@contextmanager
def holding(transport: Transport, terms: Terms, on_lost: Callable[[Lease], object] | None) -> Iterator[Lease]:
    """Whatever was granted, or may have been, is given back, however this ends, also by Ctrl-C."""
    asking = Asking(transport.cluster, terms)
    process = getpid()
    is_over = threading.Event()
    keeper: threading.Thread | None = None
    try:
        lease = transport.run(asking.acquire())
        if lease._is_nearly_over:
            lease = transport.run(asking.refreshed(lease))
        # A program that ends within the body does not wait for this thread.
        keeper = threading.Thread(
            target=_keep, args=(transport, lease, is_over, on_lost), name=repr(lease), daemon=True
        )
        keeper.start()
        yield lease
        lease.check()
        lease._has_finished = True
    except Unavailable:
        if asking.lease is None:
            # The time of the call is over, so nobody waits for this.
            ending, asking = asking, Asking(transport.cluster, terms)
            threading.Thread(target=transport.run, args=(ending.release(),), daemon=True).start()
        raise
    finally:
        if getpid() == process:
            is_over.set()
            # An interrupt may have come before the thread has started.
            if keeper is not None and keeper.is_alive():
                keeper.join()
            transport.run(asking.release())


def guarded(transport: Transport, lease: Lease) -> nullcontext[None]:
    """No event loop can delay the renewals."""
    return nullcontext()


def _keep(
    transport: Transport, lease: Lease, is_over: threading.Event, on_lost: Callable[[Lease], object] | None
) -> None:
    """Renews the lease until the body is over, or the lease is lost."""
    clock = transport.cluster.clock
    due = clock() + lease._pause
    while lease.is_held and not is_over.wait(max(0.0, min(due - clock(), LONGEST_SLEEP_SECONDS))):
        asked_at = clock()
        if asked_at < due or not lease.is_held:
            continue
        try:
            transport.call(leases.renew(lease.name, lease.token, lease.seconds_left))
            lease._was_renewed(asked_at)
        except RaftdError as error:
            lease._was_refused(error)
        due = clock() + lease._pause
    if lease.lost and on_lost is not None:
        on_lost(lease)
