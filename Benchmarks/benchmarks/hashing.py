"""The SHA-256 work that a reference measurement includes on a CPU without SHA instructions, where it limits raftd."""

import hashlib
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

SLICE_BYTES = 1 << 20
SHA_FLAGS = {"sha_ni", "sha2"}
"""Of x86-64 and of Arm."""


def has_sha_instructions() -> bool:
    return not SHA_FLAGS.isdisjoint(Path("/proc/cpuinfo").read_text().split())


@contextmanager
def software_hashing(size: int, passes: int) -> Iterator[None]:
    """Hashes `size` bytes in each of `passes` threads, and waits for them at the end. With SHA instructions, it does
    nothing."""
    with ThreadPoolExecutor(passes) as pool:
        results = pool.map(_hash, [] if has_sha_instructions() else [size] * passes)
        yield
        list(results)


def _hash(size: int) -> None:
    data = memoryview(bytes(SLICE_BYTES))
    for offset in range(0, size, SLICE_BYTES):
        hashlib.sha256(data[: size - offset])
