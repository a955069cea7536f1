"""Runs parts, keeps their output, and reports how each ended."""

import os
import re
import shlex
import time
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

from testbed import children
from testbed.programs import REPOSITORY

from . import orphans
from .reasons import reason_in
from .tiers import Part

LOGS = REPOSITORY / ".build" / "test-logs"
SHOWN_LINES = 100
POLL_SECONDS = 0.25


@dataclass(frozen=True)
class Result:
    name: str
    verdict: str
    seconds: float
    cpu_seconds: float
    summary: str
    failures: dict[str, list[str]]
    """The lines that give the reason of each failure, by the command that reruns it."""

    @property
    def has_passed(self) -> bool:
        return self.verdict == "passed"

    def __str__(self) -> str:
        return f"{self.verdict:7} {self.name:18} {self.seconds:5.0f} s {self.cpu_seconds:5.0f} s CPU  {self.summary}"


class Running:
    """A part that has started. `command` is how the user selects its tier, such as `scripts/test --extended`."""

    def __init__(self, part: Part, command: str, logs: Path):
        self.part, self._command = part, command
        self._log, self._report = logs / f"{part.name}.log", logs / f"{part.name}.xml"
        logs.mkdir(parents=True, exist_ok=True)
        self._log.unlink(missing_ok=True)
        self._report.unlink(missing_ok=True)
        variables = os.environ | {"REPORT": str(self._report), "PYTHONUNBUFFERED": "1"}
        self._began = time.monotonic()
        launcher = children.LOW_PRIORITY if part.is_cpu_bound else ()
        self.child = children.start(["bash", "-c", part.command], self._log, launcher, cwd=REPOSITORY, env=variables)

    def poll(self, limit_seconds: float) -> Result | None:
        """The result, once it has ended. A part that exceeds the limit is interrupted."""
        cpu_before = _children_cpu_seconds()
        seconds = time.monotonic() - self._began
        hangs = seconds > limit_seconds
        if hangs:
            children.interrupt(self.child)
        if self.child.poll() is None:
            return None
        cpu_seconds = _children_cpu_seconds() - cpu_before
        lines = self._log.read_text(errors="replace").strip().split("\n")
        if self.child.returncode == 0 and not hangs:
            return Result(self.part.name, "passed", seconds, cpu_seconds, lines[-1].strip("= ")[:80], {})
        # Swift Testing prints a line for each test that starts or passes.
        shown = [line for line in lines if not line.startswith(("◇", "✔"))]
        print(*shown[-SHOWN_LINES:], sep="\n")
        rerun = self.part.rerun or f"{self._command} {self.part.name}"
        failures = _pytest_failures(lines) or self._swift_failures() or {rerun: reason_in("\n".join(shown))}
        verdict = "HANGS" if hangs else "FAILED"
        summary = "no test matches" if "Test run with 0 tests" in lines[-1] else f"see {self._log}"
        return Result(self.part.name, verdict, seconds, cpu_seconds, summary, failures)

    def _swift_failures(self) -> dict[str, list[str]]:
        try:
            cases = ElementTree.parse(self._report).findall(".//testcase[failure]")
        except (OSError, ElementTree.ParseError):
            return {}
        failures = {}
        for case in cases:
            name = f"{case.get('classname')}/{re.escape(case.get('name', ''))}"
            messages = "\n".join(failure.get("message", "") for failure in case.findall("failure"))
            failures[f"scripts/test --filter {shlex.quote(name)}"] = reason_in(messages)
        return failures


def run_parts(parts: list[Part], command: str, logs: Path, concurrency: int, limit_seconds: float) -> list[Result]:
    """Starts the parts in order. If this is interrupted, so are they."""
    waiting = sorted(parts, key=lambda part: part.is_alone)
    running: list[Running] = []
    results: list[Result] = []
    try:
        while waiting or running:
            while waiting and len(running) < (1 if waiting[0].is_alone else concurrency):
                running.append(Running(waiting.pop(0), command, logs))
            time.sleep(POLL_SECONDS)
            orphans.reap(spared={each.child.pid for each in running})
            for each in list(running):
                if result := each.poll(limit_seconds):
                    print(result, flush=True)
                    running.remove(each)
                    results.append(result)
    finally:
        children.interrupt(*(each.child for each in running))
    return results


def _pytest_failures(lines: list[str]) -> dict[str, list[str]]:
    """Reads what plugin.py has printed."""
    failures: dict[str, list[str]] = {}
    reason: list[str] = []
    for line in lines:
        label, _, text = line.partition(": ")
        if label == "rerun":
            reason = failures.setdefault(text, [])
        elif label == "reason":
            reason.append(text)
    return failures


def _children_cpu_seconds() -> float:
    return os.times().children_user + os.times().children_system
