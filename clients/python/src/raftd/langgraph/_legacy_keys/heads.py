"""How a deletion removes the summaries of a namespace without exposing a state between the old and the new one.

Normally the head moves first. A full cluster rejects that put, so there the head is deleted along with the summaries.
If that takes several transactions, the head goes last: until then it names a deleted checkpoint, so reads fail.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from ... import Delete, Missing, Put, RaftdError, RevisionIs
from ..._core.steps import Steps
from .._common import keys
from .._common.capacity import Full, detect_full
from .._common.keys import Address
from .._common.steps import Change, batches
from .records import Head, Summary
from .turns import Turn


@dataclass(frozen=True)
class HeadPlan:
    """What a deletion does to the head of one namespace."""

    current: Address
    """The checkpoint that the head names. Without a head, the newest one."""
    head: Head | None
    is_affected: bool
    """False if the head stays as it is."""
    kept: Sequence[Summary]
    """The newest first."""

    def moves(self) -> list[Change]:
        """Points the head at the newest checkpoint that stays, or at none."""
        if self.is_affected and self.current.checkpoint and (self.head or not self.kept):
            return [Change([self._put], [self._unchanged])]
        return []

    def removals(self) -> list[Change]:
        """Deletes the head of a namespace that is left empty."""
        return [Change([Delete(self._key)])] if self.is_affected and not self.kept else []

    def without_puts(self, summaries: Sequence[Change], part_size: int) -> Iterator[Change]:
        """Replaces `moves`, these deletions of summaries, and `removals`. Delete-only turns do not exclude each other,
        so each change depends on the head and on the checkpoint that is to be the newest."""
        guard = Change(conditions=[self._unchanged, *self._successor_exists])
        head = [Change([Delete(self._key)])] if self._deletes_head else []
        for batch in batches([*summaries, *head], part_size - guard.size):
            yield sum(batch, guard)

    def restore(self, turn: Turn) -> Steps[None]:
        """Makes the move that `without_puts` has left out, in the space that the deletion has freed.
        Raises RaftdError if there is still none and the namespace cannot be read without the move."""
        if not (self.kept and self.moves()):
            return
        expected = Missing(self._key) if self._deletes_head else self._unchanged
        try:
            yield from detect_full(turn.apply([Change([self._put], [expected, *self._successor_exists])]))
        except Full as error:
            if not self._deletes_head:
                raise RaftdError(
                    f"thread {turn.thread}: the checkpoints are deleted, but the cluster is too full to record which "
                    f"one is now the newest ({error}). Free space and retry this call to make the thread readable."
                ) from None

    @property
    def _deletes_head(self) -> bool:
        """Without a head, readers take the greatest id for the newest checkpoint. Clock skew can make that wrong."""
        if not (self.head and self.is_affected):
            return False
        ids = [each.address.checkpoint for each in self.kept]
        return not ids or (bool(self.current.checkpoint) and ids == sorted(ids, reverse=True))

    @property
    def _key(self) -> str:
        return keys.head_key(self.current)

    @property
    def _put(self) -> Put:
        return Put(self._key, bytes(Head(self.kept[0].address if self.kept else self.current.at(""))))

    @property
    def _unchanged(self) -> RevisionIs | Missing:
        return RevisionIs(self._key, self.head.revision) if self.head else Missing(self._key)

    @property
    def _successor_exists(self) -> list[RevisionIs]:
        return [RevisionIs(keys.checkpoint_key(each.address), each.revision) for each in self.kept[:1]]
