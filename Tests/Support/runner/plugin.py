"""The pytest plugin of all suites: markers assign tests to tiers, and a failure names the command that reruns it."""

import os
import shlex
from pathlib import Path

import pytest
from testbed.packages import require_debian
from testbed.programs import REPOSITORY

from .reasons import reason_in, reason_of_test

MARKERS = {
    "nightly": ("nightly", "runs in the nightly tier"),
    "serial": ("serial", "runs in the extended tier, while no other test runs"),
    "extended": ("extended", "takes over about 2 s of CPU time, or waits for a timer of 10 s or more"),
    "debian": ("extended", "needs the Debian packages that are its arguments"),
    "root": ("extended", "mounts file systems or creates network namespaces; is skipped for other users"),
}
"""The tier that each marker implies, and its meaning. The first one that a test has decides."""


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--tier", choices=["default", "extended", "serial", "nightly"], help="only the tests of this tier")


def pytest_configure(config: pytest.Config) -> None:
    for name, (_, meaning) in MARKERS.items():
        config.addinivalue_line("markers", f"{name}: {meaning}")


def tier_of(item: pytest.Item) -> str:
    return next((tier for name, (tier, _) in MARKERS.items() if item.get_closest_marker(name)), "default")


def is_selected(item: pytest.Item) -> bool:
    if tier := item.config.getoption("tier"):
        return bool(tier_of(item) == tier)
    return tier_of(item) != "nightly" or item.session.isinitpath(item.path)


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    config.hook.pytest_deselected(items=[item for item in items if not is_selected(item)])
    items[:] = filter(is_selected, items)


def pytest_collection_finish(session: pytest.Session) -> None:
    packages = {name for item in session.items for marker in item.iter_markers("debian") for name in marker.args}
    if packages and not session.config.getoption("collectonly"):
        require_debian(*sorted(packages))


def pytest_runtest_setup(item: pytest.Item) -> None:
    if item.get_closest_marker("root") and os.geteuid() != 0:
        pytest.skip("needs root, to mount a file system or create a network namespace")


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    command = os.environ.get("TEST_RERUN_COMMAND", "scripts/test")
    reports = terminalreporter.getreports("failed") + terminalreporter.getreports("error")
    for name in dict.fromkeys(report.nodeid for report in reports):
        report = next(report for report in reports if report.nodeid == name)
        test = f"{Path(config.rootpath).relative_to(REPOSITORY)}/{name}"
        terminalreporter.write_line(f"rerun: {command} {shlex.quote(test)}")
        crash = getattr(report.longrepr, "reprcrash", None)
        output = f"{report.capstdout}\n{report.capstderr}"
        for line in reason_of_test(crash.message, output) if crash else reason_in(report.longreprtext):
            terminalreporter.write_line(f"reason: {line}")
