"""What can go wrong. Each message says what happened, to what, and what to do."""

from collections.abc import Mapping
from types import MappingProxyType
from typing import Any

from .pickles import stored_in


class RaftdError(Exception):
    """The base class of raftd's errors."""

    _fields: Mapping[str, Any] = MappingProxyType({})
    """Of the server's response, such as `code`, `limit` and `resource`."""

    def __init__(self, message: str, *, outcome_unknown: bool = False):
        super().__init__(message)
        self.outcome_unknown = outcome_unknown
        """True if the write may have been applied. Read the current state before you retry."""

    def __reduce__(self) -> tuple[object, ...]:
        """Pools of processes pickle errors. The default would call `__init__` without the named arguments."""
        return _blank, (type(self), *self.args), vars(self)


class Conflict(RaftdError):
    """A condition of the write was not met. Nothing was changed."""


class LeaseHeld(Conflict):
    """Another owner holds the lease."""

    def __init__(self, message: str, *, owner: str):
        super().__init__(message)
        self.owner = owner


class SessionChanged(Conflict):
    """A session log is not at the expected revision, or no longer exists."""

    def __init__(self, message: str, *, revision: int | None):
        super().__init__(message)
        self.revision = revision
        """The log's current revision. None if the log does not exist."""


class LogClosed(Conflict):
    """The session log is closed, so its entries are final."""


class LogHasWriter(Conflict):
    """The session log is bound to a writer. Only that writer or its successor can append or truncate."""


class Stopped(RaftdError):
    """The session log was stopped before its writer had finished."""

    def __init__(self, message: str, *, reason: str | None):
        super().__init__(message)
        self.reason = reason


class ReplyEnded(RaftdError):
    """The job of a reply has nothing left to do. Do not retry it."""

    def __init__(self, message: str, *, status: str, reason: str | None):
        super().__init__(message)
        self.status = status
        """`complete`, `stopped`, `superseded`, `failed` or `gone`."""
        self.reason = reason


class ReplyError(Exception):
    """Raise it in the job of a reply to give readers its text as the reason. Of other exceptions they get the name."""


class RetryAfter(Exception):
    """Raise it in a job's handler to be retried after `seconds` instead of the backoff. It counts as a failure."""

    def __init__(self, seconds: float, message: str | None = None):
        super().__init__(seconds, message)
        self.seconds = min(max(0.0, float(seconds)), 1e9)

    def __str__(self) -> str:
        return str(self.args[1] or f"retry in {self.seconds:g} s")


class WriterLost(RaftdError):
    """Every entry was delivered, but the log is incomplete: its writer's lease ended before the log was closed."""


class LogReset(RaftdError):
    """The log was truncated, created again or restored. Discard the entries received, and follow it from the start."""


class LogTrimmed(RaftdError):
    """The next entry of a followed log has been trimmed."""

    def __init__(self, message: str, *, first_index: int):
        super().__init__(message)
        self.first_index = first_index
        """The oldest entry that remains."""


class LeaseLost(RaftdError):
    """The lease has expired or was released, and another owner may hold it. A write that depended on it changed
    nothing."""


class OutcomeErased(RaftdError):
    """An earlier attempt of the write was executed, and a purge has erased its result. Do not retry it."""


class NotFound(RaftdError):
    """The requested object does not exist."""


class Unauthorized(RaftdError):
    """The cluster requires a token, or this token is invalid."""


class Forbidden(RaftdError):
    """The token lacks the required permission."""


class InvalidRequest(RaftdError):
    """raftd rejected the request. A retry would fail too."""

    code: str = ""
    """The server's error code, such as `state_too_large`. Empty if the client has rejected the request."""


class SourceChanged(InvalidRequest, OSError):
    """The file was rewritten or truncated during its upload."""


class Compacted(RaftdError):
    """The changes that a watch requested have been compacted."""

    def __init__(self, message: str, *, revision: int):
        super().__init__(message)
        self.revision = revision
        """A recent revision. Read the keys, then watch from it: no change is missed, though some may appear in both."""


class WrongAddress(RaftdError):
    """No address of the client leads to the client port of a raftd node, or the nodes are older than the client."""


class Unavailable(RaftdError):
    """No node completed the request within the timeout."""


class LocalClusterError(RaftdError):
    """`raftd.local()` cannot find the server binary, or cannot start or control a node."""


@stored_in("raftd._errors")
def _blank(kind: type[RaftdError], *arguments: object) -> RaftdError:
    error = kind.__new__(kind)
    error.args = arguments
    return error
