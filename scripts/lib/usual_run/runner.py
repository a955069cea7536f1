"""Runs parts, keeps their output, and tells how each ended."""

import os
import signal
import subprocess
import threading
import time
from contextlib import suppress
from pathlib import Path

from testbed import children
from testbed.programs import REPOSITORY

from .parts import Lane, Part

LIMIT_SECONDS = 2400
"""A part that takes longer hangs."""
SHOWN_LINES = 200


class Runner:
    def __init__(self, parts: list[Part], logs: Path):
        self._parts = parts
        self._logs = logs
        self._running: set[children.Child] = set()
        self._is_over = False
        self._passed: set[Part] = set()

    def run(self) -> list[Part]:
        """Returns the parts that have not passed."""
        try:
            self._start(Lane.ALONE).join()
            for thread in [self._start(lane) for lane in Lane if lane is not Lane.ALONE]:
                thread.join()
        finally:
            self._is_over = True
            for child in list(self._running):
                _interrupt(child)
        return [part for part in self._parts if part not in self._passed]

    def _start(self, lane: Lane) -> threading.Thread:
        thread = threading.Thread(target=self._run_lane, args=[lane], daemon=True)
        thread.start()
        return thread

    def _run_lane(self, lane: Lane) -> None:
        for part in self._parts:
            if part.lane is lane and not self._is_over:
                self._run_part(part)

    def _run_part(self, part: Part) -> None:
        log = self._logs / f"{part.name}.log"
        log.unlink(missing_ok=True)
        command = [os.path.expandvars(word) for word in f"scripts/{part.command}".split()]
        began = time.monotonic()
        child = children.start(
            command, log, ["nice", "-n", "10"] if part.lane is Lane.BACKGROUND else [], cwd=REPOSITORY
        )
        self._running.add(child)
        try:
            verdict = "passed" if child.wait(LIMIT_SECONDS) == 0 else "FAILED"
        except subprocess.TimeoutExpired:
            verdict = "HANGS"
            _interrupt(child)
        self._running.remove(child)
        if self._is_over:
            return
        lines = log.read_text(errors="replace").strip().split("\n")
        if verdict == "passed":
            self._passed.add(part)
            tell(verdict, part.name, began, lines[-1].strip("= ")[:100])
        else:
            tell(verdict, part.name, began, "\n    ".join([f"{' '.join(command)}; see {log}", *_telling(lines)]))


def tell(verdict: str, name: str, began: float, words: str = "") -> None:
    print(f"{verdict:7} {name:16} {time.monotonic() - began:4.0f} s  {words}\n", end="", flush=True)


def _telling(lines: list[str]) -> list[str]:
    """The last ones, without those of Swift tests that start or pass."""
    return [line for line in lines if not line.startswith(("◇", "✔"))][-SHOWN_LINES:]


def _interrupt(child: children.Child) -> None:
    """As by Ctrl-C, so that it takes back its mounts and processes."""
    with suppress(ProcessLookupError, subprocess.TimeoutExpired):
        os.killpg(child.pid, signal.SIGINT)
        child.wait(children.STOP_SECONDS)
    children.stop(child)
