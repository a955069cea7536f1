"""Runs each file of clients/javascript/tests."""

import os
import signal
from contextlib import suppress

import pytest
from testbed import children
from testbed.javascript import CLIENT, with_tools
from testbed.ports import free_ports

HANG_SECONDS = 600
IN_CI = {"client", "conversations", "replies"}
NAMES = sorted(file.name.removesuffix(".test.js") for file in (CLIENT / "tests").glob("*.test.js"))


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=pytest.mark.ci) if name in IN_CI else name for name in NAMES]
)
def test_file(name, tmp_path):
    file = CLIENT / "tests" / f"{name}.test.js"
    variables = with_tools("chromium") | {"TMPDIR": str(tmp_path), "TEST_PORTS": " ".join(map(str, free_ports(6)))}
    with children.start(["node", "--test-reporter=spec", file], env=variables) as tests:
        try:
            assert tests.wait(HANG_SECONDS) == 0
        finally:
            with suppress(ProcessLookupError):
                os.killpg(tests.pid, signal.SIGKILL)
