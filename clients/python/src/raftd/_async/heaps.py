"""What can be asked of heaps."""

from collections.abc import AsyncIterator, Iterable, Mapping
from contextlib import ExitStack
from io import BytesIO
from os import PathLike
from typing import overload

from .. import _contents as contents
from .. import _heaps as heaps
from .._contents import Contents, HeapInfo, ListedHeap
from .._files import Writable, make_durable, replacing, source_of
from .._heaps import TaggedHeap
from .._lease import Claim
from .._sessions import UNSET, Unset
from .blocking import run_blocking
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
        """Stores bytes, the file at a path, or the rest of an open file. A `str` is a path. A file is streamed, and
        read again when a node fails. Raises Conflict unless the contents are at `expected_revision`; 0: none."""
        with ExitStack() as opened:
            body = await run_blocking(source_of, source, opened)
            call = contents.write(self.name, body, content_type, expected_revision)
            return await self._transport.call(call, lease, idempotency_key)

    async def compose(
        self,
        parts: str | Iterable[str],
        *,
        expected_revision: int | None = None,
        lease: Claim | str | None = None,
        idempotency_key: str | None = None,
    ) -> Contents:
        """Stores the contents of these heaps, one after the other, without moving a byte. One part makes a copy."""
        call = contents.compose(self.name, [parts] if isinstance(parts, str) else list(parts), expected_revision)
        return await self._transport.call(call, lease, idempotency_key)

    async def info(self) -> HeapInfo | None:
        """Size, digest, type and revision of the contents. None if there are none."""
        return await self._transport.call(contents.info(self.name))

    def stream(self, start: int = 0, stop: int | None = None) -> AsyncIterator[bytes]:
        """The bytes `[start:stop]`, in pieces of up to 8 MiB. Whole contents are checked against their digest.

        Raises NotFound if there are no contents, and Conflict if they are replaced between two pieces."""
        return self._transport.items(contents.Download(self.name, start, stop).call())

    async def read(self, start: int = 0, stop: int | None = None) -> bytes:
        """All of `stream` in memory."""
        whole = BytesIO()
        async for piece in self.stream(start, stop):
            whole.write(piece)
        return whole.getvalue()

    async def save(self, path: str | PathLike[str]) -> None:
        """All of `stream` in a file. The file is replaced only when the contents are whole, checked and synced."""
        with replacing(path) as file:
            async for piece in self.stream():
                await run_blocking(file.write, piece)
            await run_blocking(make_durable, file)

    # Tags

    async def tags(self) -> dict[str, str]:
        """All that it has."""
        return await self._transport.call(heaps.tags(self.name))

    async def replace(
        self, tags: Mapping[str, str], *, lease: Claim | str | None = None, idempotency_key: str | None = None
    ) -> dict[str, str]:
        """Takes all tags away that are not among these."""
        return await self._transport.call(heaps.replace(self.name, tags), lease, idempotency_key)

    async def merge(
        self, changes: Mapping[str, str | None], *, lease: Claim | str | None = None, idempotency_key: str | None = None
    ) -> dict[str, str]:
        """Sets these tags and keeps the others. None takes one away."""
        return await self._transport.call(heaps.merge(self.name, changes), lease, idempotency_key)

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
        if isinstance(keys, Unset):
            return await self._transport.call(contents.delete(self.name, expected_revision), lease, idempotency_key)
        if expected_revision is not None:
            raise TypeError("tags have no revision: give either keys or expected_revision")
        return await self._transport.call(heaps.delete(self.name, keys), lease, idempotency_key)


class AsyncHeaps:
    """The heaps of a cluster."""

    # Otherwise `for` and `in` would ask `__getitem__` for ever.
    __iter__ = None

    def __init__(self, transport: AsyncTransport):
        self._transport = transport

    def __getitem__(self, name: str) -> AsyncHeap:
        """The heap with this name. It begins with its first write."""
        return AsyncHeap(self._transport, name)

    def __call__(self, tags: Mapping[str, str] | None = None, *, prefix: str = "") -> AsyncIterator[TaggedHeap]:
        """The heaps that have all these tags."""
        return self._transport.items(heaps.tagged(tags or {}, prefix))

    def list(self, prefix: str = "") -> AsyncIterator[ListedHeap]:
        """The heaps with this prefix that have contents, in order."""
        return self._transport.items(contents.page(prefix))
