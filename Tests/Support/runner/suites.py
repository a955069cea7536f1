"""The pytest suites, and their launcher."""

import argparse
import os
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import NoReturn

from testbed.packages import install, require_debian
from testbed.programs import REPOSITORY, find_programs

CLIENT = "clients/python"
REQUIREMENTS = {
    "pytest": "Tests/requirements.txt",
    "python-client": f"{CLIENT}/requirements.txt",
    "agent-sdks": f"{CLIENT}/tests/agent_sdks/requirements.txt",
    "mcp-sdk": "Tests/SDK/requirements.txt",
    "page": "Tests/Page/requirements.txt",
}
"""By virtual environment. The default tier uses only the first."""


@dataclass(frozen=True)
class Suite:
    name: str
    path: str
    """The folder or file of its tests, less those of the suites within it."""
    summary: str
    environment: str = "pytest"
    debian: tuple[str, ...] = ()
    """The packages that all its tests need. Single tests use the marker `debian`."""
    programs: tuple[str, ...] = ("raftd", "raftctl")
    installs_client: bool = False
    """The client is tested as pip installs it, instead of from its sources."""

    def contains(self, path: Path) -> bool:
        return path.is_relative_to(REPOSITORY / self.path)

    def install(self) -> Path:
        """Installs what is missing. Returns the interpreter."""
        require_debian(*self.debian)
        return install(self.environment, REPOSITORY / REQUIREMENTS[self.environment])


SUITES = {
    suite.name: suite
    for suite in [
        Suite(
            "processes",
            "Tests/Process",
            "real nodes, raftctl, the manual's commands, and the short forms of the scenarios",
            programs=("raftd", "raftctl", "raftsim"),
        ),
        Suite("javascript", "Tests/JavaScript", "the JavaScript client in Node.js, Deno and Chromium"),
        Suite("mcp-sdk", "Tests/SDK", "third-party MCP clients, on every transport", "mcp-sdk"),
        Suite("page", "Tests/Page", "/ui in Chromium; pictures.py takes the screenshots", "page", ("chromium",)),
        Suite("python-client", f"{CLIENT}/tests", "the Python client", installs_client=True),
        Suite(
            "python-frameworks",
            f"{CLIENT}/tests/frameworks",
            "the Python client under Gunicorn, Celery, Streamlit, LangGraph and mypy",
            "python-client",
            installs_client=True,
        ),
        Suite("langgraph", f"{CLIENT}/tests/langgraph_saver", "the LangGraph checkpointer and store", "python-client"),
        Suite("agent-sdks", f"{CLIENT}/tests/agent_sdks", "the Claude, OpenAI and ADK adapters", "agent-sdks"),
    ]
}


def suite_of(path: Path) -> Suite | None:
    """The innermost suite that contains an absolute path."""
    return max((s for s in SUITES.values() if s.contains(path)), key=lambda suite: len(suite.path), default=None)


def main_of(suite: Suite) -> NoReturn:
    """Replaces this process with pytest in the suite's folder, once the binaries and packages exist."""
    parser = argparse.ArgumentParser(
        f"scripts/prove/{suite.name}",
        "%(prog)s [FILE…] [--only NAME…] [OPTION OF PYTEST…]",
        f"Runs pytest in {suite.path}: {suite.summary}. Nightly tests run only if their file is named.",
        allow_abbrev=False,
    )
    parser.add_argument("--only", nargs="+", metavar="NAME", help="only the tests whose names contain one of these")
    parser.add_argument("--install", action="store_true", help="only install the packages")
    options, arguments = parser.parse_known_args()
    if options.only:
        arguments += ["-k", " or ".join(options.only)]
    python = suite.install()
    if options.install:
        sys.exit(0)
    os.environ["RAFTD_BIN_DIR"] = str(find_programs(*suite.programs)[0].parent)
    if suite.installs_client:
        pip = ["pip", "install", "--quiet", "--disable-pip-version-check", "--no-deps", "--no-build-isolation"]
        subprocess.run([python, "-m", *pip, "--force-reinstall", REPOSITORY / CLIENT], check=True)
    elif suite.path.startswith(CLIENT):
        os.environ["PYTHONPATH"] = str(REPOSITORY / CLIENT / "src")
    inner = [other for other in SUITES.values() if other != suite and suite.contains(REPOSITORY / other.path)]
    arguments += [f"--ignore={REPOSITORY / other.path}" for other in inner]
    os.chdir(REPOSITORY / suite.path)
    sys.stdout.flush()
    os.execv(python, [str(python), "-B", "-m", "pytest", *arguments])
