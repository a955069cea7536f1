"""Runs the client tests in the checkout of a release, with that release's fixtures and the current packages."""

import os
import re
import shutil
import signal
import subprocess
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Literal
from xml.etree import ElementTree

from testbed import children
from testbed.javascript import with_tools
from testbed.ports import free_ports

from .foreign import pytest_command, pytest_environment, without_test_settings

Outcome = Literal["passed", "failed", "skipped"]
Outcomes = dict[str, Outcome]
"""By `FILE::TEST`, where FILE is relative to the client's folder `tests`. A file that cannot run fails as `FILE`."""

HANG_SECONDS = {"pytest": 3600, "node": 600}
SUITES = {
    "python": ["test_*.py", "frameworks/test_*.py"],
    "langgraph": ["langgraph_saver/test_*.py"],
    "agent-sdks": ["agent_sdks/test_*.py"],
    "jobs": ["jobs/test_*.py", "copying/test_*.py"],
    "javascript": ["*.test.js"],
}
PUBLIC = [
    *(f"test_{name}.py" for name in ("readme", "examples", "agents_guide", "client", "feed", "log_outcomes")),
    *(f"{folder}/test_manual.py" for folder in ("agent_sdks", "copying", "jobs")),
    "*/test_*guide.py",
    *(f"frameworks/test_{name}.py" for name in ("chat_worker", "streamlit")),
    "client.test.js",
    "conversations.test.js",
]
"""The tests that run the manual's programs, or use only public names. The others depend on private code."""


def find(checkout: Path, patterns: Sequence[str]) -> list[str]:
    folders = [checkout / "clients/python/tests", checkout / "clients/javascript/tests"]
    return sorted(str(file.relative_to(tests)) for tests in folders for each in patterns for file in tests.glob(each))


def run(checkout: Path, files: list[str], log: Path) -> Outcomes:
    """A file without any result has failed."""
    outcomes: Outcomes = {}
    for suffix, runner in {".py": _run_python, ".js": _run_javascript}.items():
        if chosen := [file for file in files if file.endswith(suffix)]:
            outcomes |= runner(checkout, chosen, log)
    reported = {test.partition("::")[0] for test in outcomes}
    return outcomes | {file: "failed" for file in files if file not in reported}


def _run_python(checkout: Path, files: list[str], log: Path) -> Outcomes:
    client = checkout / "clients/python"
    report = log.with_suffix(".xml")
    report.unlink(missing_ok=True)
    command = pytest_command(checkout, "xdist", "main_module")
    command += [f"--rootdir={client}", "--tb=short", "--continue-on-collection-errors", f"--junit-xml={report}"]
    command += [f"--basetemp={log.with_suffix('.data')}", "-o", "tmp_path_retention_policy=failed"]
    command += ["-n", "2", "--dist=loadfile"] if len(files) > 1 else []
    # Naming a file would also select its nightly tests, which repeat others at sizes beyond this check's limits.
    command += ["-m", "not nightly"]
    command += [f"tests/{file}" for file in files]
    variables = pytest_environment(raftd=client / "src", testbed=checkout / "Tests/Testbed")
    # The expected failures may depend on the seed.
    variables["RAFTD_TEST_SEED"] = "497228"
    _run(command, client, variables, log, HANG_SECONDS["pytest"])
    # The nodes' preallocated segments take up to 7 GB per suite. Their log files stay.
    for segments in list(log.with_suffix(".data").rglob("raft_log")):
        shutil.rmtree(segments, ignore_errors=True)
    modules = {f"tests.{file.removesuffix('.py').replace('/', '.')}": file for file in files}
    outcomes: Outcomes = {}
    for case in _cases(report):
        module, name = case.attrib["classname"], case.attrib["name"]
        # An error during collection has the module as its name.
        test = f"{modules.get(module, module)}::{name}" if module else modules.get(name, name)
        if outcomes.get(test) != "failed":
            outcomes[test] = _outcome(case)
    return outcomes


def _run_javascript(checkout: Path, files: list[str], log: Path) -> Outcomes:
    report = log.with_suffix(".xml")
    reporters = ["--test-reporter=spec", "--test-reporter-destination=stdout"]
    reporters += ["--test-reporter=junit", f"--test-reporter-destination={report}"]
    variables = without_test_settings(with_tools(*(["chromium"] if "package.test.js" in files else [])))
    outcomes: Outcomes = {}
    for file in files:
        report.unlink(missing_ok=True)
        with TemporaryDirectory(prefix="raftd-js-", ignore_cleanup_errors=True) as folder:
            variables |= {"TMPDIR": folder, "TEST_PORTS": " ".join(map(str, free_ports(6)))}
            command = ["node", *reporters, f"clients/javascript/tests/{file}"]
            has_passed = _run(command, checkout, variables, log, HANG_SECONDS["node"])
        found = {f"{file}::{case.attrib['name']}": _outcome(case) for case in _cases(report)}
        if not has_passed and "failed" not in found.values():
            found[file] = "failed"
        outcomes |= found
    return outcomes


def _run(command: Sequence[str | Path], folder: Path, variables: dict[str, str], log: Path, seconds: float) -> bool:
    """True if it succeeds in time. Kills what remains of its process group."""
    with children.start(command, log, cwd=folder, env=variables) as child:
        try:
            return child.wait(seconds) == 0
        except subprocess.TimeoutExpired:
            return False
        finally:
            with suppress(ProcessLookupError):
                os.killpg(child.pid, signal.SIGKILL)


def _cases(report: Path) -> list[ElementTree.Element]:
    """Empty if the run did not complete its report."""
    try:
        # Node.js copies control characters from messages, although XML forbids them.
        text = re.sub(r"[\x00-\x08\x0b-\x1f]", "", report.read_text(errors="replace"))
        return ElementTree.fromstring(text).findall(".//testcase[@name][@classname]")
    except (OSError, ElementTree.ParseError):
        return []


def _outcome(case: ElementTree.Element) -> Outcome:
    tags = {child.tag for child in case}
    return "failed" if tags & {"failure", "error"} else "skipped" if "skipped" in tags else "passed"
