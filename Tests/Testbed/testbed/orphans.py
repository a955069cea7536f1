"""Usage: python -m testbed.orphans COMMAND...

Runs the command, kills every process that it leaves behind, and counts those as a failure."""

import ctypes
import os
import signal
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36
GRACE_SECONDS = 10
"""For processes that are still exiting when the command ends."""
INTERRUPT_SECONDS = 30
"""For an interrupted command to remove its mounts and processes."""


def main(command: list[str]) -> int:
    adopt()
    received: list[int] = []
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _: received.append(number))
    # A terminal sends Ctrl-C to its foreground group, which the command must share to prompt for sudo or a debugger.
    is_foreground = False
    with suppress(OSError), open("/dev/tty") as terminal:
        is_foreground = os.tcgetpgrp(terminal.fileno()) == os.getpgrp()
    child = subprocess.Popen(command, process_group=None if is_foreground else 0)
    while child.poll() is None and not received:
        reap({child.pid})
        time.sleep(0.05)
    if received:
        with suppress(ProcessLookupError, subprocess.TimeoutExpired):
            if not is_foreground:
                os.killpg(child.pid, signal.SIGINT)
            elif received[0] != signal.SIGINT:
                child.send_signal(signal.SIGINT)
            child.wait(INTERRUPT_SECONDS)
    leftovers = kill(GRACE_SECONDS)
    if leftovers:
        print("FAILED: these processes were left behind, and are now killed:", *leftovers, sep="\n  ")
    return 128 + received[0] if received else child.returncode or int(bool(leftovers))


def adopt() -> None:
    """From now on, a descendant whose parent exits becomes a child of this process."""
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        raise SystemExit("scripts/test: prctl(PR_SET_CHILD_SUBREAPER) failed; the tests need Linux")


def reap(spared: set[int]) -> None:
    """Reaps the children that have exited, as init would: tests wait until such a process is gone."""
    with suppress(ChildProcessError):
        while (ended := os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)) and ended.si_pid not in spared:
            os.waitpid(ended.si_pid, 0)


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


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
