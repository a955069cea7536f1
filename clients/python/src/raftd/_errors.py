"""What can go wrong. Each message says what happened, to what, and what to do."""


class RaftdError(Exception):
    """What all errors of raftd have in common."""

    def __init__(self, message: str, *, outcome_unknown: bool = False):
        super().__init__(message)
        self.outcome_unknown = outcome_unknown
        """True if a write may have happened, and nobody has said so. Read before you write again."""

    def __reduce__(self) -> tuple[object, ...]:
        """Pools of processes pickle errors. The default would call `__init__` without the named arguments."""
        return _blank, (type(self), *self.args), vars(self)


class Conflict(RaftdError):
    """A condition of the write was not met. Nothing was changed."""


class LeaseHeld(Conflict):
    """Somebody else holds the lease."""

    def __init__(self, message: str, *, owner: str):
        super().__init__(message)
        self.owner = owner


class SessionChanged(Conflict):
    """A session log is not at the expected revision, or no longer exists."""

    def __init__(self, message: str, *, revision: int | None):
        super().__init__(message)
        self.revision = revision
        """The log's present one. None if the log does not exist."""


class LeaseLost(RaftdError):
    """The lease has ended, and somebody else may hold it. A write that depended on it has changed nothing."""


class NotFound(RaftdError):
    """What the request names does not exist."""


class Unauthorized(RaftdError):
    """The cluster wants a token, or does not know this one."""


class Forbidden(RaftdError):
    """The token may not do this."""


class InvalidRequest(RaftdError):
    """raftd does not accept the request: it would refuse it again."""


class SourceChanged(InvalidRequest, OSError):
    """The file was rewritten, truncated or extended during its upload."""


class Compacted(RaftdError):
    """The changes that a watch asks for are no longer kept."""

    def __init__(self, message: str, *, revision: int):
        super().__init__(message)
        self.revision = revision
        """A recent one. Read the keys, then watch from it: nothing is missed, though some changes may be in both."""


class WrongAddress(RaftdError):
    """An address of the client does not lead to the client port of a raftd node."""


class Unavailable(RaftdError):
    """No node has carried out the request in time."""


class LocalClusterError(RaftdError):
    """`raftd.local()` cannot find the server binary, or cannot start or control a node."""


def _blank(kind: type[RaftdError], *arguments: object) -> RaftdError:
    error = kind.__new__(kind)
    error.args = arguments
    return error
