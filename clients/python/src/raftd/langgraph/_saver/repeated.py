"""A direct `put` of a checkpoint that is stored already, as in a repeated copy. It must not hide the newer ones."""

from ..._adapters.digests import digest
from ..._core.steps import Steps
from .._common.keys import HEAD
from .._common.steps import Overtaken
from .._log.appending import Draft
from .._log.entries import CHECKPOINT
from .._log.reading import Reader
from .._log.tails import read_tail


def drafts_for(reader: Reader, draft: Draft) -> Steps[list[Draft]]:
    """What to append for it: nothing if it is unchanged, and otherwise also the newest checkpoint again."""
    record = draft.record
    stored = (yield from reader.find(*record.place)) if record.kind == CHECKPOINT else None
    newest = stored and (yield from reader.find(record.namespace, HEAD))
    if not (stored and newest) or newest.record.id == record.id:
        return [draft]
    old = yield from reader.checkpoint(stored)
    new = reader.codec.loads(draft.state)
    new["checkpoint"]["channel_values"] |= {
        name: reader.codec.loads(each.load()) for name, each in draft.values.items()
    }
    if digest(old.checkpoint, old.metadata) != digest(new["checkpoint"], new["metadata"]):
        return [draft, Draft.of(*newest, reader.codec)]
    # No write will confirm the cached tail.
    if (yield from read_tail(reader.tail.thread, reader.tail)).revision != reader.tail.revision:
        raise Overtaken
    return []
