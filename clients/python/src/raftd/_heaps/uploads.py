"""Turns what `heap.write` accepts into a Source, which every attempt can read from its start."""

import asyncio
import os
import stat
import threading
from collections.abc import AsyncIterable, Iterable, Iterator, Mapping, MutableMapping, Set
from contextlib import ExitStack, suppress
from http.client import HTTPResponse
from inspect import iscoroutinefunction
from io import BytesIO, TextIOBase
from tempfile import SpooledTemporaryFile
from typing import IO, Any, Self
from weakref import WeakValueDictionary

from .._base.saved import expanded
from .._base.sources import PIECE_SIZE, Source

Writable = bytes | bytearray | memoryview | os.PathLike[str] | IO[bytes] | Iterable[bytes] | AsyncIterable[bytes]

_ACCEPTED = "source must be bytes, a Path, a file opened with 'rb', or an iterable of bytes"


class Upload:
    """The source of one write. On leaving the `with` after a failure, a file that can seek is back at its start."""

    def __init__(self, source: Writable, subject: str):
        self._subject = subject
        self.is_async = False
        """True if `source` must be awaited. The caller drains it before `prepare`."""
        self.source: Any = source
        self._opened = ExitStack()
        self._copy: IO[bytes] | None = None
        self._file: _Revocable | None = None
        self._path: str | None = None
        self._is_consumed = False
        """Whether reading moves `source` on, so that nobody else may read it."""
        self._is_live_generator = bool(getattr(source, "gi_frame", None) or getattr(source, "ag_frame", None))
        self._was_read = False
        self._is_over = False
        if isinstance(source, os.PathLike):
            self._path = expanded(source)
        else:
            self._classify(source)

    def _classify(self, source: Any) -> None:
        if isinstance(source, str):
            raise TypeError("source must not be a str: pass Path(name) for a file, or text.encode() for a text")
        if isinstance(source, TextIOBase | Mapping | Set):
            raise TypeError(f"{_ACCEPTED}, not {type(source).__name__}")
        if not hasattr(source, "seekable"):
            with suppress(TypeError):
                # A copy, since the caller may reuse a mutable buffer while the call waits.
                self.source = source if isinstance(source, bytes) else memoryview(source).tobytes()
                return
        has_read = hasattr(source, "read")
        self.is_async = iscoroutinefunction(source.read) if has_read else isinstance(source, AsyncIterable)
        if not (has_read or self.is_async or isinstance(source, Iterable)):
            raise TypeError(f"{_ACCEPTED}, not {type(source).__name__}")
        self._is_consumed = has_read or isinstance(source, Iterator) or hasattr(source, "__anext__")

    def __enter__(self) -> Self:
        if self._is_consumed:
            _claims.add(self.source, self._subject)
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        self._is_over = True
        is_rewound = self._file is not None and self._file.revoke(rewinds=kind is not None)
        if self._is_consumed and (kind is None or is_rewound or not self._was_read):
            _claims.remove(self.source)
        self._opened.close()

    def file_size(self) -> int | None:
        """The size of the regular file that `prepare` will open. None for any other source."""
        with suppress(OSError, ValueError):
            if self._path is not None and stat.S_ISREG((status := os.stat(self._path)).st_mode):
                return status.st_size
        return None

    def prepare(self) -> Source:
        """Reads the source once. What cannot be read again is copied, to a temporary file if it is large."""
        if isinstance(self.source, bytes):
            return Source(BytesIO(self.source), may_change=False)
        if not self.is_async:
            file = self.source if self._path is None else self._open(self._path)
            if hasattr(file, "seekable") and file.seekable():
                self._file = _Revocable(file)
                self._check_wanted()
                self._was_read = True
                return Source(self._file, subject=self._subject)
            self._was_read = True
            self._check_wanted()
            for piece in _pieces(file):
                self.add(piece)
        copy = self._copy or BytesIO()
        copy.seek(0)
        return Source(copy, may_change=False)

    async def adrain(self) -> None:
        """Copies an asynchronous source."""
        self._was_read = True
        # `read` comes first, since such a stream iterates by lines.
        if hasattr(self.source, "read"):
            while (piece := await self.source.read(PIECE_SIZE)) != b"":
                await asyncio.to_thread(self.add, piece)
        else:
            async for piece in self.source:
                await asyncio.to_thread(self.add, piece)

    def drain(self) -> None:
        raise TypeError(
            f"source is asynchronous ({type(self.source).__name__}): use AsyncClient, or pass bytes, a Path, a file "
            "opened with 'rb', or an iterable of bytes"
        )

    def add(self, piece: object) -> None:
        self._check_wanted()
        if not isinstance(piece, bytes | bytearray | memoryview):
            raise TypeError(f"{_ACCEPTED}, but it yields {type(piece).__name__}")
        if self._copy is None:
            self._copy = self._opened.enter_context(SpooledTemporaryFile(PIECE_SIZE))  # noqa: SIM115
        self._copy.write(bytes(piece))

    def check_not_exhausted(self, prepared: Source) -> None:
        """Raises ValueError for an empty source that may have been read before. Only a file that can seek, and a
        generator, can show that they were not."""
        is_fresh = self._file.start == 0 if self._file else self._is_live_generator
        if self._is_consumed and len(prepared) == 0 and not is_fresh:
            self._was_read = False
            raise ValueError(f"{self._subject}: the source is at its end. Rewind it, or pass b'' for an empty heap.")

    def _open(self, path: str) -> IO[bytes]:
        return self._opened.enter_context(open(path, "rb", buffering=0))  # noqa: SIM115

    def _check_wanted(self) -> None:
        """The thread of a cancelled call must stop reading."""
        if self._is_over:
            raise ValueError("the upload was cancelled")


def _pieces(stream: Any) -> Iterator[object]:
    if not hasattr(stream, "read"):
        yield from stream
        return
    while piece := stream.read(PIECE_SIZE):
        yield piece
    if piece is None:
        raise ValueError("the source is a non-blocking stream without data yet: make it blocking, or pass bytes")
    # It reports a broken connection as the end of the body.
    if isinstance(stream, HTTPResponse) and stream.length:
        raise OSError(f"the HTTP response to upload ended {stream.length} bytes early: request it again")


class _Revocable:
    """A file that a thread may still be reading when its call is cancelled."""

    def __init__(self, file: IO[bytes]):
        self._file = file
        self._lock = threading.Lock()
        self._is_revoked = False
        self.start = file.tell()
        # Pending writes would otherwise change the file during the upload.
        with suppress(AttributeError, OSError):
            file.flush()

    def revoke(self, rewinds: bool) -> bool:
        """Returns whether the file is back at its start."""
        with self._lock, suppress(OSError, ValueError):
            self._is_revoked = True
            if rewinds:
                self._file.seek(self.start)
                return self._file.tell() == self.start
        return False

    def read(self, size: int, /) -> bytes:
        with self._lock:
            piece = self._usable.read(size)
        if not isinstance(piece, bytes | bytearray | memoryview):
            raise TypeError(f"{_ACCEPTED}, but its read() returns {type(piece).__name__}")
        return bytes(piece)

    def seek(self, offset: int, /) -> object:
        with self._lock:
            return self._usable.seek(offset)

    def tell(self) -> int:
        return self._file.tell()

    def fileno(self) -> int:
        return self._file.fileno()

    @property
    def _usable(self) -> IO[bytes]:
        if self._is_revoked:
            raise ValueError("the upload was cancelled")
        return self._file


class _Claims:
    """The files and streams that an upload is reading, or that a failed one has consumed."""

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._weak: MutableMapping[int, object] = WeakValueDictionary()
        self._strong: dict[int, object] = {}
        """Built-in iterators have no weak references."""

    def add(self, source: object, subject: str) -> None:
        with self._lock:
            if id(source) in self._weak or id(source) in self._strong:
                raise ValueError(
                    f"{subject}: another upload is reading this source, or has consumed it and failed. The heap would "
                    "lack its beginning: open the source again."
                )
            try:
                self._weak[id(source)] = source
            except TypeError:
                self._strong[id(source)] = source

    def remove(self, source: object) -> None:
        with self._lock:
            self._weak.pop(id(source), None)
            self._strong.pop(id(source), None)

    def renew_lock(self) -> None:
        self._lock = threading.RLock()


_claims = _Claims()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_claims.renew_lock)
