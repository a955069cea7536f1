"""The local end of a heap's contents: what is uploaded, and the file that is saved. All of it may block."""

import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from hashlib import sha256
from io import BytesIO, TextIOBase
from pathlib import Path
from secrets import token_hex
from shutil import copyfileobj, copymode
from tempfile import TemporaryFile
from typing import IO

PIECE_SIZE = 1024 * 1024

Writable = bytes | bytearray | memoryview | str | os.PathLike[str] | IO[bytes]


class Source:
    """The rest of a file that can seek. Each attempt of an upload reads it again."""

    def __init__(self, file: IO[bytes]):
        self._file = file
        self._start = file.tell()
        hashed = sha256()
        while piece := file.read(PIECE_SIZE):
            hashed.update(piece)
        self._size = file.tell() - self._start
        self.digest = hashed.digest()

    def __len__(self) -> int:
        return self._size

    def piece(self, offset: int) -> bytes:
        """Some bytes from this offset on. Raises OSError if the file has shrunk."""
        self._file.seek(self._start + offset)
        piece = self._file.read(min(PIECE_SIZE, self._size - offset))
        if not piece:
            raise OSError("the file has shrunk during its upload: write it again when it is complete")
        return piece


def source_of(contents: Writable, opened: ExitStack) -> Source:
    """A pipe is copied to a temporary file. `opened` closes the files that are opened here."""
    if isinstance(contents, bytes | bytearray | memoryview):
        return Source(BytesIO(contents))
    if isinstance(contents, str | os.PathLike):
        contents = opened.enter_context(open(contents, "rb"))  # noqa: SIM115
    if isinstance(contents, TextIOBase) or not hasattr(contents, "seekable"):
        raise TypeError(f"give bytes, a path, or a file opened with 'rb', not {type(contents).__name__}")
    if contents.seekable():
        return Source(contents)
    copy = opened.enter_context(TemporaryFile())  # noqa: SIM115
    copyfileobj(contents, copy)
    copy.seek(0)
    return Source(copy)


@contextmanager
def replacing(path: str | os.PathLike[str]) -> Iterator[IO[bytes]]:
    """A new file that takes the place and the permissions of `path`, unless the body raises."""
    target = Path(path).resolve()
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
