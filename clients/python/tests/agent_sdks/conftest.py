"""No framework may send traces or telemetry. Child processes inherit this."""

import os
from pathlib import Path

import pytest

os.environ |= {
    "OPENAI_AGENTS_DISABLE_TRACING": "1",
    "OTEL_SDK_DISABLED": "true",
    "DISABLE_TELEMETRY": "1",
    "CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC": "1",
}


@pytest.fixture
def scripted_cli(tmp_path, monkeypatch):
    """The stand-in for Claude Code. The SDK gets an empty configuration folder, so it copies none of the user's."""
    monkeypatch.setenv("CLAUDE_CONFIG_DIR", str(tmp_path / "claude"))
    return Path(__file__).with_name("scripted_cli.py")
