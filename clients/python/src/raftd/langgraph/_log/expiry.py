"""Logs that expire. The time in a log's state decides, and the deadline key only lets a sweep find the log."""

from contextlib import suppress
from random import SystemRandom

from ... import Delete, RevisionIs, SessionChanged
from ..._core.steps import Steps, answer_to
from ..._logs import writes
from .._common import keys
from .._common.capacity import refresh_unless_full
from .._common.steps import Change, attempt, scan
from .committing import Expiry, commit, expiring
from .ownership import thread_info
from .rewriting import delete_keys
from .tails import Tail, Tails


def renew(tail: Tail, expiry: Expiry, tails: Tails) -> Steps[None]:
    """Keeps a thread that expires until this time at least. Raises Overtaken if the log has changed."""

    def refresh() -> Steps[None]:
        tails.put((yield from commit(tail, expiring(tail, expiry))))

    if tail.state.get("expires", expiry.time) < expiry.time:
        yield from refresh_unless_full(f"thread {tail.thread}", refresh())


def sweep(part_size: int, now: float) -> Steps[int]:
    """Deletes the threads that have expired, and returns how many. That includes those whose log the cluster has
    deleted already."""
    due = yield from scan(keys.DEADLINES_PREFIX, lambda entry: entry if float(entry.value) <= now else None)
    # Workers that were started together sweep together, and would meet at each thread.
    SystemRandom().shuffle(due)
    count = 0
    for deadline in due:
        thread = keys.last_name(deadline.key)
        if info := (yield from thread_info(thread)):
            expires = (info.state or {}).get("expires")
            if expires is None:
                yield from attempt(Change([Delete(deadline.key)], [RevisionIs(deadline.key, deadline.revision)]))
            if expires is None or expires > now:
                continue
            with suppress(SessionChanged):
                yield from answer_to(writes.delete(info.name, info.revision))
        count += yield from delete_keys(thread, part_size)
    return count
