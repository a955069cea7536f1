"""Finds the server binary."""

import os
import shutil
import sys
from importlib.util import find_spec
from pathlib import Path

from .._base.errors import LocalClusterError


def find_server() -> Path:
    """Searches RAFTD_BIN_DIR, the raftd-server wheel and PATH, in this order. Raises LocalClusterError."""
    if sys.platform != "linux":
        raise LocalClusterError(
            "raftd.local() needs Linux: run this program in a Linux container or under WSL, "
            "or run the server in a container and connect to it with raftd.Client"
        )
    if directory := os.environ.get("RAFTD_BIN_DIR"):
        if found := shutil.which(Path(directory, "raftd").absolute()):
            return Path(found)
        raise LocalClusterError(f"RAFTD_BIN_DIR is {directory!r}, which has no raftd binary: correct or unset it")
    if (wheel := find_spec("raftd_server")) and wheel.origin:
        return Path(wheel.origin).with_name("bin") / "raftd"
    if found := shutil.which("raftd"):
        return Path(found).absolute()
    raise LocalClusterError(
        "cannot find the raftd binary: install the wheel that scripts/package builds "
        "(pip install raftd_server-*.whl), add the binary's directory to PATH, or set RAFTD_BIN_DIR to it"
    )
