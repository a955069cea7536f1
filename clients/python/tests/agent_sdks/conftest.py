"""No framework may send traces or telemetry. Child processes inherit this."""

import os
import socket

import pytest

os.environ |= {
    "OPENAI_AGENTS_DISABLE_TRACING": "1",
    "OTEL_SDK_DISABLED": "true",
    "DISABLE_TELEMETRY": "1",
    "CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC": "1",
}


@pytest.fixture
def claude_home(tmp_path, monkeypatch):
    """Isolates the CLI of the Claude Agent SDK from the user's variables, configuration and credentials."""
    for name in list(os.environ):
        if not name.startswith(("RAFTD_", "PYTEST_", "PYTHON")):
            monkeypatch.delenv(name)
    (home := tmp_path / "home").mkdir()
    switches = ["DISABLE_TELEMETRY", "DISABLE_ERROR_REPORTING", "DISABLE_AUTOUPDATER"]
    variables = dict.fromkeys([*switches, "CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC"], "1")
    # Without a mock's URL, connections are refused by this port, which is bound but does not listen.
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        variables |= {"ANTHROPIC_BASE_URL": f"http://127.0.0.1:{unused.getsockname()[1]}", "ANTHROPIC_API_KEY": "mock"}
        for name, value in (variables | {"PATH": os.defpath, "HOME": str(home), "TMPDIR": str(home)}).items():
            monkeypatch.setenv(name, value)
        monkeypatch.chdir(home)
        yield home
