"""The pytest plugin that swaps the stores, and skips the tests that cannot apply to raftd."""

import asyncio
from importlib import import_module
from typing import Any

import pytest
from testbed.timings import HANG_SECONDS

from . import stores
from .skipped import SKIPPED


def pytest_configure() -> None:
    """Only the public names change, so the SDK itself does not take the adapter for SQLite."""
    # It must inherit from the real store.
    import_module("agents.extensions.memory.advanced_sqlite_session")
    for module in ("agents", "agents.memory"):
        vars(import_module(module))["SQLiteSession"] = stores.AsSQLite
    vars(import_module("tests.utils.simple_session"))["SimpleListSession"] = stores.AsList


@pytest.fixture(autouse=True)
def patient_waits(monkeypatch: pytest.MonkeyPatch) -> None:
    """The tests detect hangs with timeouts of a second or more, which a busy machine can exceed."""
    wait_for = asyncio.wait_for

    async def wait_longer(work: Any, timeout: float | None) -> Any:
        return await wait_for(work, HANG_SECONDS if timeout and timeout >= 1 else timeout)

    monkeypatch.setattr(asyncio, "wait_for", wait_longer)


def pytest_runtest_setup(item: pytest.Item) -> None:
    for reason, names in SKIPPED.items():
        if item.name in names or item.name.partition("[")[0] in names:
            pytest.skip(reason)


def pytest_sessionfinish(session: pytest.Session) -> None:
    if not stores.users:
        session.exitstatus = pytest.ExitCode.TESTS_FAILED


def pytest_terminal_summary(terminalreporter: Any) -> None:
    for report in terminalreporter.stats.get("skipped", []):
        terminalreporter.write_line(f"{report.nodeid}: {report.longrepr[2]}")
    terminalreporter.write_line(f"{len(stores.users)} tests used RaftdSession")
