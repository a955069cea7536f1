"""What can be asked of heaps."""

from collections.abc import AsyncIterator, Iterable, Mapping
from contextlib import nullcontext
from io import BytesIO
from os import PathLike
from typing import overload

from .._base.sources import make_durable, replacing
from .._base.tasks_async import run_blocking
from .._core.arguments import UNSET, Unset, check, names_of, tags_of
from .._core.claims import Claim
from .._core.transport_async import AsyncTransport
from .._http.lanes import Lane
from .._http.messages import Call, Page
from . import contents
from . import tags as heaps
from .contents import Contents, HeapInfo, ListedHeap
from .tags import TaggedHeap
from .uploads import Upload, Writable


class AsyncHeap:
    """One heap: a named blob (its contents) with tags. Methods that change tags return the resulting tags.

    Time spent transferring contents does not count against the client's `timeout`."""

    def __init__(self, transport: AsyncTransport, name: str):
        self._transport = transport
        self.name = name

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.name!r})"

    # Contents

    async def write(
        self,
        source: Writable,
        *,
        content_type: str | None = None,
        expected_revision: int | None = None,
        lease: Claim | str | None = None,
        idempotency_key: str | None = None,
    ) -> Contents:
        """Stores bytes, the file at a Path, the rest of an open file, or an iterable of bytes (with AsyncClient, also
        an async one). A file is streamed, and read again after a failover.

        Raises ValueError for a stream or iterator that is at its end, SourceChanged if the file changes during the
        upload, and Conflict unless the contents are at `expected_revision` (0: there must be none)."""
        check(
            content_type=content_type, expected_revision=expected_revision, lease=lease, idempotency_key=idempotency_key
        )
        with Upload(source, f"write heap {self.name}") as upload:
            if upload.is_async:
                await upload.adrain()
            # A file is opened only after queueing, or thousands of calls would use up the file descriptors.
            size = await run_blocking(upload.file_size)
            place = nullcontext() if size is None else self._transport.admitted(contents.upload_lane(size))
            async with place as spent:
                body = await run_blocking(upload.prepare)
                upload.check_not_exhausted(body)
                call = contents.write(self.name, body, content_type, expected_revision)
                if spent is None:
                    return await self._transport.call(call, lease, idempotency_key)
                return await self._transport.call_admitted(call, spent, lease, idempotency_key)

    async def compose(
        self,
        parts: str | Iterable[str],
        *,
        expected_revision: int | None = None,
        lease: Claim | str | None = None,
        idempotency_key: str | None = None,
    ) -> Contents:
        """Stores the concatenation of these heaps without copying data. A single part makes a copy."""
        check(expected_revision=expected_revision)
        call = contents.compose(self.name, names_of("parts", parts), expected_revision)
        return await self._transport.call(call, lease, idempotency_key)

    async def info(self) -> HeapInfo | None:
        """Returns the size, digest, type and revision of the contents, or None if there are no contents."""
        try:
            return await self._transport.call(contents.info(self.name))
        except contents.SizeHidden:
            return await self._transport.call(contents.listed_info(self.name))

    def stream(self, start: int = 0, stop: int | None = None) -> AsyncIterator[bytes]:
        """Iterates over the bytes `[start:stop]` in chunks of up to 8 MiB. A full read is verified against the digest.

        Raises NotFound if there are no contents, and Conflict if they are replaced between two chunks."""
        check(start=start, stop=stop)
        return self._transport.items(contents.Download(self.name, start, stop).call())

    async def read(self, start: int = 0, stop: int | None = None) -> bytes:
        """Like `stream`, but returns all bytes at once."""
        whole = BytesIO()
        async for piece in self.stream(start, stop):
            whole.write(piece)
        return whole.getvalue()

    async def save(self, path: str | PathLike[str]) -> None:
        """Like `stream`, but writes to a file. The file is replaced only after the download is complete, verified and
        fsynced."""
        check(path=path)
        # One place in the queue for all ranges bounds the open files, too.
        async with self._transport.admitted(Lane.DOWNLOAD) as spent:
            call: Call[Page[bytes]] | None = contents.Download(self.name).call()
            with replacing(path) as file:
                while call is not None:
                    page = await self._transport.call_admitted(call, spent)
                    await run_blocking(file.writelines, page.items)
                    call = page.next
                    spent = 0.0
                await run_blocking(make_durable, file)

    # Tags

    async def tags(self) -> dict[str, str]:
        """Returns the heap's tags."""
        return await self._transport.call(heaps.tags(self.name))

    async def replace(
        self, tags: Mapping[str, str], *, lease: Claim | str | None = None, idempotency_key: str | None = None
    ) -> dict[str, str]:
        """Replaces all tags with these."""
        return await self._transport.call(heaps.replace(self.name, tags_of("tags", tags)), lease, idempotency_key)

    async def merge(
        self, changes: Mapping[str, str | None], *, lease: Claim | str | None = None, idempotency_key: str | None = None
    ) -> dict[str, str]:
        """Sets these tags and keeps the others. A value of None removes a tag."""
        return await self._transport.call(
            heaps.merge(self.name, tags_of("changes", changes, may_remove=True)), lease, idempotency_key
        )

    # Both

    @overload
    async def delete(
        self,
        *,
        expected_revision: int | None = None,
        lease: Claim | str | None = None,
        idempotency_key: str | None = None,
    ) -> bool: ...

    @overload
    async def delete(
        self, keys: str | Iterable[str], *, lease: Claim | str | None = None, idempotency_key: str | None = None
    ) -> dict[str, str]: ...

    async def delete(
        self,
        keys: str | Iterable[str] | Unset = UNSET,
        *,
        expected_revision: int | None = None,
        lease: Claim | str | None = None,
        idempotency_key: str | None = None,
    ) -> bool | dict[str, str]:
        """Deletes the contents and tags, and returns whether there were any. With `keys`, removes only those tags."""
        check(expected_revision=expected_revision)
        if isinstance(keys, Unset):
            return await self._transport.call(contents.delete(self.name, expected_revision), lease, idempotency_key)
        if expected_revision is not None:
            raise TypeError("tags have no revision: pass either keys or expected_revision")
        return await self._transport.call(heaps.delete(self.name, names_of("keys", keys)), lease, idempotency_key)


class AsyncHeaps:
    """The heaps of a cluster."""

    # Otherwise `for` and `in` would ask `__getitem__` for ever.
    __iter__ = None

    def __init__(self, transport: AsyncTransport):
        self._transport = transport

    def __getitem__(self, name: str) -> AsyncHeap:
        """Returns the heap with this name. Its first write creates it."""
        check(name=name)
        return AsyncHeap(self._transport, name)

    def __call__(self, tags: Mapping[str, str] | None = None, *, prefix: str = "") -> AsyncIterator[TaggedHeap]:
        """Iterates over the heaps that have all these tags."""
        check(tags=tags or None, prefix=prefix)
        return self._transport.items(heaps.tagged(tags or {}, prefix))

    def list(self, prefix: str = "") -> AsyncIterator[ListedHeap]:
        """Iterates over the heaps with this prefix that have contents, in order."""
        check(prefix=prefix)
        return self._transport.items(contents.page(prefix))
