"""Processes that a test leaves behind."""

import ctypes
import os
import signal
import time
from contextlib import suppress
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36


def adopt() -> None:
    """From now on, a descendant whose parent exits becomes a child of this process."""
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        raise SystemExit("scripts/test: prctl(PR_SET_CHILD_SUBREAPER) failed; the tests need Linux")


def reap(spared: set[int]) -> None:
    """Reaps the children that have exited, as init would: tests wait until such a process is gone."""
    for pid in _children() - spared:
        os.waitpid(pid, os.WNOHANG)


def kill(grace_seconds: float) -> list[str]:
    """Kills the descendants that do not exit by themselves in time. Returns their command lines."""
    deadline = time.monotonic() + grace_seconds
    while _children() and time.monotonic() < deadline:
        reap(set())
        time.sleep(0.05)
    commands = []
    while pids := _children():
        for pid in pids:
            with suppress(OSError):
                commands.append(Path(f"/proc/{pid}/cmdline").read_text(errors="replace").replace("\0", " "))
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)
    return [command for command in commands if command]


def _children() -> set[int]:
    """Not every kernel has /proc/PID/task/TID/children."""
    pids = set()
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):
            if int(stat.read_bytes().rpartition(b")")[2].split()[1]) == os.getpid():
                pids.add(int(stat.parent.name))
    return pids
