"""The progress and the result of a copy."""

from dataclasses import dataclass, field
from typing import Any

from ..._base.errors import RaftdError


@dataclass
class CopyReport:
    """The progress or the result of `copy_conversations`. An item of long-term memory counts as a conversation."""

    total: int = 0
    """The conversations that were selected."""
    done: int = 0
    """Those that were handled, with any result."""
    copied: int = 0
    """Those that were written and verified."""
    unchanged: int = 0
    """Those that were equal already."""
    ahead: int = 0
    """Those that have changed only in the target, and were left alone."""
    conflicts: dict[Any, str] = field(default_factory=dict)
    """The reason for each that has changed on both sides or was deleted in the target. They were left alone."""
    failures: dict[Any, str] = field(default_factory=dict)
    """The error for each that could not be read, written or verified."""


class CopyIncomplete(RaftdError):
    """`copy_conversations` has not copied every conversation. Repeat it once the causes are fixed."""

    def __init__(self, message: str, *, report: CopyReport):
        super().__init__(message)
        self.report = report
        """It names the conversations."""
