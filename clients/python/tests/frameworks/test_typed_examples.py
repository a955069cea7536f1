"""The examples of all pages, judged by mypy --strict as a reader's own program is."""

import subprocess
import sys
from pathlib import Path

import pytest
from guide import CLIENT, REPOSITORY, programs


@pytest.mark.parametrize(
    "page", ["clients/python/README.md", "clients/python/LANGGRAPH.md", "docs/agents/building-agents.md"]
)
def test_they_pass(page: str, tmp_path: Path) -> None:
    (tmp_path / "page.py").write_text("\n".join(programs(REPOSITORY / page)))
    command = [sys.executable, "-m", "mypy", "--strict", f"--cache-dir={CLIENT.parents[1]}/.build/mypy-cache"]
    done = subprocess.run([*command, "page.py"], cwd=tmp_path, stdout=subprocess.PIPE, text=True)
    assert done.returncode == 0, done.stdout
