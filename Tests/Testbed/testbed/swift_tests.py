"""Runs `swift test`, and reduces its two lines per test to a progress count."""

import os
import subprocess
from collections.abc import Sequence
from contextlib import suppress

from .builds import Build
from .programs import REPOSITORY

HANG_SECONDS = 3600
STARTED, PASSED, SKIPPED = "◇", "✔", "➜"


def run(build: Build, tier: str, report: str, filters: Sequence[str]) -> bool:
    """True if tests ran and none failed. `filters` are options, and select from all tiers."""
    command = ["timeout", "--foreground", "--verbose", str(HANG_SECONDS), "swift", "test", *build.options, *filters]
    command += ["--skip-build", "--xunit-output", report]
    variables = os.environ | {"NO_COLOR": "1", "RAFTD_TEST_TIER": "extended" if filters else tier}
    passed = 0
    with subprocess.Popen(
        command, cwd=REPOSITORY, env=variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace"
    ) as tests:
        for line in tests.stdout or ():
            if line.startswith(f"{PASSED} Test") and "Test run with" not in line:
                passed += 1
                if passed % 200 == 0:
                    print(f"{passed} Swift tests have passed", flush=True)
            elif "Test run with" in line or not line.startswith((STARTED, PASSED, SKIPPED)):
                print(line, end="", flush=True)
    # SwiftPM reserves the name for XCTest's report.
    with suppress(FileNotFoundError):
        os.replace(report.removesuffix(".xml") + "-swift-testing.xml", report)
    return tests.returncode == 0 and passed > 0
