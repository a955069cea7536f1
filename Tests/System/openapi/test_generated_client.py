"""A client that openapi-python-client generates from /openapi.json works."""

import sys
from pathlib import Path

import pytest
from testbed.packages import pins
from testbed.support.commands import output_of


@pytest.mark.extended
@pytest.mark.ci
def test_a_generated_client_has_every_operation_and_uses_each_kind_of_data(member, tmp_path):
    uv = [sys.executable, "-m", "uv"]
    python = tmp_path / "venv/bin/python"
    output_of(*uv, "venv", "--python", sys.executable, tmp_path / "venv")
    output_of(*uv, "pip", "install", "--python", python, *pins("client-generator"), seconds=600)
    (tmp_path / "openapi.json").write_bytes(member.get("/openapi.json").body)
    (tmp_path / "settings.yml").write_text("post_hooks: []")
    options = [
        "--path=openapi.json",
        "--config=settings.yml",
        "--meta=none",
        "--output-path=store",
        "--fail-on-warning",
    ]
    output_of(python, "-m", "openapi_python_client", "generate", *options, cwd=tmp_path, seconds=600)
    program = Path(__file__).with_name("generated_client_program.py").read_text()
    output_of(python, "-c", program, member.url, cwd=tmp_path, seconds=600)
