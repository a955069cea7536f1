"""Stores and deletes items. An item becomes a file only if the cluster rejects it as a value."""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, replace
from io import BytesIO

from ... import Conflict, Delete, Exists, InvalidRequest, KeyValue, Missing, Put, RaftdError, RevisionIs
from ..._adapters.files import File, Files, UploadClosed, deferring_cleanup
from ..._base.errors import Forbidden, Unauthorized, WrongAddress
from ..._base.sources import Source
from ..._core.steps import Steps
from .._common.keys import LONGEST_KEY
from .._common.steps import LARGEST_TRANSACTION, Change, Overtaken, batches, repeated
from .entries import read_entries
from .items import StoredItem

LARGEST_VALUE = 32 * 1024 * 1024
"""The most that --max-value-size can allow."""
UPLOAD_ATTEMPTS = 3
"""A sweep cannot tell an upload that is about to be committed from one that was abandoned. It leaves the last attempt
open, so that frequent sweeps cannot fail a put."""

Items = dict[str, StoredItem | None]
"""By key. None deletes."""
Visible = Callable[[KeyValue | None], StoredItem | None]


@dataclass(frozen=True)
class Write:
    """The change of one key, with the revision and the file that it replaces."""

    key: str
    item: StoredItem | None
    revision: int | None
    removed: File | None

    @property
    def added(self) -> File | None:
        return self.item.file if self.item else None

    def change(self, is_exact: bool = True) -> Change:
        """Unless it is exact, it also replaces later revisions."""
        operation = Put(self.key, bytes(self.item)) if self.item else Delete(self.key)
        if self.item is None and not is_exact:
            return Change([operation])
        if self.revision is None:
            return Change([operation], [Missing(self.key)])
        return Change([operation], [RevisionIs(self.key, self.revision) if is_exact else Exists(self.key)])


class Writer:
    def __init__(self, part_size: int):
        self.part_size = part_size
        self._rejected_size = LARGEST_VALUE + 1
        """An item of this size is not offered as a value."""
        self._rejection_code = "too_large"

    def write(self, files: Files, items: Items, visible: Visible) -> Steps[None]:
        """Removes from `items` what is done."""
        whole = dict(items)
        closable = replace(files, is_closable=True)
        for _ in range(UPLOAD_ATTEMPTS - 1):
            with suppress(UploadClosed):
                return (yield from self._write_or_abort(closable, items, visible))
            items.update({key: whole[key] for key in items})
        yield from self._write_or_abort(files, items, visible)

    def _write_or_abort(self, files: Files, items: Items, visible: Visible) -> Steps[None]:
        busy = Conflict("these items are being created and deleted concurrently, so some were not stored: retry")
        try:
            yield from repeated(lambda: self._attempt(files, items, visible), busy)
        except RaftdError as error:
            for item in items.values():
                if item and item.file:
                    yield from files.abort(item.file, error)
            raise

    def _attempt(self, files: Files, items: Items, visible: Visible) -> Steps[None]:
        writes = {}
        keys = list(items)
        for start in range(0, len(keys), LARGEST_TRANSACTION):
            part = keys[start : start + LARGEST_TRANSACTION]
            for key, entry in zip(part, (yield from read_entries(part)), strict=True):
                if (item := items[key]) and (old := visible(entry)):
                    item = item.succeeding(old)
                writes[key] = Write(key, item, entry.revision if entry else None, File.of(entry))
        for batch in batches((write.change() for write in writes.values()), self.part_size):
            group = [writes[change.operations[0].key] for change in batch]
            if len(group) > 1 and not any(write.added or write.removed for write in group):
                yield from _commit(files, group, items)
            else:
                for write in group:
                    yield from self._write_one(files, write, items)

    def _write_one(self, files: Files, write: Write, items: Items) -> Steps[None]:
        item = write.item
        if item is None or item.file:
            return (yield from _commit(files, [write], items))
        # The transaction has the key twice, and may exceed the value limit by the longest key.
        size = len(bytes(item)) + max(0, 2 * len(item.key) - LONGEST_KEY)
        if size < self._rejected_size:
            try:
                return (yield from _commit(files, [write], items))
            except InvalidRequest as error:
                if not error.code.endswith("too_large") or error.outcome_unknown:
                    raise
                self._rejected_size = size
                self._rejection_code = error.code
        # With the vectors in the key, a query need not download the heap.
        kept = item.vectors_size if item.vectors_size <= min(self.part_size, len(item.body)) // 2 else 0
        try:
            file = yield from files.upload(item.key, Source(BytesIO(item.body[kept:]), may_change=False))
        except (Forbidden, Unauthorized, WrongAddress) as error:
            # The token or a proxy need not allow files. The item is then too large.
            rejection = InvalidRequest(f"item {item.key} exceeds --max-value-size, and cannot be a file: {error}")
            rejection.code = self._rejection_code
            raise rejection from error
        items[item.key] = replace(item, body=item.body[:kept], file=file)
        yield from _commit(files, [replace(write, item=items[item.key])], items)


def _commit(files: Files, group: list[Write], items: Items) -> Steps[None]:
    """One transaction, for small items or for one file. Concurrent updates do not delay each other."""
    removed = [write.removed for write in group if write.removed]
    for is_exact in (True, False):
        change = sum((write.change(is_exact) for write in group), Change())
        if (yield from files.commit(change.conditions, change.operations, group[0].added, removed)):
            break
    else:
        raise Overtaken
    for write in group:
        del items[write.key]
    if not is_exact:
        # It may have replaced files that it has not seen.
        with deferring_cleanup():
            for write in group:
                yield from files.sweep(write.key + "/")
