# Made of ../_async/log_handle.py by scripts/lib/sync_client.py: edit that.

"""What a reply does with a session log. Sessions create replies, so replies do not depend on them."""

from contextlib import AbstractContextManager
from math import inf
from typing import Literal, overload

from .. import _session_writes as writes
from .. import _sessions as sessions
from .._errors import InvalidRequest, RaftdError
from .._following import Following
from .._lease import Lease
from .._leases import Terms, this_process
from .._session_views import SessionContents
from .._session_writes import Write
from .._sessions import SessionInfo
from .._stages import is_too_large
from . import logs, staging
from .follower import Follower
from .transport import Transport
from .writer import Writer, writing

BATCH_INTERVAL_SECONDS = 0.05


class LogHandle:
    def __init__(self, transport: Transport, name: str):
        self.transport = transport
        self.name = name

    def info(self) -> SessionInfo | None:
        return self.transport.call(sessions.info(self.name))

    @overload
    def read(self, *, last: int | None = None, empty_if_absent: Literal[True]) -> SessionContents: ...

    @overload
    def read(self) -> SessionContents | None: ...

    def read(self, *, last: int | None = None, empty_if_absent: bool = False) -> SessionContents | None:
        view = logs.read(self.transport, self.name, None, last, empty_if_absent=empty_if_absent)
        return None if view is None else view.contents()

    def write(self, write: Write, revision: int | None = None, lease: Lease | None = None) -> None:
        """Raises SessionChanged unless the log is at `revision`, or without one, exists."""
        staging.write(self.transport, self.name, write, lease, revision, must_exist=True)

    def check_size(self, entry: bytes) -> None:
        """Raises InvalidRequest above --max-append-size. Other errors are left to the real write."""
        try:
            self.transport.call(writes.size_probe(self.name, b'{"append":[%b]}' % entry))
        except RaftdError as error:
            if isinstance(error, InvalidRequest) and is_too_large(error):
                raise

    def follow(self, after: str | None) -> Follower:
        return Follower(self.transport, Following(self.name, after, inf, self.transport.cluster.longest_wait))

    def take_over(self, ttl: float | None, lease_ttl: float, wait: float) -> AbstractContextManager[Writer]:
        terms = Terms(self.name, this_process(), lease_ttl, "", wait)
        return writing(self.transport, terms, ttl, take_over=True, if_exists=True, interval=BATCH_INTERVAL_SECONDS)
