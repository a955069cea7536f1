"""Runs each file of clients/javascript/tests."""

import os
import signal
from contextlib import suppress

import pytest
from testbed import children
from testbed.javascript import CLIENT, with_tools
from testbed.ports import free_ports

HANG_SECONDS = 600


@pytest.mark.parametrize("file", sorted((CLIENT / "tests").glob("*.test.js")), ids=lambda file: file.name[:-8])
def test_file(file, tmp_path):
    variables = with_tools("chromium") | {"TMPDIR": str(tmp_path), "TEST_PORTS": " ".join(map(str, free_ports(6)))}
    with children.start(["node", "--test-reporter=spec", file], env=variables) as tests:
        try:
            assert tests.wait(HANG_SECONDS) == 0
        finally:
            with suppress(ProcessLookupError):
                os.killpg(tests.pid, signal.SIGKILL)
