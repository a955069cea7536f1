"""Waits for what a process does not announce. They raise NodeFailure."""

import time
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

from .children import Child
from .node import NodeFailure

T = TypeVar("T")


def wait_for(what: str, condition: Callable[[], T | None], seconds: float = 60.0, pause: float = 0.1) -> T:
    """Returns the first true result of `condition`."""
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise NodeFailure(f"waited {seconds:.0f} s in vain for {what}")
        time.sleep(pause)
    return result


def wait_started(server: Child, log: Path, is_ready: Callable[[], bool], seconds: float) -> None:
    wait_for(f"the server of {log}", lambda: server.poll() is not None or is_ready(), seconds, pause=0.02)
    if server.poll() is not None:
        raise NodeFailure(f"the server exited with {server.returncode}; {log} says:\n{log.read_text(errors='replace')}")
