"""All keys of a thread, and in which order they go with some of its checkpoints."""

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import chain

from ... import Condition, Delete, RevisionIs
from ..._core.steps import Steps
from .._common import keys
from .._common.keys import Address
from .._common.steps import Change, Overtaken, read_revisions
from .heads import HeadPlan
from .reading import read_index
from .records import Head, Summary
from .turns import Turn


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

    @property
    def tips(self) -> set[Address]:
        """The newest settled checkpoint of each namespace, and what its head names if a deletion was interrupted."""
        newest = {each.address.namespace: each.address for each in reversed(self.settled)}
        named = [head.address for head in self.heads if head.revision <= self.turn.revision and head.address.checkpoint]
        return {*newest.values(), *named}

    def delete(
        self, doomed: Collection[Address], spared_run: str | None = None, only_if: Sequence[Condition] = ()
    ) -> Steps[None]:
        """Deletes these checkpoints, and all that no other needs. Wherever it is cut, each checkpoint that can be
        found is whole. The keys of `spared_run` stay. Raises Overtaken if a run goes on from a doomed checkpoint, or
        if `only_if` does not hold for the first change."""
        gone = {each.address: each for each in self.settled if each.address in doomed}
        kept = [each for each in self.summaries if each.address not in gone]
        plans = self._plans(doomed, kept)
        summaries: dict[str, list[Change]] = defaultdict(list)
        for address, summary in gone.items():
            runs = [] if summary.run == spared_run else summary.run_keys
            summaries[address.namespace].append(Change([Delete(key) for key in (keys.checkpoint_key(address), *runs)]))
        changes: list[Change] = []
        if self.turn.is_delete_only:
            for namespace, plan in plans.items():
                changes += plan.without_puts(summaries[namespace], self.turn.part_size)
            changes += self._unreferenced(doomed, gone, kept)
        else:
            changes += (move for plan in plans.values() for move in plan.moves())
            changes += chain.from_iterable(summaries.values())
            changes += self._unreferenced(doomed, gone, kept)
            changes += (removal for plan in plans.values() for removal in plan.removals())
        if only_if:
            yield from self.turn.apply([sum(changes[:1], Change(conditions=only_if))])
            del changes[:1]
        yield from self.turn.apply(changes)
        if self.turn.is_delete_only:
            for plan in plans.values():
                yield from plan.restore(self.turn)

    def _unreferenced(
        self, doomed: Collection[Address], gone: Collection[Address], kept: Sequence[Summary]
    ) -> Iterator[Change]:
        """Deletes the attachments and values that the kept checkpoints do not need."""
        newest = {each.address.namespace: each for each in reversed(kept)}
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

    def _plans(self, doomed: Collection[Address], kept: Sequence[Summary]) -> dict[str, HeadPlan]:
        """By namespace, the root first."""
        heads = {head.address.namespace: head for head in self.heads}
        tips = {each.address.namespace: each.address for each in reversed(self.settled)}
        remaining: dict[str, list[Summary]] = defaultdict(list)
        for each in kept:
            remaining[each.address.namespace].append(each)
        plans = {}
        for namespace in sorted(heads.keys() | tips.keys()):
            head = heads.get(namespace)
            if head and head.revision > self.turn.revision:
                if self.turn.is_delete_only or tips.get(namespace) in doomed:
                    raise Overtaken
                continue
            current = head.address if head else tips[namespace]
            is_affected = not current.checkpoint or current in doomed
            plans[namespace] = HeadPlan(current, head, is_affected, remaining[namespace])
        return plans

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
