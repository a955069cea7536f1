"""What a queue shows to a program."""

from dataclasses import dataclass
from threading import Lock
from typing import Any

from .._errors import LeaseLost
from .._lease import Lease


class Job:
    """One attempt at a job."""

    def __init__(self, id: str, data: Any, attempt: int, reply_id: str | None, lease: Lease):
        self.id = id
        self.data = data
        self.attempt = attempt
        """1 at first, and one more after each failure or death. An outage or a stop of the worker does not count."""
        self.reply_id = reply_id
        """The id of the reply that has queued it, or None."""
        self._lease: Lease | None = lease
        self._has_shown_lease = False
        self._lock = Lock()

    def __repr__(self) -> str:
        return f"Job({self.id!r}, attempt={self.attempt})"

    @property
    def lease(self) -> Lease:
        """Pass it as `lease=` of the handler's writes. They fail once this attempt has ended or lost the job."""
        with self._lock:
            if self._lease is None:
                raise LeaseLost(f"job {self.id}: its handler has ended. Wait for its background work in the handler.")
            self._has_shown_lease = True
            return self._lease

    def _reclaim_lease(self) -> bool:
        """True if the program never got the lease, which can then serve another job."""
        with self._lock:
            if not self._has_shown_lease:
                self._lease = None
            return not self._has_shown_lease


@dataclass(frozen=True)
class QueueStats:
    """The jobs and workers of a queue. The counts are not a snapshot."""

    waiting: int
    """Due, and not yet started."""
    delayed: int
    """Not yet due, because of their `delay` or a backoff."""
    running: int
    failed: int
    workers: int
    oldest_age: float | None
    """Seconds since the oldest waiting job was due. None if no job waits."""
