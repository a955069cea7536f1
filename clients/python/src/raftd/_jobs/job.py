"""What a queue shows to a program."""

from dataclasses import dataclass
from typing import Any

from .._base.errors import LeaseLost
from .._core.claims import Claim, Lease


class JobLease(Lease):
    """The handler's view of the worker's lease. It shares its state, and records whether it has shown its loss."""

    _is_loss_known = False

    def __init__(self, lease: Lease):
        self.__dict__ = vars(lease)

    @property
    def lost(self) -> bool:
        self._is_loss_known |= (is_lost := super().lost)
        return is_lost

    @property
    def ending(self) -> Claim:
        return self  # The outcome ends the lease. An earlier end would let the job run again.

    def _lose(self, reason: LeaseLost) -> None:
        self._is_loss_known = True
        super()._lose(reason)


class Job:
    """One attempt at a job."""

    def __init__(self, claimed: dict[str, Any], lease: Lease):
        self.id: str = claimed["id"]
        self.data: Any = claimed["data"]
        self.attempt: int = claimed["attempt"]
        """1 at first, and one more after each failure or death. An outage or a stop of the worker does not count."""
        self.reply_id: str | None = claimed["reply"]["id"] if "reply" in claimed else None
        """The id of the reply that has queued it, or None."""
        self.lease: Lease = lease
        """Pass it as `lease=` of the handler's writes. They fail once this attempt has ended or lost the job."""

    def __repr__(self) -> str:
        return f"Job({self.id!r}, attempt={self.attempt})"


@dataclass(frozen=True)
class QueueStats:
    """The jobs of a queue, and the workers that hold one."""

    waiting: int
    """Due, and not yet started."""
    delayed: int
    """Not yet due, because of their `delay` or a backoff."""
    running: int
    failed: int
    workers: int
    oldest_age: float | None
    """Seconds since the oldest waiting job was due. None if no job waits."""
