"""Runs `swift test`, and shows only its progress and its failures. The whole output is kept in a log."""

import os
import re
import subprocess
from collections.abc import Iterable, Sequence
from contextlib import suppress
from pathlib import Path

from . import builds
from .programs import REPOSITORY

HANG_SECONDS = 3600
EXTENDED_HANG_SECONDS = 3 * 3600
"""The extended tier can need more than an hour on two cores that it shares."""
STARTED, PASSED, SKIPPED, FAILED = "◇", "✔", "➜", "✘"
PROBLEM = re.compile(r"Fatal error|^(error|warning: No matching|timeout)|^\*\*\* ")


def run(tier: str, report: str, filters: Sequence[str]) -> bool:
    """Builds first. True if tests ran and none failed. `filters` are options, and select from all tiers."""
    seconds = EXTENDED_HANG_SECONDS if tier == "extended" else HANG_SECONDS
    tier = "extended" if filters else tier
    builds.for_tests(tier)
    command = ["timeout", "--foreground", "--verbose", str(seconds), "swift", "test", *builds.test_options()]
    command += [*filters, "--skip-build", "--xunit-output", report]
    variables = os.environ | {"NO_COLOR": "1", "RAFTD_TEST_TIER": tier}
    # Without a limit all tests start at once, and their results appear only at the end.
    variables["SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH"] = str(4 * (os.cpu_count() or 1))
    log = Path(report).with_suffix(".log")
    with subprocess.Popen(
        command, cwd=REPOSITORY, env=variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace"
    ) as tests:
        passed = show(tests.stdout or (), log)
    if tests.returncode != 0:
        print(f"The whole output, with the seeds of random tests, is in {log}")
    # SwiftPM reserves the name for XCTest's report.
    with suppress(FileNotFoundError):
        os.replace(report.removesuffix(".xml") + "-swift-testing.xml", report)
    return tests.returncode == 0 and passed > 0


def show(lines: Iterable[str], log: Path) -> int:
    """Returns the number of tests that passed. A line without a symbol continues the previous one."""
    passed, is_shown = 0, False
    with log.open("w", buffering=1) as file:
        for line in lines:
            file.write(line)
            if line.startswith((STARTED, PASSED, SKIPPED)):
                is_shown = False
            elif line.startswith(FAILED) or PROBLEM.search(line):
                is_shown = True
            if is_shown or line.startswith(f"{PASSED} Test run with"):
                print(line, end="", flush=True)
            elif line.startswith(f"{PASSED} Test"):
                passed += 1
                if passed % 200 == 0:
                    print(f"{passed} Swift tests have passed", flush=True)
    return passed
