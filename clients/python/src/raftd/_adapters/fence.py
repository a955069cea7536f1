"""Makes the files that a run writes depend on its lease. Tools get no lease, so it travels in the run's context."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from os import getpid
from typing import TypeVar

from .._base.errors import Forbidden, LeaseLost
from .._core.claims import Lease, with_header
from .._core.cluster import Cluster
from .._core.steps import Steps
from .._http.messages import Call
from .._leases import requests as leases

T = TypeVar("T")
U = TypeVar("U")

_current: ContextVar["Fence | None"] = ContextVar("raftd_fence", default=None)


class Fence:
    """The lease of one run. It is lifted when the run finishes, so that its background work is still stored."""

    def __init__(
        self,
        lease: Lease | str,
        cluster: Cluster,
        follows_holder: bool = False,
        has_finished: Callable[[], bool] = lambda: False,
        is_explicit: bool = False,
    ):
        """`follows_holder` is for a run that reports no end. It has finished once the holder of the Lease has, or
        `has_finished` says so. Unless it `is_explicit`, a token without a rule for the lease writes without it."""
        # Only the cluster judges a claim. A Lease that is rejected after its release would count as lost.
        self._claim = lease if isinstance(lease, str) else lease.claim
        self._followed = lease if follows_holder and isinstance(lease, Lease) else None
        self._has_finished = has_finished
        self._cluster = cluster
        self._token = cluster.access.fingerprint if is_explicit else None
        self._process = getpid()
        self._is_lifted = False

    @property
    def is_lifted(self) -> bool:
        lease = self._followed
        has_holder_finished = lease is not None and (lease._has_finished or lease._has_ended)
        return self._is_lifted or has_holder_finished or self._has_finished()

    def lift(self) -> None:
        self._is_lifted = True

    @staticmethod
    def of(cluster: Cluster) -> "Fence | None":
        """That of the calling run. A client with another token or cluster may be unable to use the lease.
        A forked process would never learn that the run has finished."""
        fence = _current.get()
        return fence if fence and fence._process == getpid() and cluster.has_access_of(fence._cluster) else None

    def write(self, call: Call[T], send: Callable[[Call[T]], Steps[U]]) -> Steps[U]:
        """Raises LeaseLost if the run has lost its lease without finishing."""
        if not self.is_lifted:
            try:
                return (yield from send(with_header(call, "If-Lease", self._claim)))
            except LeaseLost:
                # The run may have finished and released its lease while the request was in flight.
                if not self.is_lifted:
                    raise
            except Forbidden:
                # A tool may have switched to a token without a rule for the lease.
                if self._token is not None and self._cluster.access.fingerprint == self._token:
                    raise
        return (yield from send(call))


def can_check(cluster: Cluster, lease: Lease) -> Steps[bool]:
    """False for a lease of another cluster, which this one would take for lost. Other addresses may belong to the same
    cluster, so it is asked."""
    if not set(lease._urls).isdisjoint(cluster.urls):
        return True
    try:
        holder = yield leases.holder(lease.name, None, 0.0)
    except Forbidden:
        return False
    return holder is not None and holder.token == lease.token


@contextmanager
def fencing(
    lease: Lease | str | None, cluster: Cluster, follows_holder: bool = False, is_explicit: bool = False
) -> Iterator[None]:
    """Covers the block, and the tasks and threads that copy its context. After an exception they stay fenced."""
    fence = Fence(lease, cluster, follows_holder, is_explicit=is_explicit) if lease else None
    outer = _current.set(fence)
    try:
        yield
    finally:
        # With interleaved generators, the end of a later block makes this fence the current one again.
        if fence and _current.get() is not fence:
            fence.lift()
        try:
            _current.reset(outer)
        except ValueError:
            # Another task has closed a generator with this block. The task that was reading it must not stay fenced.
            if fence:
                fence.lift()
    if fence and not follows_holder:
        fence.lift()
