"""What can be asked of heaps."""

from collections.abc import AsyncIterator, Iterable, Mapping
from contextlib import nullcontext
from io import BytesIO
from os import PathLike
from typing import overload

from .. import _contents as contents
from .. import _heaps as heaps
from .._arguments import check, names_of, tags_of
from .._contents import Contents, HeapInfo, ListedHeap
from .._files import make_durable, replacing
from .._heaps import TaggedHeap
from .._lease import Claim
from .._messages import Call, Page
from .._queues import Lane
from .._sessions import UNSET, Unset
from .._uploads import Upload, Writable
from .blocking import drain, run_blocking
from .transport import AsyncTransport


class AsyncHeap:
    """The contents and the tags of one heap. What changes tags returns what they are then.

    The client's `timeout` does not count the time in which contents move."""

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
        """Stores bytes, the file at a Path, the rest of an open file, or an iterable of bytes, which AsyncClient may
        await. A `str` is a path, with a warning. A file is streamed, and read again when a node fails.

        Raises SourceChanged if the file changes meanwhile, and Conflict unless the contents are at `expected_revision`;
        0: none."""
        check(
            content_type=content_type, expected_revision=expected_revision, lease=lease, idempotency_key=idempotency_key
        )
        with Upload(source, f"write heap {self.name}") as upload:
            if upload.is_async:
                await drain(upload)
            # A file is opened only after queueing, or thousands of calls would use up the file descriptors.
            size = await run_blocking(upload.file_size)
            place = nullcontext() if size is None else self._transport.admitted(contents.upload_lane(size))
            async with place as spent:
                body = await run_blocking(upload.prepare)
                upload.warn_if_exhausted(body)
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
        """Stores the contents of these heaps, one after the other, without moving a byte. One part makes a copy."""
        check(expected_revision=expected_revision)
        call = contents.compose(self.name, names_of("parts", parts), expected_revision)
        return await self._transport.call(call, lease, idempotency_key)

    async def info(self) -> HeapInfo | None:
        """Size, digest, type and revision of the contents. None if there are none."""
        try:
            return await self._transport.call(contents.info(self.name))
        except contents.SizeHidden:
            return await self._transport.call(contents.listed_info(self.name))

    def stream(self, start: int = 0, stop: int | None = None) -> AsyncIterator[bytes]:
        """The bytes `[start:stop]`, in pieces of up to 8 MiB. Whole contents are checked against their digest.

        Raises NotFound if there are no contents, and Conflict if they are replaced between two pieces."""
        check(start=start, stop=stop)
        return self._transport.items(contents.Download(self.name, start, stop).call())

    async def read(self, start: int = 0, stop: int | None = None) -> bytes:
        """All of `stream` in memory."""
        whole = BytesIO()
        async for piece in self.stream(start, stop):
            whole.write(piece)
        return whole.getvalue()

    async def save(self, path: str | PathLike[str]) -> None:
        """All of `stream` in a file. The file is replaced only when the contents are whole, checked and synced."""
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
        """All that it has."""
        return await self._transport.call(heaps.tags(self.name))

    async def replace(
        self, tags: Mapping[str, str], *, lease: Claim | str | None = None, idempotency_key: str | None = None
    ) -> dict[str, str]:
        """Takes all tags away that are not among these."""
        return await self._transport.call(heaps.replace(self.name, tags_of("tags", tags)), lease, idempotency_key)

    async def merge(
        self, changes: Mapping[str, str | None], *, lease: Claim | str | None = None, idempotency_key: str | None = None
    ) -> dict[str, str]:
        """Sets these tags and keeps the others. None takes one away."""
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
        """Deletes contents and tags, and returns whether there were any. With `keys` it only takes these tags away."""
        check(expected_revision=expected_revision)
        if isinstance(keys, Unset):
            return await self._transport.call(contents.delete(self.name, expected_revision), lease, idempotency_key)
        if expected_revision is not None:
            raise TypeError("tags have no revision: give either keys or expected_revision")
        return await self._transport.call(heaps.delete(self.name, names_of("keys", keys)), lease, idempotency_key)


class AsyncHeaps:
    """The heaps of a cluster."""

    # Otherwise `for` and `in` would ask `__getitem__` for ever.
    __iter__ = None

    def __init__(self, transport: AsyncTransport):
        self._transport = transport

    def __getitem__(self, name: str) -> AsyncHeap:
        """The heap with this name. It begins with its first write."""
        check(name=name)
        return AsyncHeap(self._transport, name)

    def __call__(self, tags: Mapping[str, str] | None = None, *, prefix: str = "") -> AsyncIterator[TaggedHeap]:
        """The heaps that have all these tags."""
        check(tags=tags or None, prefix=prefix)
        return self._transport.items(heaps.tagged(tags or {}, prefix))

    def list(self, prefix: str = "") -> AsyncIterator[ListedHeap]:
        """The heaps with this prefix that have contents, in order."""
        check(prefix=prefix)
        return self._transport.items(contents.page(prefix))
