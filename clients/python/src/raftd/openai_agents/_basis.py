"""Which version of the history a compaction has summarized."""

from dataclasses import dataclass

from .._adapters.conversations.conversation import Head

ALL_ITEMS = 2**31 - 1
"""The limit with which the SDK reads a whole history. Without one, a session would apply that of its settings."""


@dataclass(frozen=True)
class Basis:
    """A compaction's last read serves only its rollback, so its summary may replace only what was seen before that."""

    head: Head | None = None
    compaction: object = None
    limit: int | None = None
    is_final: bool = False

    def before_read(self, seen: Head | None, compaction: object, limit: int | None) -> "Basis":
        """If the `compaction` is known, only its first read counts as summarized, unless the rollback repeats it."""
        if compaction is None or compaction is not self.compaction:
            return Basis(seen, compaction, limit)
        if self.head and (self.is_final or (limit is not None and limit == self.limit)):
            return self
        return Basis(seen, compaction, limit, True)

    def may_hide_items(self, seen: Head | None) -> bool:
        """Whether the last read has found a change, and may be that of a compaction whose wrapper uses other tasks."""
        has_changed = self.head is not None and seen is not None and self.head[1:] != seen[1:]
        return has_changed and self.compaction is None and self.limit == ALL_ITEMS
