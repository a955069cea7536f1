"""Makes the files that a run writes depend on its lease. Tools get no lease, so it travels in the run's context."""

from collections.abc import Callable, Generator, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, TypeVar

from .._cluster import Cluster
from .._errors import Forbidden, LeaseLost
from .._lease import Lease, with_header
from .._messages import Call

T = TypeVar("T")
U = TypeVar("U")

_current: ContextVar["Fence | None"] = ContextVar("raftd_fence", default=None)


class Fence:
    """The lease of one run. It is lifted when the run finishes, so that its background work is still stored."""

    def __init__(self, lease: Lease, cluster: Cluster):
        # Only the cluster judges a claim. A Lease that is rejected after its release would count as lost.
        self._claim = lease.claim
        self._cluster = cluster
        self._token = cluster.access.fingerprint
        self.is_lifted = False

    @staticmethod
    def of(cluster: Cluster) -> "Fence | None":
        """That of the calling run. A client with another token or cluster may be unable to use the lease."""
        fence = _current.get()
        return fence if fence and cluster.has_access_of(fence._cluster) else None

    def write(
        self, call: Call[T], send: Callable[[Call[T]], Generator[Call[Any], Any, U]]
    ) -> Generator[Call[Any], Any, U]:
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
                if self._cluster.access.fingerprint == self._token:
                    raise
        return (yield from send(call))


@contextmanager
def fencing(lease: Lease | None, cluster: Cluster) -> Iterator[None]:
    """Covers the block, and the tasks and threads that copy its context. After an exception they stay fenced."""
    fence = Fence(lease, cluster) if lease else None
    outer = _current.set(fence)
    try:
        yield
    finally:
        _current.reset(outer)
    if fence:
        fence.is_lifted = True
