"""The pytest plugin: implements the markers of pyproject.toml, builds the binaries, and prints how to rerun a test."""

import os
import shlex
import sys
from random import SystemRandom

import pytest

from . import builds
from .environment import isolate
from .packages import require_debian

pytest.register_assert_rewrite("testbed.support")

SEGMENT_SIZE = "9MiB"
"""A node zero-fills two segments. This is the smallest size that holds the largest write."""
NIGHTLY_HANG_SECONDS = 6 * 3600


def pytest_configure() -> None:
    isolate()
    # The workers of xdist inherit it.
    os.environ["RAFTD_TEST_SEED"] = os.environ.get("RAFTD_TEST_SEED") or str(SystemRandom().randrange(1_000_000))


def pytest_report_header() -> str:
    return f"RAFTD_TEST_SEED={os.environ['RAFTD_TEST_SEED']}"


def pytest_itemcollected(item: pytest.Function) -> None:
    """Adds the `pytestmark` of the test's packages, and the markers that others imply."""
    package = item.module.__name__
    while package := package.rpartition(".")[0]:
        if marker := getattr(sys.modules[package], "pytestmark", None):
            item.add_marker(marker)
    if _has_marker(item, "debian", "root"):
        item.add_marker("extended")
    if _has_marker(item, "nightly"):
        item.add_marker(pytest.mark.timeout(NIGHTLY_HANG_SECONDS))


def pytest_collection_finish(session: pytest.Session) -> None:
    if not session.items or session.config.getoption("collectonly"):
        return
    if packages := {name for item in session.items for marker in item.iter_markers("debian") for name in marker.args}:
        require_debian(*sorted(packages))
    is_long = any(_has_marker(item, "extended", "nightly") for item in session.items)
    (builds.OPTIMIZED if is_long else builds.DEBUG).use()


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    if _has_marker(item, "root") and os.geteuid() != 0:
        pytest.skip("needs root, to mount a file system or create a namespace")
    os.environ["RAFTD_SEGMENT_SIZE"] = SEGMENT_SIZE
    if _has_marker(item, "default_segments", "nightly"):
        del os.environ["RAFTD_SEGMENT_SIZE"]


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    settings = [f"{name}={shlex.quote(os.environ.get(name, ''))}" for name in ("RAFTD_TEST_SEED", "RAFTD_BIN_DIR")]
    reports = terminalreporter.getreports("failed") + terminalreporter.getreports("error")
    for test, report in {report.nodeid: report for report in reports}.items():
        tier = ["-m", "nightly"] if "nightly" in getattr(report, "keywords", ()) else []
        terminalreporter.write_line(f"rerun: {' '.join(settings)} {shlex.join(['.venv/bin/pytest', *tier, test])}")


def _has_marker(item: pytest.Item, *names: str) -> bool:
    return any(item.get_closest_marker(name) for name in names)
