"""All keys of a thread, and in which order they go with some of its checkpoints."""

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass

from .. import Delete, Missing, Put, RevisionIs
from . import _keys as keys
from ._keys import Address
from ._reading import read_index
from ._records import Head, Summary
from ._steps import Change, Overtaken, Steps, read_revisions
from ._turns import Turn


@dataclass(frozen=True)
class Inventory:
    """A thread as it was when a turn began, and some of what came later. What came later is never deleted."""

    turn: Turn
    uploads: Collection[str]
    heads: Sequence[Head]
    summaries: Sequence[Summary]
    """The newest first."""
    values: Mapping[str, int]
    attachments: Mapping[Address, Mapping[str, int]]

    @classmethod
    def read(cls, turn: Turn) -> Steps["Inventory"]:
        """Reads the uploads first: one that has ended by then has left a summary that refers to its parts."""
        uploads = yield from read_revisions(keys.uploads_prefix(turn.thread))
        heads, summaries = yield from read_index(keys.checkpoints_prefix(turn.thread))
        values = yield from read_revisions(keys.values_prefix(turn.thread))
        attachments: dict[Address, dict[str, int]] = defaultdict(dict)
        for key, revision in (yield from read_revisions(keys.thread_attachments_prefix(turn.thread))).items():
            attachments[Address.of_key(key)][key] = revision
        return cls(turn, uploads, heads, summaries, values, attachments)

    @property
    def settled(self) -> list[Summary]:
        """The checkpoints from before the turn. All later ones descend from the newest of a namespace."""
        return [each for each in self.summaries if each.revision <= self.turn.revision]

    def deletions(self, doomed: Collection[Address], spared_run: str | None = None) -> Iterator[Change]:
        """Deletes these checkpoints, and all that no other needs. Wherever it is cut, each checkpoint that can be
        found is whole. The keys of `spared_run` stay. Raises Overtaken if a run goes on from a doomed checkpoint."""
        gone = {each.address: each for each in self.settled if each.address in doomed}
        kept = [each for each in self.summaries if each.address not in gone]
        newest = {each.address.namespace: each for each in reversed(kept)}
        moves, removals = self._heads(doomed, newest)
        yield from moves
        for address, summary in gone.items():
            runs = [] if summary.run == spared_run else summary.run_keys
            yield Change([Delete(key) for key in (keys.checkpoint_key(address), *runs)])
        alive = {each.address for each in kept}
        for address, attached in self.attachments.items():
            if address in gone or (address not in alive and self._is_left_over(address, doomed, newest)):
                # Writes go before their parts. The state goes last: it shows that the checkpoint will not come.
                state = keys.state_key(address)
                for key in sorted(attached, key=lambda key: (key != state, key), reverse=True):
                    yield _deletion(key, attached[key])
        used = {key for each in kept for key in each.value_keys}
        for key, revision in self.values.items():
            if key not in used and self._is_settled(key, revision):
                yield _deletion(key, revision)
        yield from removals

    def _heads(self, doomed: Collection[Address], newest: Mapping[str, Summary]) -> tuple[list[Change], list[Change]]:
        """The changes that turn heads from doomed checkpoints to the newest that stay, and those that finally remove
        the heads of empty namespaces."""
        heads = {head.address.namespace: head for head in self.heads}
        tips = {each.address.namespace: each.address for each in reversed(self.settled)}
        moves, removals = [], []
        for namespace in sorted(heads.keys() | tips.keys()):
            head, successor = heads.get(namespace), newest.get(namespace)
            if head and head.revision > self.turn.revision:
                if tips.get(namespace) in doomed:
                    raise Overtaken
                continue
            named = head.address if head else tips[namespace]
            if named.checkpoint and named not in doomed:
                continue
            key = keys.head_key(named)
            if named.checkpoint and (head or not successor):
                target = Head(successor.address if successor else named.at(""))
                moves.append(
                    Change([Put(key, bytes(target))], [RevisionIs(key, head.revision) if head else Missing(key)])
                )
            if not successor:
                removals.append(Change([Delete(key)]))
        return moves, removals

    def _is_left_over(self, address: Address, doomed: Collection[Address], newest: Mapping[str, Summary]) -> bool:
        """Whether attachments without a checkpoint wait for none. A run stores writes ahead of their checkpoint: these
        are later than the checkpoints of former runs, and have greater ids than its own."""
        attached, tip = self.attachments[address], newest.get(address.namespace)
        if not all(self._is_settled(key, revision) for key, revision in attached.items()):
            return False
        if address in doomed or keys.state_key(address) in attached:
            return True
        return tip is not None and address.checkpoint < tip.address.checkpoint and max(attached.values()) < tip.revision

    def _is_settled(self, key: str, revision: int) -> bool:
        upload = keys.uploads_prefix(self.turn.thread) + keys.upload_of_part(key)
        return revision <= self.turn.revision and upload not in self.uploads


def _deletion(key: str, revision: int) -> Change:
    """A marker that was put again stays: its heap may have arrived since."""
    return Change([Delete(key)], [RevisionIs(key, revision)] if keys.is_marker(key) else [])
