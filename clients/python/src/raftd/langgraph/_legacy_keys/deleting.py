"""Deletes threads, runs and old checkpoints. A call that was cut can be repeated."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from functools import partial

from langgraph.checkpoint.serde.base import SerializerProtocol

from ... import Delete, KeyValue, RevisionIs
from ..._core.steps import Steps
from .._common import keys
from .._common.keys import Address
from .._common.steps import Change, Overtaken, apply_all, read, read_revisions
from .inventory import Inventory
from .pruning import needed
from .turns import Turn, in_deletion_turn


def prune(serde: SerializerProtocol, turn: Turn) -> Steps[None]:
    """Deletes what the newest checkpoints do not need."""
    inventory = yield from Inventory.read(turn)
    kept = yield from needed(serde, inventory.tips)
    yield from inventory.delete({each.address for each in inventory.settled} - kept)


def delete_thread(turn: Turn, marks: Sequence[KeyValue] | None = None) -> Steps[None]:
    """Deletes all keys of the thread. With `marks` it begins only if these are unchanged."""
    uploads = yield from read_revisions(keys.uploads_prefix(turn.thread))
    yield from turn.apply(_deletions(uploads))
    inventory = yield from Inventory.read(turn)
    doomed = {*(each.address for each in inventory.summaries), *(head.address for head in inventory.heads)}
    unchanged = [RevisionIs(mark.key, mark.revision) for mark in marks or ()]
    yield from inventory.delete(doomed | inventory.attachments.keys(), only_if=unchanged)
    yield from _delete_marks(turn)


def checkpoints_of_run(run: str) -> Steps[dict[str, set[Address]]]:
    """By thread."""
    threads = defaultdict(set)
    for address in map(Address.of_key, (yield from read_revisions(keys.run_prefix(run)))):
        threads[address.thread].add(address)
    return threads


def delete_run(run: str, thread: str, addresses: Collection[Address], part_size: int) -> Steps[None]:
    """Deletes what the run has made in one thread. Its own keys go last: a repetition finds the thread by them."""
    yield from in_deletion_turn(thread, part_size, partial(_delete_run, run, addresses))
    yield from apply_all(_deletions(keys.run_key(run, address) for address in addresses), part_size)


def _delete_run(run: str, addresses: Collection[Address], turn: Turn) -> Steps[None]:
    inventory = yield from Inventory.read(turn)
    doomed = set(addresses) - {each.address for each in inventory.summaries if each.run != run}
    yield from inventory.delete(doomed, spared_run=run)
    if all(each.address in doomed for each in inventory.summaries):
        yield from _delete_marks(turn)


def read_marks(thread: str) -> Steps[tuple[KeyValue | None, KeyValue | None]]:
    """The writer and the expiry of a thread."""
    return (yield from read(keys.writer_key(thread))), (yield from read(keys.expiry_key(thread)))


def _delete_marks(turn: Turn) -> Steps[None]:
    """Raises Overtaken if somebody has written since the turn began."""
    writer, expiry = yield from read_marks(turn.thread)
    if writer and writer.revision > turn.revision:
        raise Overtaken
    marks = [Change([Delete(mark.key)], [RevisionIs(mark.key, mark.revision)]) for mark in (writer, expiry) if mark]
    if marks:
        # One transaction, since deleting the writer ends a delete-only turn.
        yield from turn.apply([sum(marks, Change())])


def _deletions(doomed: Iterable[str]) -> list[Change]:
    return [Change([Delete(key)]) for key in sorted(doomed)]
