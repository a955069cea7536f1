"""Installs raftd from a local git URL of the last commit, with the manual's commands: the binaries with plain SwiftPM
in an empty package, and the Python client with pip. Then runs the README's examples with what it has installed.
"""

import os
import re
import signal
from contextlib import suppress
from pathlib import Path

import pytest
from testbed import children, manual
from testbed.packages import require_debian
from testbed.ports import free_base
from testbed.programs import REPOSITORY

from .systems import publish

PAGE = "docs/operations/install-from-git.md"
EXAMPLE_URL = "https://example.com/raftd.git"


@pytest.mark.nightly(job="packaging")
@pytest.mark.own_build
def test_the_installed_commit_runs_the_examples_of_the_readme(tmp_path):
    require_debian()
    url = publish(tmp_path / "raftd.git")
    (program,) = manual.blocks("README.md", "python")
    (manifest,) = manual.blocks(PAGE, "swift")
    package = tmp_path / "tools"
    package.mkdir()
    (package / "Package.swift").write_text(manifest.replace(EXAMPLE_URL, advised_url("SwiftPM", url)))
    (package / "agent.py").write_text(program)
    commands = [
        *(block.replace(EXAMPLE_URL, advised_url("pip", url)) for block in manual.blocks(PAGE)),
        *(f"command -v {binary}  # /tools/.build/\n" for binary in ("raftd", "raftctl")),
        manual.on_ports(free_base(manual.PORTS), manual.blocks("README.md")[-1]),
        "venv/bin/python agent.py  # You said: My name is Ada.\n",
    ]
    assert run_commands("".join(commands), package) == 0, f"the last command failed. It is from {PAGE} or README.md"


def advised_url(tool: str, url: str) -> str:
    """The `file://` URL in the form that the page gives for the tool. SwiftPM rejects a host; pip 23.2 can need one."""
    (form,) = re.findall(rf"{tool}\s+`(file:\S*)/PATH`", (REPOSITORY / PAGE).read_text())
    return form + url.removeprefix("file://")


def run_commands(commands: str, folder: Path) -> int:
    """Returns the exit status. No variable selects other binaries, targets or Python modules."""
    variables = {key: value for key, value in os.environ.items() if not key.startswith(("RAFT", "PYTHON"))}
    script = f"{manual.PRELUDE}\n{manual.checked(commands)}"
    shell = children.start(["bash", "-c", script], cwd=folder, env=variables | {"TMPDIR": str(folder.parent)})
    try:
        return shell.wait()
    finally:
        children.interrupt(shell)
        # A failed example leaves its nodes running.
        with suppress(ProcessLookupError):
            os.killpg(shell.pid, signal.SIGKILL)
