"""For tests that expect a healthy status, but not durability: three fsyncs of 100 ms degrade a node for a minute."""

import subprocess
from pathlib import Path

from .programs import c_compiler

SOURCE = b"int fsync(int file) { return 0; } int fdatasync(int file) { return 0; }"


def library(folder: Path) -> str:
    """Compiles a library for LD_PRELOAD that skips every fsync. A killed process still loses no write."""
    path = str(folder / "instant_fsync.so")
    subprocess.run([c_compiler(), "-shared", "-fPIC", "-xc", "-o", path, "-"], input=SOURCE, check=True)
    return path
