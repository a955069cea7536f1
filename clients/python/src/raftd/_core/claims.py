"""A lease as its holder has it: how long it lasts by the holder's own clock, and the writes that depend on it."""

import re
import threading
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import replace
from os import getpid
from typing import TypeVar

from .._base.clock import now
from .._base.errors import LeaseLost
from .._base.pickles import stored_in
from .._http.messages import Answer, Call, segment

T = TypeVar("T")

SHORTEST_PAUSE_SECONDS = 0.05
LONGEST_SLEEP_SECONDS = 1.0
"""Timers stand still while the machine is suspended, so a holder checks the clock this often."""


class Claim(ABC):
    """The type of a write's `lease=` argument: a Lease, or its `ending`."""

    @abstractmethod
    def _condition(self, call: Call[T]) -> AbstractContextManager[Call[T]]:
        """The write with the lease as its condition, while it is carried out."""


class Lease(Claim):
    """A lock with a TTL, held by one client at a time. A write with `lease=` is rejected once the lease is lost.

    It can be passed to another process, forked or not. There it acts as its `claim`, and only the cluster checks
    whether it is still held."""

    def __init__(self, name: str, token: int, ttl: float, asked_at: float, clock: Callable[[], float]):
        self.name = name
        self.token = token
        """The fencing token, which increases with each grant. A service that remembers the highest token it has seen
        can reject a former holder."""
        self.ttl = ttl
        """Seconds from a renewal until the lease expires."""
        self._clock = clock
        self._end = asked_at + ttl
        self._reason: Exception | None = None
        """The first failure since it was last renewed."""
        self._is_ending = False
        """True while a write is under way that ends it."""
        self._has_ended = False
        """True once such a write was done."""
        self._has_finished = False
        """True once its holder's `with` block has ended without an exception."""
        self._lock = threading.Lock()
        self._process: int | None = getpid()
        """The one that renews it."""
        self._urls: tuple[str, ...] = ()
        """Of the client that has acquired it, if known."""

    def __repr__(self) -> str:
        return f"Lease({self.name!r}, token={self.token})"

    def __reduce__(self) -> tuple[object, ...]:
        return _handed_over, (self.name, self.token, self.ttl)

    @property
    def claim(self) -> str:
        """The lease as a string, which every `lease=` also accepts. Use it to pass the lease to another program."""
        return claim_for(self.name, self.token)

    @property
    def seconds_left(self) -> float:
        """Seconds until the lease can expire, counted from before the last renewal request, so the cluster never
        expires it earlier. Renewals are not visible in another process."""
        return max(0.0, self._end - self._clock())

    @property
    def lost(self) -> bool:
        """True once another owner may hold the lease although its holder did not release it. It never reverts to
        False."""
        if self._is_elsewhere:
            return isinstance(self._reason, LeaseLost)
        with self._lock:
            return not self._has_ended and self.seconds_left == 0.0

    @property
    def is_held(self) -> bool:
        """False once the lease is lost, or was released by a write."""
        return not self._has_ended and not self.lost

    def check(self) -> None:
        """Raises LeaseLost if the lease is lost."""
        if self.lost:
            raise LeaseLost(
                f"lease {self.name}: it was not renewed in time, and another owner may hold it. Stop the work: "
                "the next holder will resume it."
            ) from self._reason

    @property
    def ending(self) -> Claim:
        """Pass this as `lease=` of the last write, to apply the write and release the lease atomically."""
        return _Ending(self)

    # Writes that depend on it

    @property
    def _is_elsewhere(self) -> bool:
        """True in a process that does not renew it. The lock may be held for ever there: nobody else runs."""
        return self._process != getpid()

    def _condition(self, call: Call[T]) -> AbstractContextManager[Call[T]]:
        return self._conditional(call, "If-Lease")

    @contextmanager
    def _last_condition(self, call: Call[T]) -> Iterator[Call[T]]:
        """The same for a write that ends the lease, if it is done."""

        def read(answer: Answer) -> T:
            result = call.read(answer)
            self._has_ended = call.is_done(result)
            return result

        self._is_ending = True
        try:
            with self._conditional(replace(call, read=read), "End-Lease") as conditional:
                yield conditional
        finally:
            self._is_ending = False

    @contextmanager
    def _conditional(self, call: Call[T], header: str) -> Iterator[Call[T]]:
        self.check()
        try:
            yield with_header(call, header, self.claim)
        except LeaseLost as error:
            self._lose(error)
            raise

    # For those who renew it

    @property
    def _pause(self) -> float:
        """The seconds until it should be renewed: a third of what is left, so that there is time to try again."""
        return max(self.seconds_left / 3, SHORTEST_PAUSE_SECONDS)

    @property
    def _is_nearly_over(self) -> bool:
        return self.seconds_left < self.ttl / 3

    def _was_renewed(self, asked_at: float) -> None:
        """An answer that comes too late does not count: what was lost stays lost."""
        with self._lock:
            if self.seconds_left > 0.0:
                self._end = max(self._end, asked_at + self.ttl)
                self._reason = None

    def _was_refused(self, reason: Exception) -> None:
        """A renewal has failed. While a write is under way that ends the lease, only that write can tell why."""
        self._reason = self._reason or reason
        if isinstance(reason, LeaseLost) and not self._is_ending:
            self._lose(reason)

    def _lose(self, reason: LeaseLost) -> None:
        if self._is_elsewhere:
            self._reason = reason
            return
        with self._lock:
            self._reason = reason
            self._end = 0.0


@stored_in("raftd._lease")
def _handed_over(name: str, token: int, ttl: float) -> Lease:
    """The lease in a process that does not renew it."""
    lease = Lease(name, token, ttl, now(), now)
    lease._process = None
    return lease


def claim_for(name: str, token: int) -> str:
    return f"{segment(name)};{token}"


def with_header(call: Call[T], header: str, claim: str) -> Call[T]:
    """The call with a claim in the header If-Lease or End-Lease."""
    return replace(call, request=call.request.with_headers({**call.request.headers, header: claim}))


class _Ending(Claim):
    def __init__(self, lease: Lease):
        self._lease = lease

    def _condition(self, call: Call[T]) -> AbstractContextManager[Call[T]]:
        return self._lease._last_condition(call)


class _Text(Claim):
    """The claim of a lease that another program holds."""

    def __init__(self, claim: str):
        self._claim = claim_text(claim)

    @contextmanager
    def _condition(self, call: Call[T]) -> Iterator[Call[T]]:
        yield with_header(call, "If-Lease", self._claim)


def claim_of(lease: Claim | str | None) -> Claim | None:
    """What a write was given as `lease=`."""
    return _Text(lease) if isinstance(lease, str) else lease


def claim_text(lease: Lease | str) -> str:
    """How a request names the lease. Raises ValueError for text that is no claim, such as the name alone."""
    if isinstance(lease, Lease):
        return lease.claim
    if not re.fullmatch(r"[!-:<-~]+;[0-9]+", lease):
        raise ValueError(f"`{lease}` is not a lease claim: pass `lease.claim`, such as nightly;17")
    return lease
