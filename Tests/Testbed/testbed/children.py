"""Child processes that do not outlive the script."""

import os
import signal
import subprocess
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any, cast

Child = subprocess.Popen[bytes]
STOP_SECONDS = 15.0
LOW_PRIORITY = ("nice", "-n", "10")
"""Precedes pure CPU work, so that it yields to real nodes. With autogroup scheduling it counts only within a session,
so `start` creates none."""


def start(
    command: Sequence[str | Path], log: Path | None = None, launcher: Sequence[str] = (), **options: Any
) -> Child:
    """The child is killed when the calling thread ends. It has its own process group, so that Ctrl-C reaches the script
    alone. Its stdout and stderr are appended to `log`, unless `options`, which are Popen's, say otherwise. `launcher`
    is a command in front of it that ends by becoming it."""
    with ExitStack() as stack:
        output = stack.enter_context(open(log, "ab")) if log else None
        options = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output} | options
        words: list[str | Path] = [*launcher, "setpriv", "--pdeathsig=KILL", "--", *command]
        return cast(Child, subprocess.Popen(words, process_group=0, **options))


def first_line(*command: str | Path) -> str:
    """Runs the command, which must succeed, and returns the first line of its stdout."""
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.partition("\n")[0]


def stop(*children: Child) -> None:
    """SIGTERM to all at once; one that does not end in time is killed."""
    for child in children:
        child.terminate()
    for child in children:
        try:
            child.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            kill(child)


def interrupt(*children: Child) -> None:
    """As by Ctrl-C, so that each removes its mounts and processes. One that does not exit in time is stopped."""
    running = [child for child in children if child.poll() is None]
    for child in running:
        with suppress(ProcessLookupError):
            os.killpg(child.pid, signal.SIGINT)
    for child in running:
        with suppress(subprocess.TimeoutExpired):
            child.wait(STOP_SECONDS)
    stop(*running)


def kill(*children: Child) -> None:
    """SIGKILL, and waits until they are gone."""
    for child in children:
        child.kill()
        child.wait()
