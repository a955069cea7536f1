"""Processes that do to the disk what three nodes must do at least."""

import hashlib
import multiprocessing
import os
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from testbed.node import NodeFailure

SLICE_BYTES = 1 << 20


@contextmanager
def three_writers(folder: Path, size: int, rate: float | None = None) -> Iterator[None]:
    """Each writes and syncs `size` bytes, 1 MiB at a time; the `with` ends when all have. With a `rate`, in bytes a
    second, they keep to it and also hash."""
    writers = [
        multiprocessing.get_context("fork").Process(target=_write, args=(folder, size, rate), daemon=True)
        for _ in range(3)
    ]
    for writer in writers:
        writer.start()
    yield
    for writer in writers:
        writer.join()
        if writer.exitcode != 0:
            raise NodeFailure(f"a writer in {folder} ended with {writer.exitcode}")


def _write(folder: Path, size: int, rate: float | None) -> None:
    data, began = os.urandom(SLICE_BYTES), time.monotonic()
    with open(folder / f"writer-{os.getpid()}", "wb") as file:
        for offset in range(0, size, SLICE_BYTES):
            if rate is not None:
                time.sleep(max(0.0, began + offset / rate - time.monotonic()))
                hashlib.sha256(data).digest()
            file.write(data[: size - offset])
            file.flush()
            os.fdatasync(file.fileno())
