"""Waits for leases, whichever client waits. A node is asked for a short wait at a time, so that one that has fallen
silent costs no more than that."""

from contextlib import suppress
from dataclasses import replace
from functools import partial

from .._base.errors import LeaseHeld, LeaseLost, RaftdError
from .._core.claims import Lease
from .._core.cluster import Cluster
from .._core.steps import Queued, Steps
from .._http.lanes import Lane
from .._http.messages import Call, named, new_key
from . import requests as leases
from .requests import Holder, Terms

REFRESH_SECONDS = 3.0
"""The time limit of each request of `Asking.refreshed`."""


class Asking:
    """Asks for a lease, and knows what the cluster may have granted when nobody waits for the answer any more."""

    def __init__(self, cluster: Cluster, terms: Terms):
        self.lease: Lease | None = None
        """Once it is granted."""
        self._cluster = cluster
        self._terms = terms
        self._open: Call[int] | None = None
        """The request whose outcome is not known."""

    @property
    def may_hold(self) -> bool:
        """Whether there is anything to release."""
        return self._open is not None if self.lease is None else self.lease.is_held

    def acquire(self) -> Steps[Lease]:
        """The first request queues like any call. Waiting for a held lease takes a connection outside the limits."""
        try:
            lease: Lease = yield Queued(Lane.CALL, partial(self._acquire, 0.0))
            return lease
        except LeaseHeld:
            if self._terms.wait <= 0:
                raise
        return (yield from self.attempts())

    def release(self) -> Steps[None]:
        """A lease that cannot be released expires by itself."""
        if self.may_hold:
            with suppress(RaftdError):
                yield Queued(Lane.RELEASE, self._release)

    def attempts(self) -> Steps[Lease]:
        """The lease, as soon as nobody else holds it. Raises LeaseHeld when the time to wait is over."""
        cluster, terms = self._cluster, self._terms
        deadline = cluster.clock() + terms.wait
        while True:
            # The lease is counted from now on: a longer wait would leave little of it.
            wait = min(deadline - cluster.clock(), cluster.longest_wait, terms.ttl / 3)
            try:
                return (yield from self._acquire(max(0.0, wait)))
            except LeaseHeld:
                if cluster.clock() >= deadline:
                    raise

    def refreshed(self, lease: Lease) -> Steps[Lease]:
        """After a slow acquisition: the lease with a whole TTL, or a new one if it has expired. On failure the same."""
        cluster, limit = self._cluster, min(self._cluster.timeout, REFRESH_SECONDS)
        asked_at = cluster.clock()
        with suppress(RaftdError):
            try:
                yield from cluster.attempts(leases.renew(lease.name, lease.token, limit))
            except LeaseLost:
                return (yield from self._acquire(0.0, spent=cluster.timeout - limit))
            lease = self._granted(lease.token, asked_at)
        return lease

    def _release(self, spent: float) -> Steps[None]:
        """Gives back what was granted, or may have been, in the time of one call."""
        deadline = self._cluster.clock() + self._cluster.timeout - spent
        if self.lease is None and self._open is not None:
            yield from self._find(self._open, deadline)
        if self.lease is not None and self.lease.is_held:
            limit = min(self.lease.seconds_left, deadline - self._cluster.clock())
            yield from self._cluster.attempts(leases.release(self.lease.name, self.lease.token, limit))

    def _acquire(self, wait: float, spent: float = 0.0) -> Steps[Lease]:
        cluster, terms = self._cluster, self._terms
        asked_at = cluster.clock()
        self._open = named(leases.acquire(terms, wait), new_key())
        try:
            token = yield from cluster.attempts(self._open, spent)
        except RaftdError as error:
            if not error.outcome_unknown:
                self._open = None
            raise
        return self._granted(token, asked_at)

    def _granted(self, token: int, asked_at: float) -> Lease:
        self.lease = Lease(self._terms.lease, token, self._terms.ttl, asked_at, self._cluster.clock)
        self.lease._urls = self._cluster.urls
        return self.lease

    def _find(self, asked: Call[int], deadline: float) -> Steps[None]:
        terms, clock = self._terms, self._cluster.clock
        reading = replace(leases.holder(terms.lease, None, 0.0), time_limit=deadline - clock())
        holder = yield from self._cluster.attempts(reading)
        if holder is not None and (holder.owner, holder.value) != (terms.owner, terms.value):
            return
        # The same request again tells the token, if it was granted. If it is still on its way, it will do nothing.
        asked_at = clock()
        token = yield from self._cluster.attempts(replace(asked, wait=0.0, time_limit=deadline - asked_at))
        self._granted(token, asked_at)


def is_next(holder: Holder | None, after: int | None) -> bool:
    return holder is not None and holder.token != after


def next_holder(cluster: Cluster, lease: str, after: int | None, wait: float) -> Steps[Holder | None]:
    """Who holds the lease as soon as that is not the owner of the token `after`, or when the time to wait is over."""
    deadline = cluster.clock() + wait
    while True:
        time_left = max(0.0, deadline - cluster.clock())
        holder = yield from cluster.attempts(leases.holder(lease, after, min(time_left, cluster.longest_wait)))
        if is_next(holder, after) or cluster.clock() >= deadline:
            return holder
