"""Threads that end some time after their last write. Times are seconds since 1970, by the clients' clocks."""

from contextlib import suppress
from functools import partial
from random import SystemRandom

from ... import Conflict, Delete, KeyValue, Put, RevisionIs
from ..._core.steps import Steps
from .._common import keys
from .._common.capacity import refresh_unless_full
from .._common.steps import Change, attempt, scan
from .deleting import delete_thread, read_marks
from .turns import Turn, in_deletion_turn


def renew(thread: str, time: float) -> Steps[None]:
    """Keeps a thread that expires until this time at least."""
    writer, expiry = yield from read_marks(thread)
    if writer and expiry and holds(expiry, writer) and float(expiry.value) < time:
        unchanged = [RevisionIs(mark.key, mark.revision) for mark in (writer, expiry)]
        yield from refresh_unless_full(f"thread {thread}", attempt(Change([Put(expiry.key, repr(time))], unchanged)))


def sweep(part_size: int, now: float) -> Steps[int]:
    """Deletes the threads that have expired, and returns how many. One that others keep changing is left to them."""
    due = yield from scan(keys.EXPIRIES_PREFIX, lambda entry: entry.key if float(entry.value) <= now else None)
    # Workers that were started together sweep together, and would meet at each thread.
    SystemRandom().shuffle(due)
    count = 0
    for key in due:
        with suppress(Conflict):
            count += yield from delete_if_expired(keys.last_name(key), part_size, now)
    return count


def is_expired(thread: str, now: float) -> Steps[bool]:
    writer, expiry = yield from read_marks(thread)
    return bool(writer and expiry and holds(expiry, writer) and float(expiry.value) <= now)


def delete_if_expired(thread: str, part_size: int, now: float) -> Steps[bool]:
    return in_deletion_turn(thread, part_size, partial(_delete_if_expired, now))


def _delete_if_expired(now: float, turn: Turn) -> Steps[bool]:
    writer, expiry = yield from read_marks(turn.thread)
    if expiry is None or float(expiry.value) > now:
        return False
    if writer and holds(expiry, writer):
        yield from delete_thread(turn, [writer, expiry])
        return True
    yield from turn.apply([Change([Delete(expiry.key)], [RevisionIs(expiry.key, expiry.revision)])])
    return False


def holds(expiry: KeyValue, writer: KeyValue) -> bool:
    """False if a saver without a ttl has written since."""
    return expiry.revision >= writer.revision
