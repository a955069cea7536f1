"""The local end of a heap's contents: what is uploaded, and the file that is saved. All of it may block."""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from hashlib import sha256
from pathlib import Path
from secrets import token_hex
from shutil import copymode
from stat import S_ISREG
from typing import IO, Protocol

from .errors import SourceChanged
from .saved import expanded

PIECE_SIZE = 1024 * 1024


class Seekable(Protocol):
    def read(self, size: int, /) -> bytes: ...

    def seek(self, offset: int, /) -> object: ...

    def tell(self) -> int: ...

    def fileno(self) -> int: ...


class Source:
    """The rest of a file that can seek. Each attempt of an upload reads it again.

    An attempt gets the last piece only if those bytes are unchanged, so no node ever receives a complete wrong body.
    Bytes that are appended after the first read are left out."""

    def __init__(self, file: Seekable, may_change: bool = True, subject: str = "write heap"):
        self._subject = subject
        self._file = file
        self._may_change = may_change
        self._start = file.tell()
        self._version = self._read_version()
        self._size = 0
        self._was_sent = False
        self._hashed = sha256()
        while piece := file.read(PIECE_SIZE):
            self._hashed.update(piece)
            self._size += len(piece)
        self.digest = self._hashed.digest()
        self._check_version()

    def __len__(self) -> int:
        return self._size

    def piece(self, offset: int) -> bytes:
        """The next bytes of an attempt, which reads in order from offset 0. Raises SourceChanged."""
        self._file.seek(self._start + offset)
        piece = self._file.read(min(PIECE_SIZE, self._size - offset))
        if not piece:
            raise self._changed("shrunk")
        if self._may_change:
            if offset == 0:
                self._hashed = sha256()
            self._hashed.update(piece)
            if offset + len(piece) >= self._size:
                self._check_unchanged()
                self._was_sent = True
        return piece

    def _check_unchanged(self) -> None:
        if self._hashed.digest() != self.digest:
            raise self._changed("changed")
        # The time of a file that grows cannot reveal a rewrite.
        if self._check_version() and self._read_digest() != self.digest:
            raise self._changed("changed")

    def _check_version(self) -> bool:
        """Returns whether the file has grown. Raises SourceChanged if its size or time shows another change."""
        before, now = self._version, self._read_version()
        if now == before:
            return False
        if before and now and now[0] > before[0] and self._start + self._size >= before[0]:
            return True
        raise self._changed("changed")

    def _read_digest(self) -> bytes:
        self._file.seek(self._start)
        hashed = sha256()
        left = self._size
        while left and (piece := self._file.read(min(PIECE_SIZE, left))):
            hashed.update(piece)
            left -= len(piece)
        return hashed.digest()

    def _read_version(self) -> tuple[int, int] | None:
        """Not the change time: a file that is renamed or replaced keeps its bytes for those who have it open."""
        try:
            status = os.fstat(self._file.fileno()) if self._may_change else None
        except (AttributeError, OSError):
            return None
        return (status.st_size, status.st_mtime_ns) if status and S_ISREG(status.st_mode) else None

    def _changed(self, how: str) -> SourceChanged:
        outcome = "An earlier attempt may have stored it as it was" if self._was_sent else "Nothing was stored"
        return SourceChanged(
            f"{self._subject}: the file has {how} during its upload. {outcome}: write it again when it is complete, "
            "or upload a copy.",
            outcome_unknown=self._was_sent,
        )


@contextmanager
def replacing(path: str | os.PathLike[str]) -> Iterator[IO[bytes]]:
    """A new file that takes the place and the permissions of `path`, unless the body raises."""
    target = Path(expanded(path)).resolve()
    if target.exists() and not target.is_file():
        raise ValueError(f"{path} is not a regular file: name one, or use stream()")
    draft = target.with_name(f".raftd-{token_hex(8)}")
    try:
        with draft.open("xb") as file:
            if target.exists():
                copymode(target, draft)
            yield file
        draft.replace(target)
    finally:
        draft.unlink(missing_ok=True)


def make_durable(file: IO[bytes]) -> None:
    file.flush()
    os.fsync(file.fileno())
