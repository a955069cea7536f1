"""Files: keys whose contents are in a heap. docs/internals/clients.md#files has the design.

    RECORDS/NAME                the record, which begins with a JSON object whose first member has the ID
    RECORDS/NAME/@file-ID       the heap, which never changes
    UPLOADS/NAME/@file-ID       the marker, an empty key: the heap is being added or removed
    UPLOADS/NAME/@file-ID/open  a key with a TTL: the upload can still be committed. It is empty or CLOSABLE

The versions of a file have the records RECORDS/NAME/@VERSION, and their heaps are named as above.
A heap is garbage once its upload is closed and no record names it."""

import json
import logging
import re
from collections import deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, nullcontext, suppress
from dataclasses import dataclass, field, replace
from functools import partial
from hashlib import sha256
from io import BytesIO
from secrets import token_hex
from typing import Any, Literal, TypeVar

from .._base.errors import Conflict, Forbidden, NotFound, RaftdError, Unavailable, WrongAddress
from .._base.sources import Source
from .._core.cluster import Cluster
from .._core.steps import Steps, answer_to, read_pages, unless
from .._heaps import contents
from .._heaps.contents import ListedHeap
from .._http.messages import Call, Page
from .._kv import keys as kv
from .._kv.keys import KeyValue
from .._kv.transactions import Condition, Delete, Exists, Get, Operation, Put, TransactionResult, transaction
from .fence import Fence

T = TypeVar("T")
U = TypeVar("U")
Closing = Literal["none", "closable", "all"]
"""Which uploads a sweep closes, if their heap has arrived."""

FILE_MEMBER = "stored in a heap: upgrade the raftd client to 0.10"
"""Older clients reject a record with this member, and show its name."""
OPEN = "/open"
CLOSABLE = b"closable"
"""The writer uploads again if a sweep closes its upload. `raftctl import` would fail."""
VERSION = "/@"
UPLOAD_SECONDS = 600
UPLOAD_BYTES_PER_SECOND = 10_000
"""An upload stays open for UPLOAD_SECONDS, plus its time at this rate."""
MAX_TTL_SECONDS = 86_400
MAX_STEM = 400
"""A longer key is shortened in the names of its heaps, since they and keys with a TTL have about 500 bytes."""
KEPT_STEM = MAX_STEM - 64
PAGE_KEYS = 1000
NOT_ALLOWED = (400, 401, 403, 404, 405, 501)

_RECORD = re.compile(rb'\{"%b":"([0-9a-f]{32})"' % re.escape(FILE_MEMBER).encode())
_VERSION = re.compile(VERSION + r"\d+$")
_HEAP = re.compile(r"(.*)/@file-([0-9a-f]{32})", re.DOTALL)


class UploadClosed(Conflict):
    """The upload has expired, was erased or swept, or is committed already."""


@dataclass(frozen=True)
class File:
    """One version of a file's contents."""

    key: str
    """Of its record. An upload omits the version, which is not known yet."""
    id: str = field(default_factory=lambda: token_hex(16))

    @classmethod
    def of(cls, entry: KeyValue | None) -> "File | None":
        """None unless the entry is a record."""
        match = _RECORD.match(entry.value) if entry else None
        return cls(entry.key, match[1].decode()) if entry and match else None

    @property
    def heap(self) -> str:
        return f"{_stem(self.key)}/@file-{self.id}"

    def record(self, members: Mapping[str, Any]) -> bytes:
        return json.dumps({FILE_MEMBER: self.id, **members}, separators=(",", ":")).encode()

    def load(self) -> Steps[bytes | None]:
        """None if the file was replaced or deleted. Raises NotFound if only its heap is missing."""
        content = yield from download(self.heap)
        if content is None and File.of((yield kv.get(self.key))) == self:
            raise NotFound(
                f"read {self.key}: its heap {self.heap} is missing, as after an import or an undo. Copy that heap "
                "from the original cluster or a backup, or delete the file."
            )
        return content


@dataclass(frozen=True)
class Files:
    """The files under the prefix `records`, with their markers under the prefix `uploads`."""

    records: str
    uploads: str
    fence: Fence | None = None
    """Uploads and commits depend on it. Garbage is freed without it."""
    is_closable: bool = False
    """Whether uploads are marked CLOSABLE."""

    def within(self, prefix: str) -> "Files":
        return replace(self, records=self.records + prefix, uploads=self.uploads + prefix)

    def in_run(self, cluster: Cluster) -> "Files":
        """These files, with the fence of the calling run."""
        return replace(self, fence=Fence.of(cluster))

    def upload(self, key: str, source: Source, *flags: Put) -> Steps[File]:
        """Stores the flags, and then a heap for `commit`. First it frees what killed writers have left."""
        yield from _check_access(key)
        with deferring_cleanup():
            yield from self.collect()
        file = File(key)
        marker = self._marker(file.heap)
        ttl = min(UPLOAD_SECONDS + len(source) // UPLOAD_BYTES_PER_SECOND, MAX_TTL_SECONDS)
        opening = Put(marker + OPEN, CLOSABLE if self.is_closable else b"")
        yield from self._write(transaction([], [opening], [], kv.lifetime(ttl, None)), answer_to)
        try:
            yield from self._write(transaction([], [Put(marker, b""), *flags], []), answer_to)
            yield contents.write(file.heap, source, None, None)
        except RaftdError as error:
            yield from self.abort(file, error)
            raise
        return file

    def commit(
        self,
        conditions: Sequence[Condition],
        operations: Sequence[Operation],
        added: File | None = None,
        removed: Sequence[File] = (),
    ) -> Steps[bool]:
        """Changes records if the conditions hold, and then frees the removed files. Raises UploadClosed, and
        LeaseLost."""
        if removed and not added:
            yield from _check_access(removed[0].key)
        otherwise = []
        if added:
            marker = self._marker(added.heap)
            conditions = [*conditions, Exists(marker + OPEN)]
            operations = [*operations, Delete(marker + OPEN), Delete(marker)]
            otherwise = [Get(marker + OPEN)]
        result: TransactionResult | None = None
        if markers := [Put(self._marker(file.heap), b"") for file in removed]:
            # A full cluster, or a value at the size limit, leaves no space for them. Then only `sweep` sees a failure.
            marking = transaction(conditions, [*operations, *markers], otherwise)
            result = yield from self._write(marking, partial(unless, lambda response: response.status in (413, 507)))
        result = result or (yield from self._write(transaction(conditions, operations, otherwise), answer_to))
        if result.succeeded:
            with deferring_cleanup():
                for file in removed:
                    yield from self._delete(file.heap)
        elif added and result.results[0] is None:
            raise UploadClosed(f"write {added.key}: the upload took too long, or an erasure has removed it. Retry.")
        return result.succeeded

    def abort(self, file: File, cause: RaftdError) -> Steps[None]:
        """Frees an upload unless it was committed. During an outage, that is left to `collect`."""
        if not isinstance(cause, Unavailable):
            with deferring_cleanup():
                yield self._closing(file.heap)
                yield from self._delete_if_garbage(file.heap)

    def collect(self) -> Steps[None]:
        """Deletes the garbage that has markers, as far as the token allows."""
        keys = yield from self._upload_keys(self.records)
        for key in sorted(keys):
            if key + OPEN not in keys:
                with suppress(Forbidden):
                    yield from self._delete_if_garbage(self.records + key.removeprefix(self.uploads))

    def sweep(self, prefix: str) -> Steps[None]:
        """Deletes the garbage of the records with this prefix, with or without markers, as far as the token allows."""
        return Sweep(self, prefix).finish()

    def erase(self) -> Steps[None]:
        """Deletes all these files, including those that are being uploaded."""
        yield from _check_access(self.records)
        for prefix in (self.uploads, self.records):
            yield from read_pages(kv.delete_prefix(prefix), lambda _: None)
        yield from self.sweep(self.records)

    def _write(self, call: Call[T], send: Callable[[Call[T]], Steps[U]]) -> Steps[U]:
        return self.fence.write(call, send) if self.fence else send(call)

    def _upload_keys(self, prefix: str) -> Steps[set[str]]:
        """The first page of those that belong to the records with this prefix."""
        page = yield from unless(lambda each: each.status == 403, kv.revisions(self._marker(prefix), PAGE_KEYS))
        return {key for key, _ in page.items} if page else set()

    def _delete_if_garbage(self, heap: str, closes: Closing = "none") -> Steps[None]:
        if (match := _HEAP.fullmatch(heap)) is None:
            return
        # The order matters: once the upload is closed, no record can begin to name the heap.
        if upload := (yield kv.get(self._marker(heap) + OPEN)):
            if closes == "none":
                return
            if closes == "closable" and upload.value != CLOSABLE:
                problem = "heap %s stays: its writer may still commit it, and would not retry. To erase it, call %s."
                logging.getLogger("raftd").warning(problem, heap, "sweep_ttl(erase=True)")
                return
            yield self._closing(heap)
        stem, id = match.groups()
        # A listing hides what the token may not read, but a get raises Forbidden.
        files = [File.of((yield kv.get(stem)))]
        others = stem + VERSION if len(stem) < MAX_STEM else stem[:KEPT_STEM]
        files += yield from read_pages(kv.page(others, PAGE_KEYS), File.of)
        if not any(file and file.id == id for file in files):
            yield from self._delete(heap)

    def _delete(self, heap: str) -> Steps[None]:
        yield contents.delete(heap, None)
        yield transaction([], [Delete(self._marker(heap))], [])

    def _closing(self, heap: str) -> Call[TransactionResult]:
        return transaction([], [Delete(self._marker(heap) + OPEN)], [])

    def _marker(self, heap: str) -> str:
        return self.uploads + heap.removeprefix(self.records)


class Sweep:
    """Deletes the garbage among the heaps with a prefix. A caller that lists the records passes each page to
    `advance`, which spares the requests for the heaps in use. It holds about one page of each."""

    def __init__(self, files: Files, prefix: str, closes: Closing = "none"):
        """One that closes all uploads is an erasure: it raises instead of skipping what the token may not delete."""
        self._files = files
        self._prefix = prefix
        self._closes = closes
        self._is_erasure = closes == "all"
        self._next_page: Call[Page[ListedHeap]] | None = contents.page(prefix[:KEPT_STEM])
        self._has_listed = False
        self._heaps: deque[str] = deque()
        self._in_use: set[str] = set()

    def advance(self, records: Sequence[KeyValue]) -> Steps[None]:
        """Examines the heaps whose names sort before the last record. A heap's name sorts after its record, unless it
        is shortened."""
        if records:
            self._in_use |= {file.heap for file in map(File.of, records) if file}
            yield from self._examine(before=records[-1].key)
            self._in_use = {heap for heap in self._in_use if heap >= records[-1].key}

    def finish(self) -> Steps[None]:
        """Examines the remaining heaps."""
        return self._examine(before=None)

    def _examine(self, before: str | None) -> Steps[None]:
        while self._heaps or self._next_page:
            if not self._heaps:
                yield from self._list()
            elif before is not None and self._heaps[0] >= before:
                return
            elif (heap := self._heaps.popleft()) not in self._in_use:
                with nullcontext() if self._is_erasure else suppress(Forbidden):
                    yield from self._files._delete_if_garbage(heap, self._closes)

    def _list(self) -> Steps[None]:
        assert self._next_page
        page = None
        if self._is_erasure and not self._has_listed:
            # A listing hides what the token may not read.
            yield from _check_access(self._prefix)
        if self._has_listed or self._is_erasure:
            page = yield from answer_to(self._next_page)
        else:
            # The token or a proxy may not allow heaps.
            with suppress(WrongAddress):
                page = yield from unless(lambda each: each.status in NOT_ALLOWED, self._next_page)
        self._has_listed = True
        self._heaps.extend(each.heap for each in (page.items if page else ()))
        self._next_page = page.next if page else None


def download(heap: str) -> Steps[bytes | None]:
    """None if the heap is gone, or changes meanwhile."""
    content = BytesIO()
    call: Call[Page[bytes]] | None = contents.Download(heap).call()
    while call is not None:
        page = yield from unless(lambda response: response.status in (404, 412), call)
        if page is None:
            return None
        content.writelines(page.items)
        call = page.next
    return content.getvalue()


def _check_access(key: str) -> Steps[None]:
    """Raises Forbidden before anything is sent or changed, by deleting a heap that does not exist."""
    call = contents.delete(File(key).heap, None)
    yield replace(call, request=replace(call.request, subject=f"write file {key}"))


@contextmanager
def deferring_cleanup() -> Iterator[None]:
    """A failure to free space does not fail the write that it accompanies."""
    try:
        yield
    except RaftdError as error:
        logging.getLogger("raftd").warning("an unused file stays until a later upload or sweep: %s", str(error))


def _stem(key: str) -> str:
    name = _VERSION.sub("", key)
    return name if len(name) < MAX_STEM else name[:KEPT_STEM] + sha256(name.encode()).hexdigest()
